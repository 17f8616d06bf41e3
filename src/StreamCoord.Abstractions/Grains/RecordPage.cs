namespace StreamCoord.Grains;

/// <summary>Some consecutive records of a partition. Immutable.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.RecordPage")]
public sealed class RecordPage
{
    [Id(0)]
    private readonly PackedRecords _packed;

    /// <summary>Creates a page, for example for a test's stand-in of <see cref="IPartition"/>.</summary>
    public RecordPage(IEnumerable<StoredRecord> records, long next, long start, long end)
        : this(Pack(records), next, start, end) { }

    internal RecordPage(PackedRecords packed, long next, long start, long end) => (_packed, Next, Start, End) = (packed, next, start, end);

    /// <summary>The records, oldest first. Empty if there are none yet.</summary>
    [field: NonSerialized]
    public IReadOnlyList<StoredRecord> Records => field ??= _packed.Unpack();

    /// <summary>The offset to consume from next, and to commit.</summary>
    [Id(1)]
    public long Next { get; }

    /// <summary>The oldest offset that the partition still has.</summary>
    [Id(2)]
    public long Start { get; }

    /// <summary>The offset after its last committed record. While <see cref="Next"/> is lower, there is more to read.</summary>
    [Id(3)]
    public long End { get; }

    /// <summary>Changes when other records can have the same offsets: the topic was created again, or has given up records.</summary>
    [Id(4)]
    internal (TopicId? TopicId, int Losses) History { get; init; }

    internal bool IsEmpty => _packed.Count == 0;

    private static PackedRecords Pack(IEnumerable<StoredRecord> records)
    {
        var packed = new PackedRecords.Builder(capacityBytes: 0);
        foreach (StoredRecord each in records)
        {
            packed.Add(each.Offset, each.TimestampMs, MemoryOf(each.Key), MemoryOf(each.Value), [.. each.Headers]);
        }
        return packed.Build();

        static ReadOnlyMemory<byte>? MemoryOf(byte[]? bytes) => bytes ?? default(ReadOnlyMemory<byte>?);
    }
}
