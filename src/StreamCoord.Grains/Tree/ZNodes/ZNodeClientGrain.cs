using Orleans.Concurrency;
using Orleans.Placement;
using StreamCoord.Events;
using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes;

/// <summary>
/// Hosts a client app's <see cref="ICoordinationConnection"/>. Events go to the client's observer and responses to the callers. The
/// observer acknowledges an event before any later response is returned, so the client sees the event before the new data.
/// </summary>
/// <remarks>
/// Reentrant, because a client may pipeline requests. The connection ends when its silo stops or the observer fails; the client then
/// reconnects and restores its watches.
/// </remarks>
[Reentrant, PreferLocalPlacement, Immovable, GrainType("znodeclient")]
internal sealed class ZNodeClientGrain(
    ICoordination coordination,
    SessionHeartbeats heartbeats,
    ConnectionEventCalls calls,
    ClusterIdentity identity
) : Grain, IZNodeClientGrain
{
    private const int HistoryEventsMax = 1_000;

    private ClientLine? _line;

    // When the line opened or resumed its session; zero before.
    private Zxid _begun;

    private ClientLine? MeantLine => ConnectionZxid.IsMeant(_begun) ? _line : null;

    /// <inheritdoc/>
    public override async Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken) =>
        await EndAsync("The connection has ended.");

    /// <inheritdoc/>
    public Task Connect(ZNodeCaller caller, IZNodeObserver observer) => BeginAsync(caller, observer.OnEvents);

    /// <inheritdoc/>
    public Task Join(ZNodeCaller caller, IConnectionsObserver observer)
    {
        Guid connection = this.GetPrimaryKey();
        return BeginAsync(caller, events => calls.NotifyAsync(observer, new ConnectionEvents(connection, events)));
    }

    /// <inheritdoc/>
    public Task<ZNodeReply> Request(ZNodeOperation operation, bool watch) =>
        operation is CloseSessionOperation close && IsOfAnother(close.Session)
            ? Task.FromResult(ZNodeReply.Refused(ZNodeError.NoAuth, $"The session {close.Session} does not belong to this connection."))
            : RunAsync((line, tag) => line.Request(tag, operation, watch));

    /// <inheritdoc/>
    public Task<ZNodeReply> AddWatch(string path, WatchKinds kind) => RunAsync((line, tag) => line.AddWatch(tag, path, kind));

    /// <inheritdoc/>
    public Task<ZNodeReply> RemoveWatches(string path, WatchKinds kinds) => RunAsync((line, tag) => line.RemoveWatches(tag, path, kinds));

    /// <inheritdoc/>
    public Task<ZNodeReply> Replay(WatchReplay watches) => RunAsync((line, tag) => line.Replay(tag, watches));

    /// <inheritdoc/>
    public Task<ZNodeReply> Sync() => RunAsync((line, tag) => line.Sync(tag));

    /// <inheritdoc/>
    public Task<ZNodeReply> Authenticate(string scheme, ReadOnlyMemory<byte> credentials)
    {
        ZNodeError error = coordination.Authenticate(scheme, credentials, out IReadOnlyList<AuthIdentity> identities);
        if (error != ZNodeError.Ok)
        {
            return Task.FromResult(ZNodeReply.Refused(error, $"The credentials are wrong, or there is no scheme '{scheme}'."));
        }
        if (MeantLine is not { } line)
        {
            return Task.FromResult(NotConnected());
        }
        if (!line.Caller.CanAdd(identities))
        {
            return Task.FromResult(
                ZNodeReply.Refused(
                    ZNodeError.AuthFailed,
                    $"A session's identities are limited to {ZNodeCaller.IdentityCharsMax} characters. Open another session."
                )
            );
        }
        line.Caller = line.Caller with { Identities = [.. line.Caller.Identities.Union(identities)] };
        return Task.FromResult(new ZNodeReply());
    }

    /// <inheritdoc/>
    public Task<ZNodeReply> OpenSession(int timeoutMs) =>
        BeginSessionAsync(line => coordination.RequestAsync(line.Caller, new OpenSessionOperation(timeoutMs, identity.NodeId)));

    /// <inheritdoc/>
    public async Task<ZNodeReply> ResumeSession(SessionId session, ReadOnlyMemory<byte> password, int timeoutMs, Zxid seen)
    {
        ZNodeReply reply = await BeginSessionAsync(_ => coordination.ResumeSessionAsync(session, password, timeoutMs));
        if (reply.IsOk)
        {
            await coordination.WaitAppliedAsync(seen, CancellationToken.None);
        }
        return reply;
    }

    /// <inheritdoc/>
    public async Task<ZNodeReply> Ping()
    {
        if (MeantLine is not { } line)
        {
            return NotConnected();
        }
        // The client relies on its session for a whole timeout after a ping, so only the sequencer can confirm one.
        ZNodeReply confirmed = await heartbeats.ConfirmAsync(line.Caller);
        if (confirmed.Error == ZNodeError.ConnectionLoss)
        {
            return confirmed;
        }
        ZNodeReply passed = await line.RunAsync(static (connection, tag) => connection.Pass(tag));
        return confirmed.IsOk ? passed : confirmed;
    }

    /// <inheritdoc/>
    public async Task<WatchHistory?> ReadHistory(string path, WatchKinds kinds, Zxid after, int skipCount)
    {
        if (MeantLine is not { } line)
        {
            return null;
        }
        var events = new List<WatchEvent>();
        try
        {
            await foreach (WatchEvent watchEvent in coordination.ReadHistoryAsync(line.Caller, path, kinds, after, CancellationToken.None))
            {
                if (skipCount-- > 0)
                {
                    continue;
                }
                events.Add(watchEvent);
                if (events.Count == HistoryEventsMax)
                {
                    return new WatchHistory(events, IsComplete: false, Gone: null);
                }
            }
            return new WatchHistory(events, IsComplete: true, Gone: null);
        }
        catch (HistoryGoneException gone)
        {
            return new WatchHistory([], IsComplete: true, gone.Message);
        }
    }

    /// <inheritdoc/>
    public async Task Disconnect()
    {
        await EndAsync("The client has disconnected.");
        DelayDeactivation(TimeSpan.Zero);
    }

    // An authenticated app is untrusted: it may close only a session that it opened, or resumed with the password.
    private bool IsOfAnother(SessionId session) =>
        _line is { Caller: var caller }
        && caller.Session != session
        && caller.Identities.Any(identity => identity.Scheme == ZNodePrincipals.Scheme);

    private async Task BeginAsync(ZNodeCaller caller, Func<IReadOnlyList<WatchEvent>, Task> deliver)
    {
        await EndAsync("The client has reconnected.");
        DelayDeactivation(Timeout.InfiniteTimeSpan);
        (_line, _begun) = (new ClientLine(coordination, caller.Through(Origin.Grains), deliver), Zxid.Zero);
    }

    private Task<ZNodeReply> RunAsync(Action<ICoordinationConnection, long> request) =>
        MeantLine is { } line ? line.RunAsync(request) : Task.FromResult(NotConnected());

    private static ZNodeReply NotConnected() => ZNodeReply.Refused(ZNodeError.ConnectionLoss, "There is no connection: connect first.");

    private async Task<ZNodeReply> BeginSessionAsync(Func<ClientLine, Task<ZNodeReply>> begin)
    {
        if (MeantLine is not { } line)
        {
            return NotConnected();
        }
        if (!coordination.IsServing)
        {
            return ZNodeReply.Refused(ZNodeError.ConnectionLoss, TreeLease.Lapsed);
        }
        ZNodeReply reply = await begin(line);
        if (reply.Session is { } session)
        {
            (line.Caller, _begun) = (line.Caller.In(session), reply.Zxid);
        }
        return reply;
    }

    private async Task EndAsync(string reason)
    {
        if (_line is { } line)
        {
            _line = null;
            await line.EndAsync(reason);
        }
    }
}
