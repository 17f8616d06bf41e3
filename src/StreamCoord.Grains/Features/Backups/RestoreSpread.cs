using Microsoft.Extensions.Logging;
using StreamCoord.Brokers;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Placement;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Topics;
using StreamCoord.Groups;

namespace StreamCoord.Grains.Backups;

/// <summary>Spreads restored partitions over the silos that join. Runs on the restored silo, and resumes after a restart.</summary>
internal sealed partial class RestoreSpread(
    RestorePlan plan,
    ServiceTree tree,
    ClusterIdentity identity,
    MetadataStart start,
    IClusterNodes nodes,
    IBrokers brokers,
    ILeadershipTable table,
    ReplicaMoves moves,
    InternalTopics internalTopics,
    FactorOrigins factors,
    TimeProvider time,
    ILogger<RestoreSpread> logger
) : BackgroundJob(new JobSchedule(IntervalMs: 1_000) { RunsAtStartup = false }, time, logger)
{
    /// <summary>How long further silos count as part of the restore, once all topics have their replicas.</summary>
    private static readonly TimeSpan JoinWindow = TimeSpan.FromHours(1);

    private readonly ProgressNode<Progress> _node = new(tree, "/streamcoord/restore", identity.ClusterId);
    private long _changedAt = time.GetTimestamp();
    private bool _areFactorsRecorded;

    private enum Stage
    {
        Waiting,
        Reassigning,
        Electing,
        Done,
    }

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        if (start.Done.IsCompletedSuccessfully && await StepAsync(stopping) == Stage.Done)
        {
            Finish();
        }
    }

    protected override void LogFailure(Exception failure, TimeSpan retryDelay) => LogDelayed(logger, failure.Message);

    private async Task<Stage> StepAsync(CancellationToken stop)
    {
        Progress progress = await _node.ReadAsync()
            ?? new Progress(
                Stage.Waiting,
                [
                    [new Member(nodes.Self.Value, null)],
                ]
            );
        await (_areFactorsRecorded ? Task.CompletedTask : RecordFactorsAsync());
        Member[] placed = progress.Layouts[^1];
        // A silo's rack is unknown until it has registered.
        Member[] live =
        [
            .. nodes
                .Alive.Select(replica => brokers.Find(replica.Node) is { } broker ? new Member(replica.Node.Value, broker.Rack) : null)
                .OfType<Member>(),
        ];
        bool hasJoined = live.Length >= placed.Length && live.ExceptBy(placed.Select(member => member.Node), member => member.Node).Any();
        Progress next = progress.Stage switch
        {
            not Stage.Done when hasJoined => new Progress(Stage.Reassigning, [.. progress.Layouts, live]),
            Stage.Reassigning => await ReassignAsync(progress),
            Stage.Electing => await ElectAsync(progress, stop),
            Stage.Waiting when placed.Length >= plan.NodesNeeded && Time.GetElapsedTime(_changedAt) > JoinWindow => progress with
            {
                Stage = Stage.Done,
            },
            _ => progress,
        };
        if (next != progress)
        {
            await _node.WriteAsync(next);
            _changedAt = Time.GetTimestamp();
        }
        return next.Stage;
    }

    // A backup may not say who chose its replication factors. If no topic had a second replica, it is a standalone silo's, where there was
    // nothing to choose. This comes before any move, because the balancer would take the moves for an operator's assignments.
    private async Task RecordFactorsAsync()
    {
        foreach (TopicId topicId in plan.TopicIds.Except((await factors.ReadAsync()).Keys))
        {
            await factors.RecordAsync(topicId, isChosen: plan.NodesNeeded > 1);
        }
        _areFactorsRecorded = true;
    }

    private async Task<Progress> ReassignAsync(Progress progress)
    {
        var targets = await FindTargetsAsync(progress);
        return await moves.MoveAllAsync([.. targets.Where(move => !move.Target.SequenceEqual(move.Row.Assignment.Target))]) is { } refusal
            ? throw new InvalidOperationException(refusal.Message)
            : new Progress(Stage.Electing, [progress.Layouts[^1]]);
    }

    private async Task<Progress> ElectAsync(Progress progress, CancellationToken stop)
    {
        LeadershipRow[] left =
        [
            .. (await FindTargetsAsync(progress))
                .Select(move => move.Row)
                .Where(row => row.Assignment.IsMoving || PartitionAssignments.Of(row).Leader != row.Replicas[0]),
        ];
        if (left.Length == 0)
        {
            LogSpread(logger, progress.Layouts[^1].Length);
            return progress with { Stage = Stage.Waiting };
        }
        await Parallel.ForEachAsync(left.Where(row => !row.Assignment.IsMoving), stop, async (row, _) =>
            await moves.ElectPreferredAsync(row.TopicId, row.Partition)
        );
        return progress;
    }

    private async Task<IEnumerable<(LeadershipRow Row, IReadOnlyList<NodeId> Target)>> FindTargetsAsync(Progress progress)
    {
        IReadOnlyList<LeadershipRow> rows = await table.ReadAllAsync();
        return plan.FindTargets(rows, progress.ToNodes())
            .Concat(
                CoordinatorTopics.All.SelectMany(name =>
                    RestorePlan.SpreadLeaders(rows.Where(row => internalTopics.Find(row.TopicId)?.Name == name))
                )
            );
    }

    [LoggerMessage(7420, LogLevel.Information, "The restored topics are spread over {Silos} silos.")]
    private static partial void LogSpread(ILogger logger, int silos);

    [LoggerMessage(7421, LogLevel.Warning, "The restored topics could not be spread over the silos; retrying: {Reason}")]
    private static partial void LogDelayed(ILogger logger, string reason);

    private sealed record Member(int Node, string? Rack);

    // The last layout is the goal. Earlier ones are kept until no partition is assigned by them.
    private sealed record Progress(Stage Stage, Member[][] Layouts)
    {
        public PlacedNode[][] ToNodes() =>
            [.. Layouts.Select(layout => Array.ConvertAll(layout, member => new PlacedNode(new NodeId(member.Node), member.Rack)))];
    }
}
