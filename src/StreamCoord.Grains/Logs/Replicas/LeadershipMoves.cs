using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Leadership;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Transfers partition leadership while this silo keeps running: pauses appends, waits for a successor to catch up, and asks it to take
/// over. One per silo; thread-safe.
/// </summary>
/// <remarks>
/// If a transfer fails, this silo remains the leader. Producers with pending appends must refresh metadata, as after any leader change.
/// </remarks>
internal sealed partial class LeadershipMoves(ReplicaContext context, ILogger<LeadershipMoves> logger) : IDisposable
{
    /// <summary>Limits concurrent transfers, so that each finishes before appends time out.</summary>
    private const int InFlightMax = 4;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ClaimPatience = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);

    private readonly ConcurrentDictionary<PartitionReplica, bool> _moving = new();
    private readonly SemaphoreSlim _slots = new(InFlightMax, InFlightMax);

    /// <inheritdoc/>
    public void Dispose() => _slots.Dispose();

    /// <summary>
    /// Starts a transfer if the leader was reassigned, or its disk is failing, corrupt, full or slow. For one caller at a time.
    /// </summary>
    public void MoveIfDue(PartitionReplica replica)
    {
        NodeId? roomy = replica.IsFull ? FindRoomy(replica) : null;
        bool isSlow = replica.TakeIsSlow();
        if (isSlow)
        {
            context.Events?.Record(
                replica.Row,
                $"Broker {context.Self.Node} hands over, because its disk is much slower than the others'."
            );
            LogSlow(logger, replica.Partition, context.Topics.Of(replica.TopicId));
        }
        if (
            !context.Rows.Roles.IsToLead(replica.Row, context.Self.Node)
            || replica.Impairment.IsMoveDue(hasOtherCause: roomy is not null || isSlow || !replica.IsVerified)
        )
        {
            _ = TryMoveAsync(replica, roomy);
        }
    }

    /// <summary>Transfers leadership to another silo. Returns true on success.</summary>
    /// <param name="replica">The leader replica.</param>
    /// <param name="wanted">The new leader; null for any assigned replica.</param>
    public async Task<bool> TryMoveAsync(PartitionReplica replica, NodeId? wanted)
    {
        if (!HasCandidate(replica, wanted) || !_moving.TryAdd(replica, true))
        {
            return false;
        }
        await _slots.WaitAsync();
        try
        {
            // Check that the table is reachable. Otherwise no silo, including this one, could claim the next epoch.
            await context.Table.FindAsync(replica.TopicId, replica.Partition);
            // The state may have changed during the wait.
            return HasCandidate(replica, wanted) && await MoveAsync(replica, wanted);
        }
        catch (LeadershipRefusedException)
        {
            return replica.Row.LeaderNode != context.Self.Node;
        }
#pragma warning disable CA1031 // The replica remains the leader, and the next tick or append starts a new epoch if needed.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            LogNotMoved(logger, replica.Partition, context.Topics.Of(replica.TopicId), failure.Message);
            return false;
        }
        finally
        {
            _slots.Release();
            _moving.TryRemove(replica, out _);
        }
    }

    private async Task<bool> MoveAsync(PartitionReplica replica, NodeId? wanted)
    {
        try
        {
            return await replica.Leadership.ResignAsync(Patience, wanted) is { } resigned
                && await ReleaseAsync(replica, resigned.Successor, resigned.Epoch);
        }
        finally
        {
            // Always end the handover, because it blocks this replica from claiming new epochs.
            await replica.Leadership.ResumeAsync();
        }
    }

    private NodeId? FindRoomy(PartitionReplica replica) =>
        replica.Row.Replicas.Cast<NodeId?>().FirstOrDefault(node => HasCandidate(replica, node));

    // Avoids pausing appends when there is no possible successor.
    private bool HasCandidate(PartitionReplica replica, NodeId? wanted) =>
        replica.IsLeading
        && replica.InSync.Members.Any(member =>
            member != context.Self
            && context.Rows.Roles.IsToLead(replica.Row, member.Node)
            && (wanted is null || (wanted == member.Node && (replica.IsInternal || !context.FullDisks.Contains(member.Node))))
            && context.Nodes.Alive.Contains(member)
        );

    private async Task<bool> ReleaseAsync(PartitionReplica replica, NodeId successor, LeaderEpoch epoch)
    {
        await context.Peers.ReleaseAsync(successor, [new ReleasedTerm(replica.TopicId, replica.Partition, epoch)]);
        long untilMs = context.Clock.NowMs + (long)ClaimPatience.TotalMilliseconds;
        while (replica.Row.LeaderEpoch <= epoch && context.Clock.NowMs < untilMs)
        {
            await Task.Delay(Interval, context.Clock.Time);
        }
        return replica.Row.LeaderNode == successor;
    }

    [LoggerMessage(
        2861,
        LogLevel.Warning,
        "The leadership of partition {Partition} of topic {Topic} could not be moved; this silo remains the leader: {Reason}"
    )]
    private static partial void LogNotMoved(ILogger logger, int partition, string topic, string reason);

    [LoggerMessage(
        2892,
        LogLevel.Warning,
        "This silo hands over partition {Partition} of topic {Topic}, because its disk is much slower than those of the "
            + "followers. Check the disk."
    )]
    private static partial void LogSlow(ILogger logger, int partition, string topic);
}
