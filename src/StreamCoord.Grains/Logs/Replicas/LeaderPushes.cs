using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using StreamCoord.Log;
using StreamCoord.Log.Scheduling;
using StreamCoord.Memory;
using StreamCoord.Partitions;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>Reads the log and sends the pushes that the leader state machine plans, sequentially for each node. Thread-safe.</summary>
internal sealed class LeaderPushes(PartitionReplica replica, ReplicaContext context)
{
    /// <summary>The size limit of a push. A single batch may exceed it.</summary>
    private const int PushBytesMax = 1_024 * 1_024;

    /// <summary>The limit for a follower that catches up. Its pushes must not delay the commits of other partitions for long.</summary>
    private const int CatchUpBytesMax = 256 * 1_024;

    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromMilliseconds(new ReplicationOptions().HeartbeatMs);

    // The nodes with a running send loop; at most one loop per node.
    private readonly ConcurrentDictionary<NodeId, bool> _running = new();

    // Guarded by its own monitor.
    private readonly Dictionary<NodeId, PushLane> _lanes = [];

    // Guarded by the replica's lock.
    private CommitTimer _commitTimer;

    // Where the log ended when the first replica began to catch up under an assignment. Guarded by the replica's lock.
    private (Assignment? Of, Offset End) _backlog;

    private volatile SharedRead? _lastRead;

    // 1 while OnPositionsMoved is queued. Interlocked.
    private int _moves;

    // 1 while NotifyReaders is queued. Interlocked.
    private int _news;

    /// <summary>Called when the log has grown or was flushed. Does not block.</summary>
    public void LogMoved()
    {
        // Coalesce notifications that arrive while one is queued.
        if (Interlocked.Exchange(ref _moves, 1) == 0)
        {
            context.Callbacks.FollowUp(static self => self.OnPositionsMoved(), this);
        }
    }

    /// <summary>Sends the due pushes to all nodes.</summary>
    public void ContinueAll() => ContinueAll(static _ => { });

    /// <summary>Sends the due pushes to one node.</summary>
    public void Continue(NodeId node)
    {
        if (_running.TryAdd(node, true))
        {
            _ = RunAsync(node);
        }
    }

    /// <summary>Called under the replica's lock when the high watermark may have advanced.</summary>
    public void Settled(LeaderReplica leader)
    {
        if (_commitTimer.TryEnd(leader, context.Clock.Time) is { } duration)
        {
            context.Metrics.Committed(duration);
        }
        if (leader.HasReaders)
        {
            replica.Log.Reads.WantFlush();
        }
        if (leader.HasNewsForReaders && Interlocked.Exchange(ref _news, 1) == 0)
        {
            context.Callbacks.FollowUp(static self => self.NotifyReaders(), this);
        }
    }

    /// <summary>Called once for each push that was sent.</summary>
    public void Ended(OutgoingPush push, PushReply? reply)
    {
        if (reply is not null || push.Class == DiskClass.Bulk)
        {
            context.PushMemory.Ended(push, context.Clock.NowMs);
        }
        context.PushMemory.Of(push.Plan.Node, push.Class).Return(push.SizeBytes);
        LaneOf(push.Plan.Node).End();
        if (reply is null)
        {
            // A failed push is never disposed, so its batches would stay in memory.
            _lastRead = null;
        }
    }

    /// <summary>Requires the replica's lock. See <see cref="CommitTimer.TakeIsLeaderSlow"/>.</summary>
    /// <remarks>A disk that is merely busy would have to write the same bytes as a follower.</remarks>
    public bool TakeIsLeaderSlow() => _commitTimer.TakeIsLeaderSlow() && !replica.Log.Scheduler.IsMerelyBusy;

    private static async Task ReturnWhenGrantedAsync(Task reserved, ByteBudget memory, int sizeBytes)
    {
        await reserved;
        memory.Return(sizeBytes);
    }

    private void NotifyReaders()
    {
        Interlocked.Exchange(ref _news, 0);
        ContinueAll();
    }

