using System.Text.RegularExpressions;
using StreamCoord.Problems;

namespace StreamCoord.Figures;

/// <summary>Records and bytes per second.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.Throughput")]
public readonly record struct Throughput(
    [property: Id(0)] double RecordsIn,
    [property: Id(1)] double BytesIn,
    [property: Id(2)] double BytesOut
)
{
    /// <summary>Adds up rates.</summary>
    public static Throughput Sum(IEnumerable<Throughput> parts) =>
        parts.Aggregate(default(Throughput), (a, b) => new(a.RecordsIn + b.RecordsIn, a.BytesIn + b.BytesIn, a.BytesOut + b.BytesOut));
}

/// <summary>A leader's log start offset, high watermark and size.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.LogFigures")]
internal sealed record LogFigures(
    [property: Id(0)] TopicId TopicId,
    [property: Id(1)] int Partition,
    [property: Id(2)] Offset Start,
    [property: Id(3)] Offset End,
    [property: Id(4)] long SizeBytes
);

/// <summary>A node's disk space, and the open transactions that it coordinates.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.NodeHealth")]
internal sealed record NodeHealth(
    [property: Id(0)] long? DiskFreeBytes,
    [property: Id(1)] long? DiskTotalBytes,
    [property: Id(3)] IReadOnlyList<TransactionAge> Transactions
)
{
    /// <summary>Only the previous release sets these two. Orleans sends a string once, so its problems can refer to them.</summary>
    [Id(2)]
    internal string? DatabaseOutage { get; init; }

    [Id(4)]
    internal IReadOnlyList<string>? Problems { get; init; }

    /// <summary>The version of StreamCoord that the node runs.</summary>
    [Id(5)]
    public string? Version { get; init; }

    /// <summary>The problems that the node knows by itself.</summary>
    [Id(6)]
    public IReadOnlyList<ClusterProblem> Reported { get; init; } = [];

    /// <summary>The tasks of stream processors whose transactions the node coordinates.</summary>
    [Id(7)]
    public IReadOnlyList<ProcessorTask>? Tasks { get; init; }

    /// <summary>The node's values of the options that all silos must share, by key.</summary>
    [Id(8)]
    public IReadOnlyDictionary<string, string>? SharedOptions { get; init; }

    /// <summary>What is open on the node.</summary>
    [Id(9)]
    public SiloSecurity? Security { get; init; }

    /// <summary>The clients whose records the node has appended in the last hour, by topic.</summary>
    [Id(10)]
    public IReadOnlyDictionary<TopicId, string[]>? Writers { get; init; }

    /// <summary>True if one of the node's transaction coordinators was unavailable.</summary>
    [Id(11)]
    internal bool LacksTransactions { get; init; }

    /// <summary>The node's <see cref="RecentReaders"/>.</summary>
    [Id(12)]
    public IReadOnlyDictionary<TopicId, string[]>? Readers { get; init; }
}

/// <summary>A task of a stream processor. The application's id is also the name of its group.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.ProcessorTask")]
internal sealed partial record ProcessorTask([property: Id(0)] string Application, [property: Id(1)] long ProducerId)
{
    /// <summary>Returns null unless the transactional id has the form of a task's, such as shop-0_1.</summary>
    public static ProcessorTask? Of(string transactionalId, long producerId) =>
        TaskSuffix().Match(transactionalId) is { Success: true } suffix ? new(transactionalId[..suffix.Index], producerId) : null;

    [GeneratedRegex(@"-[0-9]{1,9}_[0-9]{1,9}\z", RegexOptions.RightToLeft)]
    private static partial Regex TaskSuffix();
}

/// <summary>How long a transaction has been open.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.TransactionAge")]
internal sealed record TransactionAge([property: Id(0)] string TransactionalId, [property: Id(1)] long AgeMs);
