using System.Data.Common;
using System.Diagnostics.Metrics;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using StreamCoord.Brokers;
using StreamCoord.Events;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Placement;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Topics;
using StreamCoord.Problems;

namespace StreamCoord.Grains.Balancing;

/// <summary>Heals and balances the cluster on the controller (ADR 0035). Every silo applies the throttle and has the metrics.</summary>
internal sealed partial class BalanceJob(
    BalanceOptions options,
    BalancePolicyStore policies,
    BalanceSurvey survey,
    UnrecordedTopics unrecorded,
    MoveRunner runner,
    NodeRetirement retirement,
    VoterSpread voters,
    CatchUpLimit catchUp,
    TopicPlaces places,
    IClusterStore store,
    MetadataStart start,
    Controller controller,
    ServiceTree tree,
    ClusterIdentity identity,
    MonotonicClock clock,
    ILogger<BalanceJob> logger
)
    : ControllerJob<BalanceProgress>(
        new JobSchedule(store.IsShared ? BusyIntervalMs : 0),
        controller,
        new(tree, BalanceProgress.Path, identity.ClusterId),
        clock.Time,
        logger
    ),
        IProblemSource
{
    private const int BusyIntervalMs = 500;
    private const int IdleIntervalMs = 3_000;

    /// <summary>A cluster counts as new until it has been balanced with so many silos.</summary>
    private const int ClusterNodesMin = 3;

    private static readonly Origin Self = new("balancer", "unknown", "internal");

    private static readonly ProblemKind Unmet = new("balance-goal-unmet", SubjectKinds.Cluster, "Replicas stay where they are.")
    {
        HasNames = true,
    };

    private Meter? _meter;

    // Used only by the rounds. _queue is null unless this silo was the controller in its last round, and finished it.
    private (BalancePolicy Policy, Roster Roster, MoveQueue? Queue) _round;
    private MoveQueue? _queue;

    public IEnumerable<ClusterProblem> Problems => Unmet.OfEach("", Progress?.Unmet ?? [], "cluster balance status");

    protected override Task StartAsync()
    {
        _meter = new Meter("StreamCoord.Balance");
        _meter.CreateObservableGauge("streamcoord.balance.moves", () => Progress?.MovesLeft ?? 0, "{move}", "Running and planned moves.");
        _meter.CreateObservableGauge(
            "streamcoord.balance.left",
            () => Progress?.BytesLeft ?? 0,
            "By",
            "What the moves still have to copy."
        );
        _meter.CreateObservableGauge(
            "streamcoord.balance.unmet_goals",
            () => Progress?.Unmet.Length ?? 0,
            "{goal}",
            "Goals that cannot be met."
        );
        return base.StartAsync();
    }

    protected override Task StopAsync(CancellationToken limit)
    {
        _meter?.Dispose();
        return base.StopAsync(limit);
    }

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        if (!start.Done.IsCompletedSuccessfully)
        {
            return;
        }
        BalancePolicy policy = await policies.ReadAsync();
        places.Avoided = policy.Mode == BalanceMode.Off ? [] : policy.Drained;
        catchUp.MoveBytesPerSecond =
            policy.Mode == BalanceMode.Off && Progress is not { Moves.Count: > 0 } ? 0 : policy.BytesPerSecond!.Value;
        catchUp.SparesHealing = policy.HasDefaultThrottle;
        bool isNewCluster = policy.Mode != BalanceMode.Off && Progress is not { Balanced.Count: >= ClusterNodesMin };
        (_round, _queue) = ((policy, survey.SeeNodes(policy, isNewCluster), _queue), null);
        SetInterval(Math.Min(Progress?.MovesLeft > 0 ? BusyIntervalMs : IdleIntervalMs, options.IntervalMs));
        await base.RunRoundAsync(stopping);
    }

    protected override async Task RunAsControllerAsync(Func<BalanceProgress, Task> save, CancellationToken stopping)
    {
        (BalancePolicy policy, Roster roster, MoveQueue? queue) = _round;
        BalanceProgress progress = Progress ?? new BalanceProgress();
        Origin.Current = Self;
        (OwnedMove Move, MoveState State)[] advanced = await Task.WhenAll(
            progress.Moves.Select(move => runner.AdvanceAsync(move, roster, policy))
        );
        OwnedMove[] running = [.. advanced.Where(each => each.State != MoveState.Over).Select(each => each.Move)];
        int copying = advanced.Count(each => each.State == MoveState.Copying);
        if (queue is null || queue.IsStale(roster, policy, copying > 0 ? long.MinValue : clock.NowMs - options.IntervalMs))
        {
            int[] active = [.. roster.In(NodeState.Active).Select(node => node.Value)];
            bool balances = policy.Mode == BalanceMode.Continuous || active.Except(progress.Balanced).Any();
            if (policy.IsWorking && progress.Balanced.Count < 2 && roster is { Alive.Count: > 1, Delay: null })
            {
                await unrecorded.AdoptAsync(mayMove: !policy.HasDefaultMode);
            }
            queue = new MoveQueue(await PlanAsync(policy, roster, balances), roster, policy.Revision, clock.NowMs);
            if (policy.IsWorking && queue.Findings is { Moves.Count: 0, Waiting: null })
            {
                if ((progress.Swap ?? (balances ? await voters.FindAsync(roster) : null)) is { } swap)
                {
                    await save(progress with { Swap = swap });
                    await voters.SwapAsync(swap);
                    await save(progress with { Swap = null });
                    return;
                }
                progress = progress with { Balanced = [.. active.Union(progress.Balanced.Intersect(policy.Maintenance))] };
            }
        }
        List<OwnedMove> starting = queue.Take(options.MovesMax - copying);
        progress = queue.Report(progress, [.. starting.UnionBy(running, move => move.Key)], clock.NowMs);
        if (starting.Count > 0 || JsonSerializer.Serialize(progress) != JsonSerializer.Serialize(Progress))
        {
            // This fails if another silo has become the controller, so it must precede the moves.
            await save(progress);
        }
        await Task.WhenAll(starting.Select(runner.StartAsync));
        _queue = queue;
    }

    protected override void LogFailure(Exception failure, TimeSpan retryDelay) => LogFailed(logger, failure.Message);

    private async Task<Findings> PlanAsync(BalancePolicy policy, Roster roster, bool balances)
    {
        if (!policy.IsWorking)
        {
            return new Findings([], null, []);
        }
        try
        {
            await (roster.Halt is null ? retirement.RetireAsync(roster) : Task.CompletedTask);
        }
        catch (DbException failure)
        {
            // A voter that cannot be replaced must not hold up the replicas.
            LogFailed(logger, failure.Message);
        }
        Findings found = await survey.PlanAsync(roster, balances);
        if (found.Moves is [{ Move.Reason: var reason }, ..])
        {
            LogPlanned(logger, found.Moves.Count, reason);
        }
        return found;
    }

    [LoggerMessage(7300, LogLevel.Information, "The balancer moves {Count} partitions, first because {Reason}.")]
    private static partial void LogPlanned(ILogger logger, int count, string reason);

    [LoggerMessage(7301, LogLevel.Warning, "The balancer could not finish a round, and tries again: {Reason}")]
    private static partial void LogFailed(ILogger logger, string reason);
}
