using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using StreamCoord.Events;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Transactions;
using StreamCoord.Grains.ZNodes;
using StreamCoord.Log;
using StreamCoord.Memory;
using StreamCoord.Problems;
using StreamCoord.Security;

namespace StreamCoord.Grains.Limits;

/// <summary>Tells the <see cref="ClientLimits"/> what the silo holds, and reports them as metrics, problems and log lines.</summary>
internal sealed partial class LimitWatch(
    ClientLimits limits,
    LogManager logs,
    ReplicaContext replicas,
    OffsetsPartitions offsets,
    TransactionPartitions transactions,
    TreeFeed feed,
    ClusterIdentity identity,
    TimeProvider time,
    ILogger<LimitWatch> logger
) : ILifecycleParticipant<ISiloLifecycle>, IProblemSource, IDisposable
{
    private static readonly ProblemKind Near = new("client-limit-near", SubjectKinds.Broker, "Soon that client gets no more.")
    {
        HasNames = true,
    };
    private static readonly ProblemKind Reached = new("client-limit", SubjectKinds.Broker, "A client is refused.", true)
    {
        HasNames = true,
    };

    private readonly Meter _meter = new("StreamCoord.Limits");

    public IEnumerable<ClusterProblem> Problems =>
        from use in limits.All.Select(limit => limit.Read())
        where use.Warning is not null
        select (use.IsRefusing ? Reached : Near).Of(identity.NodeId, $"Node {identity.NodeId} {use.Warning}");

    public void Participate(ISiloLifecycle lifecycle)
    {
        logs.AdmitProducer = sender => limits.Producers.TryAdd(sender ?? "a C# app");
        limits.Producers.Measure = logs.CountProducers;
        limits.TransactionalIds.Measure = () => transactions.Loaded.Sum(term => term.Count);
        limits.Groups.Measure = () => offsets.Loaded.Sum(term => term.Count);
        limits.Members.Measure = () => offsets.Loaded.Sum(term => term.CountMembers());
        // These two read one number each, which needs no lock.
        limits.Sessions.Measure = () => feed.Tree.Sessions.Count;
        limits.WatchedPaths.Measure = () => feed.Tree.WatchedPathCount;
        limits.Partitions.Measure = () =>
            replicas.Rows.All.Count(row => row.Replicas.Contains(identity.NodeId) && !replicas.Rows.Bindings.IsHidden(row.TopicId));
        foreach (ClientLimit limit in limits.All)
        {
            var throttle = new RefusalLogThrottle(time);
            limit.Refused = reason => Report(throttle, reason);
        }
        _meter.CreateObservableGauge(
            "streamcoord.limits.used",
            () => ByKind(limit => limit.Read().Count),
            "{item}",
            "What clients make the silo hold, by kind."
        );
        _meter.CreateObservableGauge(
            "streamcoord.limits.max",
            () => ByKind(limit => limit.Max),
            "{item}",
            "The most that it holds, by kind."
        );
        _meter.CreateObservableCounter(
            "streamcoord.limits.refused",
            () => ByKind(limit => limit.Read().RefusedCount),
            "{request}",
            "Requests for more that it has refused, by kind."
        );
    }

    public void Dispose() => _meter.Dispose();

    private IEnumerable<Measurement<long>> ByKind(Func<ClientLimit, long> read) =>
        limits.All.Select(limit => new Measurement<long>(
            read(limit),
            new KeyValuePair<string, object?>("kind", limit.Noun.Replace(' ', '_'))
        ));

    private void Report(RefusalLogThrottle throttle, string reason)
    {
        if (throttle.TryLog(out int suppressed))
        {
            LogRefused(logger, ForeignText.OneLine(reason), suppressed);
        }
    }

    [LoggerMessage(5121, LogLevel.Warning, "{Reason} {Suppressed} similar refusals not logged.")]
    private static partial void LogRefused(ILogger logger, string reason, int suppressed);
}
