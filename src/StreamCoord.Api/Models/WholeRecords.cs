namespace StreamCoord.Api.Models;

/// <summary>A record as it is stored. A key or value that is not UTF-8 is given in base64 instead.</summary>
/// <param name="Topic">Missing if the route names the partition.</param>
/// <param name="Transaction">One of <see cref="TransactionMarks"/>, if the record is not committed.</param>
public sealed record WholeRecord(
    int Partition,
    long Offset,
    long Timestamp,
    string? Topic,
    string? Transaction,
    string? Key,
    byte[]? KeyBase64,
    string? Value,
    byte[]? ValueBase64,
    DecodedPart? KeyDecoded,
    DecodedPart? ValueDecoded,
    ReadablePreview? KeyReadable,
    ReadablePreview? ValueReadable,
    IReadOnlyList<HeaderData> Headers
);

/// <summary>A record header. A response has the value in base64, and also as text if it is UTF-8.</summary>
public sealed record HeaderData(string Name, string? Value = null, ReadOnlyMemory<byte>? ValueBase64 = null);

/// <summary>A key or value as the standard JSON of its schema.</summary>
public sealed record DecodedPart(string Type, string Subject, int Version, int Id, string Json);

/// <summary>Consecutive records of one partition.</summary>
public sealed record PartitionRecords(
    IReadOnlyList<WholeRecord> Records,
    long NextOffset,
    long HighWatermark,
    long LastStableOffset,
    string? TopicId
);

/// <summary>A page of a key's records.</summary>
/// <param name="NextOffset">The offset at which the next page starts; null after the last record.</param>
public sealed record KeyHistory(IReadOnlyList<WholeRecord> Records, long? NextOffset);

/// <summary>The records that an import has written.</summary>
public sealed record ImportResult(long Records, IReadOnlyList<ImportedOffsets> Partitions);

/// <summary>The first and last offset that an import has written to a partition.</summary>
public sealed record ImportedOffsets(int Partition, long FirstOffset, long LastOffset);
