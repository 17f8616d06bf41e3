using StreamCoord.Log;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Replicas;

/// <summary>Decides whether a replica may serve a client's read or append now. Changes nothing. Thread-safe.</summary>
internal sealed class ReplicaAdmission(ReplicaState state, PartitionLog log, ReplicaContext context)
{
    /// <summary>Returns the reason why reads are rejected, or null. Reads require the leader's lease and a known high watermark.</summary>
    public (ErrorCode Error, string Message)? CheckRead()
    {
        if (state.IsAlone)
        {
            return null;
        }
        using (state.Gate.Enter())
        {
            // Check the high watermark before the lease. A new leader already accepts appends, so reporting NOT_LEADER_OR_FOLLOWER could
            // make a producer see one batch rejected and the next accepted.
            return state.Leader is not { } leader ? state.NotLeading()
                : leader.HighWatermark == Offset.None
                    ? (
                        ErrorCode.OffsetNotAvailable,
                        $"Node {context.Self} just became the leader of partition {state.Row.Partition}, "
                            + $"and its high watermark is not yet known. Try again."
                    )
                : !leader.HoldsLease(context.Clock.NowMs)
                    ? (
                        ErrorCode.NotLeaderOrFollower,
                        $"Node {context.Self} leads partition {state.Row.Partition} in epoch {leader.Epoch}, "
                            + $"but holds no lease because an in-sync replica has not responded. Another node may be the leader. "
                            + $"Refresh metadata and retry."
                    )
                : null;
        }
    }

    /// <summary>Returns the reason why appends are rejected, or null.</summary>
    public (ErrorCode Error, string Message)? CheckAppend(RequiredAcks acks, bool mayUseReserve = false)
    {
        if (state.IsFull && state.IsLeading && !mayUseReserve)
        {
            return (ErrorCode.KafkaStorageError, $"Node {context.Self}: {log.Space.Describe()}");
        }
        if (log.Stalls.IsStalled && !context.Nodes.IsAlone)
        {
            return (ErrorCode.KafkaStorageError, $"Node {context.Self}: {log.Stalls.Describe()}");
        }
        int inSyncMin = state.Options.InSyncMin;
        if (state.IsAlone && (inSyncMin == 1 || acks != RequiredAcks.All))
        {
            return null;
        }
        using (state.Gate.Enter())
        {
            return state.Leader is not { } leader ? state.NotLeading()
                : acks == RequiredAcks.All && leader.InSync.Members.Count < inSyncMin
                    ? (
                        ErrorCode.NotEnoughReplicas,
                        $"Partition {state.Row.Partition} has {leader.InSync.Members.Count} in-sync replica(s), "
                            + (
                                state.Options.CommitsOnMajority && inSyncMin > log.Config.MinInsyncReplicas
                                    ? $"but a write needs {inSyncMin}, which is a majority of its replicas."
                                    : $"but its topic's min.insync.replicas is {inSyncMin}."
                            )
                    )
                : null;
        }
    }

    /// <summary>
    /// True if no record that this log lacks can still be committed. Followers may have such records from an earlier leader, or from this
    /// one if a failed flush has truncated its log. Only a new epoch makes them drop those.
    /// </summary>
    public bool HasAllThatMayCommit()
    {
        using (state.Gate.Enter())
        {
            return state.Leader is { ExcludesEarlierRecords: true } leader && leader.Epoch == log.Epoch;
        }
    }

    /// <summary>True if the lease lasts so long without a renewal. Whatever can end it sooner raises the log's signal.</summary>
    public bool KeepsLease(int durationMs)
    {
        using (state.Gate.Enter())
        {
            return !log.NeedsEpoch && state.Leader?.HoldsLease(context.Clock.NowMs + durationMs) == true;
        }
    }
}
