using StreamCoord.Log;

namespace StreamCoord.Grains.Replicas;

/// <summary>Recovers a replica's log before its first use, and checks its last epoch against the table. Thread-safe.</summary>
internal sealed class ReplicaRecovery(ReplicaState state, PartitionLog log)
{
    // Set once the log is recovered. Not locked, so concurrent callers may each ask the log.
    private bool _isRecovered;

    /// <summary>Returns the newest epoch in the log. Idempotent.</summary>
    public async ValueTask<LeaderEpoch> RecoverAsync()
    {
        if (!_isRecovered)
        {
            // A silo cannot work without its internal topics, and here a wrong epoch misleads no other replica.
            await (
                state.IsInternal && state.Row.HasOneCopy ? log.Files.RecoverAsync() : log.Replication.RecoverCheckedAsync(FindNewestEpochAt)
            );
            _isRecovered = true;
            if (state.Row.HasOneCopy)
            {
                state.NoteCommittedKnown();
            }
        }
        return log.LastEpoch;
    }

    // Every epoch is in the table before its first record is written, and no record is committed before its epoch (ADR 0063).
    private LeaderEpoch FindNewestEpochAt(Offset end) =>
        !state.Row.HasOneCopy && state.Committed is var mark && mark.Offset == end ? mark.Epoch : state.Row.LeaderEpoch;
}
