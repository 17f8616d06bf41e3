using StreamCoord.Coordination.Tree;
using StreamCoord.Grains.Replicas;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.ZNodes;

/// <summary>Writes a term's transactions with group commit: the next group accumulates while one is being appended.</summary>
/// <remarks>Called only in the turns of the sequencer's grain, so fields need no lock.</remarks>
/// <param name="sequencer">Emits the transactions.</param>
/// <param name="batches">The transactions that are not yet appended.</param>
/// <param name="leader">The leadership of the tree's log.</param>
/// <param name="failed">Receives the reason when an append fails. Must call <see cref="End"/>.</param>
internal sealed class TermAppender(Sequencer sequencer, TransactionBatches batches, LeaderTerm leader, Action<string> failed)
{
    // The result of the group being appended: true if it is durable. Meaningful only while _isAppending.
    private TaskCompletionSource<bool> _appending = NewGroup();

    // The result of the group accumulating in batches. Becomes _appending when its append starts; false if the term ends first.
    private TaskCompletionSource<bool> _gathering = NewGroup();

    // True while the AppendAsync loop runs. There is at most one such loop.
    private bool _isAppending;

    /// <summary>True once no more groups are appended.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>The newest transaction that is durable.</summary>
    public Zxid CommittedZxid { get; private set; } = sequencer.LastZxid;

    /// <summary>Completes when all transactions sequenced so far are durable. Returns false if the term ends first.</summary>
    public Task<bool> CommitAsync()
    {
        if (HasEnded)
        {
            return Task.FromResult(false);
        }
        if (batches.WaitingBytes == 0)
        {
            return _isAppending ? _appending.Task : Task.FromResult(true);
        }
        Task<bool> committed = _gathering.Task;
        if (!_isAppending)
        {
            _ = AppendAsync();
        }
        return committed;
    }

    /// <summary>Fails the accumulating group and all later ones. An append in flight still completes.</summary>
    public void End()
    {
        HasEnded = true;
        _gathering.TrySetResult(false);
    }

    // Runs while there is data to write. Only one append is in flight at a time, so the log is in zxid order.
    private async Task AppendAsync()
    {
        _isAppending = true;
        while (batches.WaitingBytes > 0 && !HasEnded)
        {
            Zxid newest = sequencer.LastZxid;
            _appending = _gathering;
            _gathering = NewGroup();
            using RecordData data = batches.Take();
            string? problem = await TryAppendAsync(data);
            if (problem is not null)
            {
                failed(problem);
            }
            else
            {
                CommittedZxid = newest;
            }
            _appending.TrySetResult(problem is null);
        }
        _isAppending = false;
    }

    private async Task<string?> TryAppendAsync(RecordData data)
    {
        try
        {
            AppendReply reply = await leader.AppendAsync(data);
            return reply.Error == ErrorCode.None ? null : reply.Message;
        }
#pragma warning disable CA1031 // After any failure the outcome is unknown, so the term must end.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            return exception.Message;
        }
    }

    private static TaskCompletionSource<bool> NewGroup() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
