namespace StreamCoord.Client;

/// <summary>A record cannot be deserialized. A consumer stays at it until it seeks to the next offset.</summary>
[GenerateSerializer, Alias("StreamCoord.UnreadableRecordException")]
public sealed class UnreadableRecordException : StreamCoordException
{
    internal UnreadableRecordException(in ConsumedRecord record, string problem, Exception? cause = null)
        : base(ErrorCode.InvalidRecord, $"The record at offset {record.Offset} of {record.Partition} cannot be read. {problem}", cause) =>
        Record = record;

    /// <summary>The record, with its partition, offset and bytes. Empty once the exception has left a grain.</summary>
    [field: NonSerialized]
    public ConsumedRecord Record { get; }
}
