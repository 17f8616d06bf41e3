using Microsoft.Extensions.Logging;
using StreamCoord.Events;
using StreamCoord.Grains.Jobs;
using StreamCoord.Problems;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Reports the logs that this silo cannot open, as after a wrong chown. Their rows still look healthy. Nothing else may use such a log, so
/// the rounds try again, and the problem ends after the repair. One per silo; thread-safe.
/// </summary>
internal sealed class UnopenedLogs(ReplicaRegistry replicas, TimeProvider time, ILogger<UnopenedLogs> logger)
    : BackgroundJob(new JobSchedule(IntervalMs: 10_000), time, logger),
        IProblemSource
{
    private static readonly ProblemKind Unreadable = new("log-unreadable", SubjectKinds.Broker, "It cannot serve those partitions.", true);

    public IEnumerable<ClusterProblem> Problems =>
        Unopened.Select(replica => replica.Log.Health.OpenFailure).Order(StringComparer.Ordinal).ToArray() is [var first, ..] all
            ? [Unreadable.Of(replicas.Self, $"Node {replicas.Self} cannot open {all.Length} of its partitions. {first}", "cluster status")]
            : [];

    private IEnumerable<PartitionReplica> Unopened => replicas.All.Where(replica => replica.Log.Health.OpenFailure is not null);

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        foreach (PartitionReplica replica in Unopened.ToArray())
        {
            Task opening = replica.HasRecordsAsync().AsTask().WaitAsync(stopping);
            await opening.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
