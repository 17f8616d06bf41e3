using System.Data.Common;
using StreamCoord.Brokers;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Partitions;
using StreamCoord.Grains.Placement;
using StreamCoord.Grains.Problems;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Storage;
using StreamCoord.Grains.Topics;
using StreamCoord.Problems;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Balancing;

/// <summary>Collects what <see cref="StopRules"/> needs.</summary>
internal sealed class StopCheck(
    ILeadershipTable table,
    LeadershipCache rows,
    WorkingNodes nodes,
    TopicPlaces places,
    TopicImages images,
    ReplicaConfigs configs,
    InternalTopics internalTopics,
    BalanceSurvey survey,
    IQuorum? quorum = null,
    IClusterProblems? problems = null
) : IStopCheck
{
    public async Task<StopVerdict?> CheckAsync(NodeId broker)
    {
        if (!places.RegisteredNodes.Contains(broker))
        {
            return null;
        }
        if (!images.Ready.IsCompletedSuccessfully)
        {
            return new StopVerdict([$"Broker {nodes.Self} is still starting. Wait, or ask another one."], []);
        }
        try
        {
            List<(LeadershipRow Row, int, int)> partitions = [];
            // A journal that has lost its only other replica must not stop a rolling restart. Nor must a deleted topic.
            foreach (
                IGrouping<TopicId, LeadershipRow> topic in (await table.ReadAllAsync())
                    .Where(row => !internalTopics.IsJournal(row.TopicId) && !rows.Bindings.IsHidden(row.TopicId))
                    .GroupBy(row => row.TopicId)
            )
            {
                TopicSettings config = await configs.FindAsync(topic.Key) ?? new(ReplicationRules.Unconfigured);
                foreach (LeadershipRow row in topic)
                {
                    ReplicationOptions options = ReplicationRules.Make(
                        config,
                        row,
                        rows.Roles,
                        isInternal: internalTopics.Find(topic.Key) is not null
                    );
                    partitions.Add((row, options.InSyncMin, options.InSyncMax));
                }
            }
            StopVerdict verdict = StopRules.Check(
                broker,
                partitions,
                nodes.Alive,
                quorum is null ? [] : (await quorum.DescribeAsync()).Members
            );
            // The rules only warn of a partition with too few replicas, because waiting would not help. It does after a silo has joined.
            IEnumerable<LeadershipRow> own = partitions.Select(each => each.Row).Where(row => row.Replicas.Contains(broker));
            if (verdict is { Obstacles: [], Warnings: [_, ..] } && nodes.Alive.Count > 1 && await survey.IsGrowthDueAsync(own))
            {
                const string Growing =
                    "Partitions of this broker are about to get more replicas. Wait for that, or run 'streamcoord cluster replicate 3'.";
                return verdict with { Obstacles = [Growing] };
            }
            return verdict.Obstacles is [] && problems is not null
                ? verdict with
                {
                    Obstacles = [.. FindUnseen(broker, await problems.ListAsync())],
                }
                : verdict;
        }
        catch (Exception failure) when (failure is DbException or DatabaseException)
        {
            return new StopVerdict(
                [$"No other broker could take over, because the leadership table is unavailable: {failure.Message}"],
                []
            );
        }
    }

    // The rules cannot see these faults, because all replicas are still listed as in sync.
    private IEnumerable<string> FindUnseen(NodeId broker, IReadOnlyCollection<ClusterProblem> listed)
    {
        NodeId[] others = [.. nodes.Alive.Select(each => each.Node).Where(node => node != broker).OrderBy(node => node.Value)];
        // With more silos, another one would take over the relaying.
        if (others is [var one, var other] && BrokenLinks.IsListed(listed, one, other))
        {
            yield return $"Brokers {one} and {other} reach each other only through this one. Repair the network between them first.";
        }
        // It may have failed a moment ago.
        foreach (ClusterProblem problem in listed.Where(each => each.Kind == ClusterProblems.Silent && each.Subject != $"{broker}"))
        {
            yield return $"{problem.Message} Wait until its state is known.";
        }
        foreach (ClusterProblem problem in listed.Where(each => each.Kind == StartupRecovery.Recovering && each.Subject != $"{broker}"))
        {
            yield return $"{problem.Message} Wait until it is ready.";
        }
    }
}
