using StreamCoord.Brokers;
using StreamCoord.Events;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Topics;

namespace StreamCoord.Grains.Balancing;

/// <inheritdoc cref="IBalancer"/>
internal sealed class Balancer(
    BalancePolicyStore policies,
    PinnedPartitions pins,
    ServiceTree tree,
    TopicPlaces places,
    TopicImages topics,
    LeadershipCache rows,
    IClusterStore store,
    IClusterNodes nodes,
    IBrokers brokers,
    IGrainFactory grains,
    ClusterIdentity identity,
    IEventLog events
) : IBalancer
{
    private static readonly BalancePlan Standalone = new([], 0, 0, "This silo is standalone, so there is nothing to balance.", []);

    public Task<BalanceStatus> DescribeAsync() =>
        GuardAsync(async () =>
        {
            await tree.SyncAsync();
            BalancePolicy policy = await policies.ReadAsync();
            BalanceProgress progress = await new ProgressNode<BalanceProgress>(tree, BalanceProgress.Path, identity.ClusterId).ReadAsync()
                ?? new();
            var work = new BalancePlan(
                [.. progress.Moves.Select(owned => owned.Move)],
                progress.MovesLeft,
                progress.BytesLeft,
                DescribeOtherMoves(progress)
                    ?? (
                        progress.Revision == policy.Revision ? progress.Waiting : "The controller has not applied the latest settings yet."
                    ),
                progress.Unmet
            );
            return new BalanceStatus(
                policy.Mode!.Value,
                policy.IsPaused,
                policy.BytesPerSecond!.Value,
                policy.Maintenance,
                policy.Drained,
                store.IsShared ? work : Standalone,
                progress.SecondsLeft
            );
        });

    public Task<BalancePlan> PlanAsync()
    {
        NodeId planner = nodes.Running.FirstOrDefault(node => node == brokers.Controller, nodes.Self);
        return store.IsShared ? GuardAsync(grains.GetGrain<INodeLoadGrain>(NodeKey.Of(planner, "")).Plan) : Task.FromResult(Standalone);
    }

    public Task ConfigureAsync(BalanceMode? mode, long? bytesPerSecond) =>
        ChangeAsync("Configured the balancing of", policy =>
            policy with
            {
                Mode = mode ?? policy.Mode,
                BytesPerSecond = bytesPerSecond ?? policy.BytesPerSecond,
            }
        );

    public Task PauseAsync(bool cancelsMoves) =>
        ChangeAsync(cancelsMoves ? "Cancelled the balancing of" : "Paused the balancing of", policy =>
            policy with
            {
                IsPaused = true,
                CancelsMoves = cancelsMoves || policy.CancelsMoves,
            }
        );

    public Task ResumeAsync() => ChangeAsync("Resumed the balancing of", policy => policy with { IsPaused = false, CancelsMoves = false });

    public async Task<bool> SetMaintenanceAsync(NodeId broker, bool isInMaintenance) =>
        (!isInMaintenance || places.RegisteredNodes.Contains(broker))
        && await ChangeAsync("Changed the brokers in maintenance of", policy =>
            isInMaintenance ? policy with { Maintenance = [.. policy.Maintenance.Union([broker.Value]).Order()] } : policy.Without(broker)
        );

    public Task<bool> ReleaseAsync(string topic) =>
        GuardAsync(async () =>
        {
            await tree.SyncAsync();
            if (topics.FindId(topic) is not { } topicId)
            {
                return false;
            }
            await pins.ReleaseAsync(topicId);
            // The new revision makes the controller plan again.
            await policies.ChangeAsync(policy => policy);
            events.Changed("Released the assignment of", SubjectKinds.Topic, topic);
            return true;
        });

    private string? DescribeOtherMoves(BalanceProgress progress) =>
        rows.All.Count(row =>
            row.Assignment.IsMoving && !progress.Moves.Any(own => (own.TopicId, own.Move.Partition) == (row.TopicId.Value, row.Partition))
        )
            is > 0
                and var count
            ? $"Partitions that a drain or a reassignment is moving: {count}. Run 'streamcoord cluster reassignments' to see them."
            : null;

    private static async Task<T> GuardAsync<T>(Func<Task<T>> call)
    {
        try
        {
            return await call();
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            throw new IOException(
                $"The balancer is unavailable: {failure.Brief()} Check 'streamcoord cluster status', and retry.",
                failure
            );
        }
    }

    private static string Describe(BalancePolicy policy) =>
        $"mode={policy.Mode}\nbytes per second={policy.BytesPerSecond}\npaused={policy.IsPaused}\n"
        + $"maintenance={string.Join(',', policy.Maintenance)}\ndrained={string.Join(',', policy.Drained)}";

    private Task<bool> ChangeAsync(string action, Func<BalancePolicy, BalancePolicy> change) =>
        GuardAsync(async () =>
        {
            BalancePolicy before = await policies.ReadAsync();
            await policies.ChangeAsync(change);
            events.Changed(action, SubjectKinds.Cluster, identity.ClusterId, Describe(before), Describe(change(before)));
            return true;
        });
}
