namespace StreamCoord.Client;

/// <summary>A range of a partition's records is corrupt on disk. Seek to <see cref="SkipTo"/> to continue after it.</summary>
[GenerateSerializer, Alias("StreamCoord.DamagedRecordsException")]
public sealed class DamagedRecordsException : StreamCoordException
{
    internal DamagedRecordsException(TopicPartition partition, Offset offset, Offset skipTo, string? message)
        : base(
            ErrorCode.CorruptMessage,
            $"{partition} cannot be read at offset {offset}. {message} Seek to offset {skipTo} to skip the corrupt records."
        ) => (Partition, SkipTo) = (partition, skipTo);

    /// <summary>The partition.</summary>
    [Id(0)]
    public TopicPartition Partition { get; }

    /// <summary>The first offset that can be read again; <see cref="Offset.None"/> when that is not known.</summary>
    [Id(1)]
    public Offset SkipTo { get; }
}
