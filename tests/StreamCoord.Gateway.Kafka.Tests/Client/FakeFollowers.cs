using StreamCoord.Gateway.Kafka.Fetching;
using StreamCoord.Gateway.Kafka.Leading;
using StreamCoord.Memory;
using StreamCoord.Partitions;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Kafka.Tests.Client;

/// <summary>
/// A fake follower replica for any partition. It has no records and starts at offset 0. The test sets its high watermark.
/// </summary>
internal sealed class FakeFollowers : ILocalFollowers, IPartitionSignals
{
    private static readonly ClusterIdentity Self = new("c", new NodeId(1), default);

    private readonly PartitionSignal _signal = new();
    private long _committed;

    private FakeFollowers(bool exists) => (Exists, _signal.Wanted) = (exists, () => Waited.TrySetResult());

    /// <summary>A silo without follower replicas.</summary>
    public static FakeFollowers None => new(exists: false);

    /// <summary>Whether the replica exists.</summary>
    public bool Exists { get; set; }

    public bool KeepsLease { get; set; } = true;

    public TimeProvider Time { get; set; } = TimeProvider.System;

    /// <summary>The log end offset.</summary>
    public Offset End { get; set; } = Offset.Zero;

    /// <summary>The offset and isolation level of each read.</summary>
    public List<(Offset From, IsolationLevel Isolation)> Reads { get; } = [];

    /// <summary>Completes when a fetch starts waiting.</summary>
    public TaskCompletionSource Waited { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>An empty replica.</summary>
    public static FakeFollowers Empty() => new(exists: true);

    /// <summary>Advances the high watermark.</summary>
    public void Commit(long offset)
    {
        Interlocked.Exchange(ref _committed, offset);
        Raise();
    }

    /// <summary>Tells the fetches that a partition has changed.</summary>
    public void Raise() => _signal.Raise()?.ForEach(wait => wait.SetResult());

    public PartitionSignal? Find(TopicPartition partition) => _signal;

    public TopicId? FindTopicId(TopicPartition partition) => null;

    public bool StaysReadable(TopicPartition partition, int durationMs) => KeepsLease;

    /// <summary>Creates a fetch reader for node 1 that looks up leaders in the given partitions.</summary>
    public FetchReader ReaderOf(ILocalPartitions locals, KafkaGatewayOptions? options = null, PreferredReplicas? preferred = null)
    {
        KafkaGatewayOptions used = options ?? new KafkaGatewayOptions();
        return new FetchReader(
            locals,
            this,
            this,
            new PartitionLeaders(locals, this, null!, Self),
            preferred ?? new PreferredReplicas(null!, null!, Self, used),
            new FetchLimits(used, new RequestMemory(1_000_000_000, RequestMemory.DefaultPatience)),
            new ZNodeOptions(),
            Time
        );
    }

    public Task<FetchReply>? TryFetch(TopicPartition partition, Offset from, int maxBytes, IsolationLevel isolation)
    {
        if (TryGetRange(partition) is not { } range)
        {
            return null;
        }
        Reads.Add((from, isolation));
        ErrorCode error =
            from <= range.HighWatermark ? ErrorCode.None
            : from <= End ? ErrorCode.OffsetNotAvailable
            : ErrorCode.OffsetOutOfRange;
        return Task.FromResult(
            new FetchReply(
                error,
                null,
                from < range.HighWatermark ? new RecordData(new byte[10]) : RecordData.Empty,
                range.HighWatermark,
                Offset.Zero,
                Offset.None
            )
        );
    }

    public PartitionRange? TryGetRange(TopicPartition partition) =>
        Exists
            ? new(
                Offset.Zero,
                new Offset(Interlocked.Read(ref _committed)),
                new Offset(Interlocked.Read(ref _committed)),
                new LeaderEpoch(5)
            )
            : null;

    public Task? TryWait(TopicPartition partition, Offset above, IsolationLevel isolation, CancellationToken cancellationToken) => null;
}
