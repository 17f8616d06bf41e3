using StreamCoord.Client.Calls;
using StreamCoord.ZNodes;

namespace StreamCoord.Client.Coordination;

/// <summary>
/// A session's connection to one silo. The first unanswered call breaks it permanently. Safe for concurrent use. Created by
/// <see cref="ZNodeConnections"/>.
/// </summary>
/// <remarks>
/// Events are dispatched on a separate thread, and a response is returned only after all earlier events. A blocking callback therefore
/// stalls only its own session.
/// </remarks>
internal sealed class ZNodeConnection : IDisposable
{
    private readonly ZNodeConnections _all;
    private readonly WatchTable _watches;
    private readonly CancellationTokenSource _broken = new();
    private readonly IZNodeClientGrain _grain;

    // Completes when all events received so far are dispatched. Written only by Deliver.
    private Task _dispatched = Task.CompletedTask;

    // See ConnectionZxid. Written once, and accessed with Volatile.
    private long _begunZxid;

    public ZNodeConnection(ZNodeConnections all, Guid id, WatchTable watches)
    {
        (_all, Id, _watches) = (all, id, watches);
        _grain = all.Calls.Grains.GetGrain<IZNodeClientGrain>(id);
    }

    /// <summary>The id that identifies this connection to silos.</summary>
    public Guid Id { get; }

    /// <summary>Cancelled when the connection breaks.</summary>
    public CancellationToken Broken => _broken.Token;

    /// <summary>Opens the connection.</summary>
    public Task<ZNodeReply> ConnectAsync() =>
        AttemptAsync(async grain =>
        {
            await grain.Join(ZNodeCaller.Anonymous, _all.Reference).ConfigureAwait(false);
            return new ZNodeReply();
        });

    /// <summary>Makes a call without an attempt timeout. It is answered after all earlier calls.</summary>
    /// <returns>The response, or <see cref="ZNodeError.ConnectionLoss"/> if none arrived and the outcome is unknown.</returns>
    public async Task<ZNodeReply> RunAsync(Func<IZNodeClientGrain, Task<ZNodeReply>> call, CancellationToken cancellationToken)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(_broken.Token, cancellationToken);
        CancellationToken token = end.Token;
        return await WatchedAsync(() => AnswerAsync(call).WaitOrAbandonAsync(token), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Makes a call that breaks the connection if it exceeds the attempt timeout.</summary>
    public Task<ZNodeReply> AttemptAsync(Func<IZNodeClientGrain, Task<ZNodeReply>> call) =>
        WatchedAsync(() => _all.Calls.AttemptAsync(AnswerAsync(call), 0, _broken.Token), CancellationToken.None);

    /// <summary>Reads one page of past events for a watch. Returns null if the connection is lost.</summary>
    public async Task<WatchHistory?> ReadHistoryAsync(string path, WatchKinds kinds, Zxid after, int skipCount)
    {
        WatchHistory? missed = null;
        await AttemptAsync(async grain =>
            {
                missed = await grain.ReadHistory(path, kinds, after, skipCount).ConfigureAwait(false);
                return missed is null
                    ? ZNodeReply.Refused(ZNodeError.ConnectionLoss, "The silo has lost the connection.")
                    : new ZNodeReply();
            })
            .ConfigureAwait(false);
        return missed;
    }

    /// <summary>Queues events for dispatch in order and returns immediately. Called by one thread at a time.</summary>
    public void Deliver(IReadOnlyList<WatchEvent> events) => Volatile.Write(ref _dispatched, NotifyAsync(_dispatched, events));

    /// <summary>Disconnects without waiting for a response.</summary>
    public void Dispose()
    {
        Break();
        _all.Remove(this);
        DisconnectAsync().Ignore();
    }

    private static bool IsLoss(Exception failure) =>
        GrainFailures.IsTransient(failure) || failure is OperationCanceledException or ObjectDisposedException;

    private async Task DisconnectAsync()
    {
        CallContext.RemoveAppEntries();
        await _grain.Disconnect().ConfigureAwait(false);
    }

    private async Task NotifyAsync(Task before, IReadOnlyList<WatchEvent> events)
    {
        await before.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        _watches.Dispatch(this, events);
    }

    private async Task<ZNodeReply> AnswerAsync(Func<IZNodeClientGrain, Task<ZNodeReply>> call)
    {
        CallContext.RemoveAppEntries();
        ConnectionZxid.Name(Volatile.Read(ref _begunZxid));
        ZNodeReply reply = await call(_grain).ConfigureAwait(false);
        if (reply.Session is not null)
        {
            Interlocked.CompareExchange(ref _begunZxid, reply.Zxid.Value, 0);
        }
        await Volatile.Read(ref _dispatched).ConfigureAwait(false);
        return reply;
    }

    private async Task<ZNodeReply> WatchedAsync(Func<Task<ZNodeReply>> call, CancellationToken cancellationToken)
    {
        try
        {
            ZNodeReply reply = await call().ConfigureAwait(false);
            if (reply.Error is ZNodeError.ConnectionLoss or ZNodeError.SessionMoved)
            {
                Break();
            }
            return reply;
        }
        catch (Exception failure) when (IsLoss(failure) && !cancellationToken.IsCancellationRequested)
        {
            Break();
            return ZNodeReply.Refused(ZNodeError.ConnectionLoss, $"The silo did not respond: {failure.Message}");
        }
    }

    // Cancel asynchronously, so that waiters do not resume on this thread.
    private void Break() => _ = _broken.CancelAsync();
}
