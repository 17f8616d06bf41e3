using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Topics;

namespace StreamCoord.Grains.Balancing;

/// <summary>
/// Periodically returns leadership to preferred replicas, like Kafka's <c>auto.leader.rebalance.enable</c>. Without it, a restarted silo
/// would lead nothing. Each silo handles the partitions that it leads.
/// </summary>
internal sealed class PreferredLeaderElection(
    ReplicaRegistry replicas,
    LeadershipMoves moves,
    ReplicaContext context,
    TopicOptions options,
    ILogger<PreferredLeaderElection> logger
) : BackgroundJob(new JobSchedule(options.LeaderBalanceIntervalMs) { RunsAtStartup = false }, context.Clock.Time, logger)
{
    /// <summary>
    /// The percentage of a node's preferred partitions that other nodes may lead (Kafka's <c>leader.imbalance.per.broker.percentage</c>).
    /// </summary>
    private const int ImbalancePercentMax = 10;

    /// <summary>Finds the nodes that lead too few of their preferred partitions. Pure.</summary>
    /// <param name="rows">Every partition.</param>
    public static IReadOnlySet<NodeId> FindDeprived(IEnumerable<LeadershipRow> rows) =>
        rows.GroupBy(row => row.Replicas[0])
            .Where(preferring =>
                preferring.Count(row => row.LeaderNode is { } leader && leader != preferring.Key) * 100
                > preferring.Count() * ImbalancePercentMax
            )
            .Select(preferring => preferring.Key)
            .ToHashSet();

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        IReadOnlySet<NodeId> deprived = FindDeprived(context.Rows.Topics.SelectMany(context.Rows.RowsOf));
        foreach (
            PartitionReplica replica in replicas.All.Where(replica =>
                replica.IsLeading && replica.Row.Replicas[0] != context.Self.Node && deprived.Contains(replica.Row.Replicas[0])
            )
        )
        {
            stopping.ThrowIfCancellationRequested();
            await moves.TryMoveAsync(replica, replica.Row.Replicas[0]);
        }
    }
}
