using StreamCoord.Coordination.Sessions;
using StreamCoord.Grains.ZNodes.Inspection;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes;

/// <summary>
/// Batches this silo's writes to the sequencer, in arrival order. Writes accumulate while calls are in flight, so a single write is sent
/// immediately and batches grow under load.
/// </summary>
/// <remarks>
/// One per silo; thread-safe. A write completes when its transaction is durable and applied on this silo. If a call fails or the
/// sequencer's term ends, in-flight writes fail with <see cref="ZNodeError.ConnectionLoss"/> and later writes go to the next term.
/// Invariant: writes take effect in call order, including those whose outcome is unknown. A connection's writes also have no gaps.
/// </remarks>
internal sealed class WriteBatcher(ZNodeGrains grains, TreeFeed feed, ZNodeAudit? audit = null)
{
    private const int BatchesInFlightMax = 4;

    private const int BatchRequestsMax = 4_096;

    /// <summary>The queue limit. Further writes would only add latency, so they are rejected without being executed.</summary>
    private const int WaitingMax = 100_000;

    // Guards all fields below.
    private readonly Lock _lock = new();

    // Writes not yet sent, in arrival order.
    private readonly Queue<PendingWrite> _waiting = [];

    // Identifies this process to the sequencer.
    private readonly Guid _series = Guid.NewGuid();

    // The current sequence of batches. Both change on each connect.
    private Guid _sender;
    private long _generation;

    // The sequencer's epoch. Unknown while disconnected; nothing is sent then.
    private LeaderEpoch _term = LeaderEpoch.Unknown;

    // The next batch number. Restarts at 0 with each generation.
    private long _nextNumber;

    // Batches in flight, including those of earlier terms.
    private int _inFlight;

    // True while ConnectAsync runs.
    private bool _isConnecting;

    /// <summary>The current sequencer.</summary>
    public IZNodeTreeGrain Sequencer => grains.Sequencer;

    /// <summary>Executes a write after all earlier ones.</summary>
    public Task<ZNodeReply> WriteAsync(ZNodeCaller caller, WriteOperation operation)
    {
        var write = new AwaitedWrite(new WriteRequest(caller, operation));
        Write(write);
        return write.Reply;
    }

    /// <summary>Queues a write that completes through a callback instead of a task.</summary>
    public void Write(PendingWrite write)
    {
        lock (_lock)
        {
            if (_waiting.Count < WaitingMax)
            {
                _waiting.Enqueue(write);
                SendWaiting();
                return;
            }
        }
        write.Complete(ZNodeReply.Refused(ZNodeError.ThrottledOp, "Too many znode writes are queued. Retry later.", feed.Tree.Applied));
    }

    // The caller holds _lock.
    private void SendWaiting(bool hasJustConnected = false)
    {
        // Otherwise an idle silo's first write after a failover would go to the ended term, and fail. A term that the
        // sequencer has just named is used anyway: asking again could get the same answer forever, and a write makes it end.
        if (!hasJustConnected && _inFlight == 0 && feed.Tree.Applied >= Zxid.FirstOf(new LeaderEpoch(_term.Value + 1)))
        {
            _term = LeaderEpoch.Unknown;
        }
        if (_term == LeaderEpoch.Unknown)
        {
            if (!_isConnecting && _waiting.Count > 0)
            {
                _isConnecting = true;
                _ = ConnectAsync();
            }
            return;
        }
        while (_waiting.Count > 0 && _inFlight < BatchesInFlightMax)
        {
            List<PendingWrite> writes = new(Math.Min(_waiting.Count, BatchRequestsMax));
            while (writes.Count < BatchRequestsMax && _waiting.TryDequeue(out PendingWrite? write))
            {
                if (TryAdmit(write))
                {
                    writes.Add(write);
                }
            }
            if (writes.Count > 0)
            {
                _inFlight++;
                WriteRequest[] requests = [.. writes.Select(write => write.Request)];
                _ = SendAsync(
                    new WriteBatch(_sender, _nextNumber++, _term, requests) { Series = _series, Generation = _generation },
                    writes
                );
            }
        }
    }