    private void OnPositionsMoved()
    {
        Interlocked.Exchange(ref _moves, 0);
        ContinueAll(leader =>
            _commitTimer.Begin(
                leader,
                replica.Log.EndOffset,
                replica.Log.Appends.LastWriteTime,
                replica.Log.Appends.IsLastFlushPutOff,
                context.Clock.Time.GetTimestamp()
            )
        );
    }

    private void ContinueAll(Action<LeaderReplica> first)
    {
        IReadOnlyList<NodeId> due = [];
        replica.UnderGate(leader =>
        {
            first(leader);
            due = leader.FindDue(context.Clock.NowMs);
        });
        for (int i = 0; i < due.Count; i++)
        {
            Continue(due[i]);
        }
    }

    private async Task RunAsync(NodeId node)
    {
        while (true)
        {
            (LeaderReplica? term, PushPlan? plan) = (null, null);
            replica.UnderGate(leader =>
            {
                (term, plan) = (leader, leader.PlanPush(node, context.Clock.NowMs));
                if (plan is null)
                {
                    // Remove under the lock, so that a concurrent change is either seen by PlanPush or starts a new loop.
                    _running.TryRemove(node, out _);
                }
            });
            if (term is null)
            {
                _running.TryRemove(node, out _);
            }
            if (term is null || plan is null)
            {
                return;
            }
            if (await MakeAsync(term, plan) is > 0 and var owedBytes)
            {
                await PayAsync(plan, owedBytes);
            }
        }
    }

    private Task PayAsync(PushPlan plan, int sizeBytes)
    {
        Assignment assignment = replica.Row.Assignment;
        bool isBacklog = false;
        replica.UnderGate(_ =>
        {
            _backlog = _backlog.Of?.IsSameAs(assignment) == true ? _backlog : (assignment, replica.Log.EndOffset);
            // Newer records are exempt. Otherwise a partition that is written faster than the limit could never move.
            isBacklog = assignment.Adding.Contains(plan.Node) && plan.From < _backlog.End;
        });
        return context.CatchUp.PayAsync(replica, plan.Node, sizeBytes, isBacklog, () =>
            IsCatchingUp(plan.Node) && replica.Row.Replicas.Contains(plan.Node)
        );
    }

    private PushLane LaneOf(NodeId node)
    {
        lock (_lanes)
        {
            return CollectionsMarshal.GetValueRefOrAddDefault(_lanes, node, out _) ??= new PushLane();
        }
    }

    private bool IsCatchingUp(NodeId node)
    {
        bool isCatchingUp = false;
        replica.UnderGate(leader => isCatchingUp = leader.IsCatchingUp(node));
        return isCatchingUp;
    }

