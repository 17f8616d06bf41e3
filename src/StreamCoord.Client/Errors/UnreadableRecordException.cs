namespace StreamCoord.Client;

/// <summary>A record cannot be deserialized. A consumer stays at it until it seeks to the next offset.</summary>
public sealed class UnreadableRecordException : StreamCoordException
{
    internal UnreadableRecordException(in ConsumedRecord record, string problem, Exception? cause = null)
        : base(ErrorCode.InvalidRecord, $"The record at offset {record.Offset} of {record.Partition} cannot be read. {problem}", cause) =>
        Record = record;

    /// <summary>The record, with its partition, offset and bytes.</summary>
    public ConsumedRecord Record { get; }
}
