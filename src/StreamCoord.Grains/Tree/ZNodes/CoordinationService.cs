using StreamCoord.Coordination;
using StreamCoord.Coordination.Acls;
using StreamCoord.Coordination.Tree;
using StreamCoord.Grains.Embedding;
using StreamCoord.Grains.ZNodes.Inspection;
using StreamCoord.Memory;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes;

/// <summary>
/// The znode API for this silo's gateways. Writes are batched to the sequencer. Reads use the silo's own tree and the data cached by its
/// znode grains. Has no state of its own.
/// </summary>
internal sealed class CoordinationService(
    TreeFeed feed,
    TreeLog log,
    WriteBatcher lane,
    SessionHeartbeats heartbeats,
    TreeLease lease,
    TreeHistory history,
    ColdReads coldReads,
    ClientReads clientReads,
    ZNodeOptions options,
    CallbackGuard? callbacks = null,
    SessionClients? clients = null,
    ClientLimits? limits = null
) : ICoordination
{
    /// <inheritdoc/>
    public Zxid AppliedZxid => feed.Tree.Applied;

    /// <inheritdoc/>
    public bool IsServing => lease.IsServing;

    public TreeLease Lease => lease;

    /// <summary>The connections that are open on this silo.</summary>
    public ConnectionSet Connections => heartbeats.Connections;

    /// <summary>This silo's committed tree.</summary>
    public ZNodeTree Tree => feed.Tree;

    internal ClientReads ClientReads => clientReads;

    /// <summary>Loads data that no grain on this silo has cached.</summary>
    public ColdReads ColdReads => coldReads;

    public SessionClients? Clients => clients;

    public ClientLimit? Watches => limits?.Watches;

    /// <summary>Runs thread pool callbacks.</summary>
    public CallbackGuard Callbacks => callbacks ?? CallbackGuard.None;

    private IZNodeTreeGrain Sequencer => lane.Sequencer;

    /// <inheritdoc/>
    public async Task ReadyAsync(CancellationToken cancellationToken)
    {
        try
        {
            await feed.Loaded.WaitAsync(cancellationToken);
        }
        catch (Exception exception)
            when (exception is TreeLogDamagedException or TreeLogMissingException or TreeFormatException or IOException)
        {
            throw new CoordinationUnavailableException(exception.Message) { IsLasting = true };
        }
        await Sequencer.GetTerm().WaitAsync(cancellationToken);
        if (!lease.IsServing)
        {
            heartbeats.ReportNow();
            await lease.RequireAsync().WaitAsync(cancellationToken);
        }
    }

    /// <inheritdoc/>
    public Task<ZNodeReply> RequestAsync(ZNodeCaller caller, ZNodeOperation operation) =>
        operation is WriteOperation write ? WriteAsync(caller, write) : ReadAsync(caller, (ReadOperation)operation);

    /// <inheritdoc/>
    public Task WaitAppliedAsync(Zxid zxid, CancellationToken cancellationToken) =>
        feed.WaitAppliedAsync(zxid).WaitAsync(cancellationToken);

    /// <inheritdoc/>
    public async Task<Zxid> SyncAsync()
    {
        Zxid zxid = await Sequencer.Sync();
        await feed.WaitAppliedAsync(zxid);
        return zxid;
    }

    /// <inheritdoc/>
    public ICoordinationConnection Connect(ZNodeCaller caller, IConnectionSink sink) => new CoordinationConnection(this, caller, sink);

    /// <inheritdoc/>
    public async Task<ZNodeReply> ResumeSessionAsync(SessionId session, ReadOnlyMemory<byte> password, int? timeoutMs)
    {
        ZNodeReply reply = await Sequencer.ResumeSession(session, password, timeoutMs);
        // A client that has lost a write's reply looks for its effect next. If it misses a znode that it has created, it creates another.
        if (reply.IsOk && timeoutMs is not null)
        {
            await feed.WaitAppliedAsync(reply.Zxid);
        }
        return reply;
    }

    /// <inheritdoc/>
    public Task<TreeDescription> DescribeAsync()
    {
        lock (feed.Tree.Gate)
        {
            return Task.FromResult(
                new TreeDescription(
                    feed.Tree.NodeCount,
                    feed.Tree.EphemeralCount,
                    feed.Tree.Sessions.Count,
                    feed.Tree.WatchCount,
                    feed.Tree.DataBytes,
                    log.SizeBytes
                )
            );
        }
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<SessionDescription>> ListSessionsAsync()
    {
        IReadOnlyList<SessionExpiry> expiries = await Sequencer.ListExpiries();
        lock (feed.Tree.Gate)
        {
            return
            [
                .. expiries.Select(expiry => new SessionDescription(
                    expiry.Session,
                    expiry.ExpiresAt,
                    [.. feed.Tree.EphemeralPathsOf(expiry.Session)]
                )),
            ];
        }
    }

    /// <inheritdoc/>
    public IReadOnlyList<DataWatch> ListDataWatches()
    {
        lock (feed.Tree.Gate)
        {
            return [.. feed.Tree.DataWatches];
        }
    }

    /// <inheritdoc/>
    public bool IsAlive(SessionId session)
    {
        lock (feed.Tree.Gate)
        {
            return feed.Tree.Sessions.ContainsKey(session);
        }
    }

    /// <inheritdoc/>
    public void Touch(SessionId session) => heartbeats.Touch(session);

    /// <inheritdoc/>
    public ZNodeError Authenticate(string scheme, ReadOnlyMemory<byte> credentials, out IReadOnlyList<AuthIdentity> identities)
    {
        (ZNodeError error, identities) = AuthSchemes.Authenticate(scheme, credentials.Span, options.SuperDigest);
        return error;
    }

    /// <inheritdoc/>
    public string? CheckPath(string path) => ZNodePath.Check(path);

    /// <inheritdoc/>
    public IAsyncEnumerable<WatchEvent> ReadHistoryAsync(
        ZNodeCaller caller,
        string path,
        WatchKinds kinds,
        Zxid after,
        CancellationToken cancellationToken
    ) => history.ReadAsync(caller, path, kinds, after, cancellationToken);

    /// <summary>Queues a write for the sequencer.</summary>
    public Task<ZNodeReply> WriteAsync(ZNodeCaller caller, WriteOperation operation)
    {
        if (
            operation is OpenSessionOperation
            && caller != ZNodeCaller.Service
            && limits?.Sessions.TryAdd(ClientLimits.NameOf(caller.Origin)) is { } refusal
        )
        {
            return Task.FromResult(ZNodeReply.Refused(ZNodeError.QuotaExceeded, refusal));
        }
        // For a new session, the sequencer supplies the password and this silo supplies the node id.
        return lane.WriteAsync(caller, operation);
    }

    /// <summary>Queues a connection's write for the sequencer.</summary>
    public void Write(PendingWrite write) => lane.Write(write);

    /// <summary>Prepares a path for a watch, or returns why the caller cannot watch another path.</summary>
    public async Task<ZNodeReply?> TryPinAsync(ZNodeCaller caller, string path, bool isMoving = false)
    {
        // The service's own watches have no origin.
        if (
            caller.Origin is { } origin
            && !IsInMemory(path)
            && limits?.WatchedPaths.TryAdd($"session {caller.Session} of {ClientLimits.NameOf(origin)}", 1, isMoving) is { } refusal
        )
        {
            return ZNodeReply.Refused(ZNodeError.QuotaExceeded, refusal, AppliedZxid);
        }
        await coldReads.PinAsync(path);
        return null;
    }

    private bool IsInMemory(string path)
    {
        lock (feed.Tree.Gate)
        {
            return feed.Tree.FindProjection(path) is not null;
        }
    }

    private async Task<ZNodeReply> ReadAsync(ZNodeCaller caller, ReadOperation operation)
    {
        await feed.Loaded;
        // The service's own reads have no origin. They sync where they need the current tree.
        if (caller.Origin is not null && !lease.IsServing)
        {
            await lease.RequireAsync();
        }
        clientReads.Note(caller);
        LogData? fromLog = null;
        while (true)
        {
            string? missingPath;
            lock (feed.Tree.Gate)
            {
                if (ReadRules.TryRead(feed.Tree, caller, operation, out missingPath, fromLog) is { } reply)
                {
                    return reply;
                }
            }
            fromLog = await coldReads.BringAsync(operation, missingPath!);
        }
    }
}