    /// <summary>Sends a push. Returns the bytes to charge to the catch-up limit, which is 0 for an in-sync receiver.</summary>
    private async Task<int> MakeAsync(LeaderReplica term, PushPlan plan)
    {
        PushLane lane = LaneOf(plan.Node);
        DiskClass kind = lane.Begin(replica.IsInternal, isLarge: plan.HasBatches && replica.Log.Reads.IsBulkFrom(plan.From));
        ByteBudget memory = context.PushMemory.Of(plan.Node, kind);
        var read = new ReplicaRead(RecordData.Empty, []);
        if (plan.HasBatches)
        {
            int bytesMax = plan.From < replica.Log.HighWatermark && IsCatchingUp(plan.Node) ? CatchUpBytesMax : PushBytesMax;
            Task reserved = memory.TakeAsync(bytesMax);
            if (!reserved.IsCompleted && kind == DiskClass.Bulk)
            {
                context.PushMemory.NoteWait(plan.Node);
                lane.End();
                if (await RenewUntilAsync(reserved, term, plan) is not { } next)
                {
                    _ = ReturnWhenGrantedAsync(reserved, memory, bytesMax);
                    return 0;
                }
                lane.Begin(isInternal: false, isLarge: true);
                plan = next;
            }
            await reserved;
            read = await TryReadAsync(term, plan, memory, bytesMax);
        }
        bool isReadable = read.Error == ErrorCode.None && (read.Batches.Count > 0 || !plan.HasBatches || plan.IsReset);
        bool skipsTier = plan.IsReset && plan.From > replica.Log.StartOffset;
        byte[]? producers = skipsTier ? await TrySnapshotAsync(plan.From) : null;
        isReadable &= !skipsTier || producers is not null;
        OutgoingPush? outgoing = null;
        int owedBytes = 0;
        replica.UnderGate(leader =>
        {
            if (leader != term)
            {
                return;
            }
            if (isReadable)
            {
                Push push = term.Send(plan, read.Batches, context.Clock.NowMs);
                outgoing = new OutgoingPush(replica, term, plan, skipsTier ? push with { Producers = producers } : push, read.Data)
                {
                    Class = kind,
                };
                owedBytes = term.IsCatchingUp(plan.Node) ? outgoing.SizeBytes : 0;
            }
            else
            {
                term.PushFailed(plan, context.Clock.NowMs);
            }
        });
        if (outgoing is not null)
        {
            context.Metrics.Sent(outgoing.SizeBytes);
            context.Peers.Send(plan.Node, outgoing);
        }
        else
        {
            lane.End();
            memory.Return(read.Data.Bytes.Length);
            read.Data.Dispose();
        }
        return owedBytes;
    }

    private async Task<byte[]?> TrySnapshotAsync(Offset offset)
    {
        try
        {
            return await replica.Log.Lookups.SnapshotProducersAsync(offset);
        }
        catch (Exception failure) when (failure is IOException or ObjectDisposedException)
        {
            return null;
        }
    }

    // The lease must not wait for the bulk pushes of other partitions, so plans become heartbeats until the memory is reserved. Returns the
    // plan that is due then, if any.
    private async Task<PushPlan?> RenewUntilAsync(Task reserved, LeaderReplica term, PushPlan first)
    {
        PushPlan? plan = first;
        while (plan is not { IsReset: true })
        {
            await reserved.WaitAsync(HeartbeatInterval, context.Clock.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            bool isSameTerm = false;
            replica.UnderGate(leader =>
            {
                isSameTerm = leader == term;
                plan ??= isSameTerm ? leader.PlanPush(first.Node, context.Clock.NowMs) : null;
            });
            // A new term needs this loop for its own heartbeats.
            if (!isSameTerm)
            {
                return null;
            }
            if (reserved.IsCompleted)
            {
                break;
            }
            if (plan is { IsReset: false })
            {
                await MakeAsync(term, plan with { HasBatches = false });
                plan = null;
            }
        }
        return plan;
    }

    // Of the reserved bytes, only those of the result stay reserved.
    private async Task<ReplicaRead> TryReadAsync(LeaderReplica term, PushPlan plan, ByteBudget memory, int bytesMax)
    {
        var read = new ReplicaRead(RecordData.Empty, []);
        try
        {
            if (plan.HasBatches)
            {
                read = _lastRead?.TryShare(term, plan.From, bytesMax) ?? await ReadToShareAsync(term, plan.From, bytesMax);
            }
        }
        catch (Exception failure) when (failure is IOException or ObjectDisposedException)
        {
            // The push fails, and is planned again.
        }
        finally
        {
            // Negative for a single batch that is larger.
            memory.Return(bytesMax - read.Data.Bytes.Length);
        }
        return read;
    }

    private async ValueTask<ReplicaRead> ReadToShareAsync(LeaderReplica term, Offset from, int bytesMax)
    {
        ReplicaRead read = await replica.Log.Reads.ReadForReplicaAsync(from, bytesMax);
        // What a follower reads to catch up must not replace the newest batches.
        if (read.Batches is [.., var last] && last.NextOffset >= replica.Log.HighWatermark)
        {
            _lastRead = SharedRead.Begin(term, from, ref read);
        }
        return read;
    }
}