    // The caller holds _lock.
    private bool TryAdmit(PendingWrite write)
    {
        ZNodeCaller caller = write.Request.Caller;
        // The sequencer knows only the moves of its own term. This silo's tree has those of all earlier ones.
        if (caller.Owner != SessionOwners.Nobody && feed.Tree.HasMovedAfter(caller.Session, new Zxid(caller.Owner)))
        {
            Drop(write, SequencerTerm.Moved(caller.Session, feed.Tree.Applied));
            return false;
        }
        if (write.Chain?.TrySend(_generation) == false)
        {
            Drop(write, Untouched("An earlier write of its connection may have been lost."));
            return false;
        }
        return true;
    }

    // The caller holds _lock.
    private static void Drop(PendingWrite write, ZNodeReply refusal)
    {
        write.Chain?.Break();
        write.Complete(refusal);
    }

    private async Task ConnectAsync()
    {
        LeaderEpoch term = LeaderEpoch.Unknown;
        string problem = "";
        try
        {
            LeaderEpoch named = await Task.Run(() => Sequencer.GetTerm());
            // TryAdmit needs every transaction of the earlier terms.
            await feed.WaitAppliedAsync(Zxid.FirstOf(named));
            term = named;
        }
#pragma warning disable CA1031 // Any failure must be reported to the queued writes.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            problem = exception.Message;
        }
        lock (_lock)
        {
            _isConnecting = false;
            (_term, _sender, _generation, _nextNumber) = (term, Guid.NewGuid(), _generation + 1, 0);
            if (term == LeaderEpoch.Unknown)
            {
                // None of these writes has been sent.
                ZNodeReply refusal = Untouched(problem);
                while (_waiting.TryDequeue(out PendingWrite? write))
                {
                    Drop(write, refusal);
                }
            }
            SendWaiting(hasJustConnected: true);
        }
    }

    private async Task SendAsync(WriteBatch batch, List<PendingWrite> writes)
    {
        // Leave the calling grain's scheduler before sending or completing. Batches are numbered, so reordering is harmless.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        IReadOnlyList<ZNodeReply>? replies = null;
        ZNodeReply? lost = null;
        try
        {
            replies = (await Sequencer.Submit(batch)).Replies;
            Zxid newest = Newest(replies);
            await feed.WaitAppliedAsync(newest);
            audit?.Record(batch.Requests, replies);
        }
        catch (CoordinationUnavailableException unavailable)
        {
            lost = Untouched(unavailable.Message);
        }
#pragma warning disable CA1031 // After any failure the outcome is unknown, and the callers must be notified.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            lost = ZNodeReply.Refused(
                ZNodeError.ConnectionLoss,
                $"The outcome is not known: {exception.Message} Check the state before retrying."
            );
        }
        bool isLost = lost is not null || replies is [{ Error: ZNodeError.ConnectionLoss }, ..];
        lock (_lock)
        {
            _inFlight--;
            // Reset before completing the writes: their callers may write again immediately, and must not use the lost term.
            if (isLost && batch.Generation == _generation)
            {
                _term = LeaderEpoch.Unknown;
            }
            for (int i = 0; i < writes.Count; i++)
            {
                writes[i].Chain?.Settle(lost ?? replies![i]);
            }
        }
        for (int i = 0; i < writes.Count; i++)
        {
            writes[i].Complete(lost ?? replies![i]);
        }
        lock (_lock)
        {
            SendWaiting();
        }
    }

    private ZNodeReply Untouched(string problem) =>
        ZNodeReply.Refused(ZNodeError.RequestTimeout, $"The write was not executed: {problem}", feed.Tree.Applied);

    private static Zxid Newest(IReadOnlyList<ZNodeReply> replies)
    {
        Zxid newest = Zxid.Zero;
        for (int i = 0; i < replies.Count; i++)
        {
            newest = Zxid.Max(newest, replies[i].Zxid);
        }
        return newest;
    }

    private sealed class AwaitedWrite(WriteRequest request) : PendingWrite(request)
    {
        private readonly TaskCompletionSource<ZNodeReply> _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<ZNodeReply> Reply => _completion.Task;

        public override void Complete(ZNodeReply reply) => _completion.TrySetResult(reply);
    }
}
