using System.Runtime.CompilerServices;
using System.Text;
using Microsoft.Extensions.Logging;
using StreamCoord.Client.Calls;
using StreamCoord.Client.Coordination;
using StreamCoord.ZNodes;

namespace StreamCoord.Client;

/// <summary>
/// A session with the znode tree, equivalent to a ZooKeeper client. Created by <see cref="StreamCoordClient.OpenSessionAsync"/>. Closing it
/// deletes its ephemeral znodes. If its silo fails, the session and its watches move to another silo.
/// </summary>
/// <remarks>
/// Safe for concurrent use. A completed write is durable on a quorum. A call never sees older state than a call that completed before it,
/// even on another silo. A watch event is delivered before any newer data. When a silo fails, reads are retried; a write with an unknown
/// outcome fails with <see cref="ZNodeError.ConnectionLoss"/>.
/// </remarks>
public sealed class ZNodeSession : IAsyncDisposable
{
    private readonly SessionLife _life;
    private readonly WatchTable _watches;
    private readonly int _watchEventsMax;

    // Serializes adding and removing persistent watches, so that removing a path's last watch cannot disarm one being added.
    private readonly SemaphoreSlim _arming = new(1, 1);

    private ZNodeSession(SessionLife life, WatchTable watches, int watchEventsMax)
    {
        (_life, _watches, _watchEventsMax) = (life, watches, watchEventsMax);
    }

    /// <summary>The session's id, which is the owner of its ephemeral znodes.</summary>
    public SessionId Id => _life.Grant.Session;

    /// <summary>The negotiated session timeout, in milliseconds.</summary>
    public int TimeoutMs => _life.Grant.TimeoutMs;

    /// <summary>
    /// Cancelled when the session has ended or may have expired: the cluster reported it, or no heartbeat sent within the timeout was
    /// answered. Treat anything held through an ephemeral znode as lost.
    /// </summary>
    public CancellationToken Lost => _life.Lost;

    internal TimeProvider Time => _life.Time;

    /// <inheritdoc cref="GrainCalls.NewId"/>
    internal Func<Guid> NewId => _life.NewId;

    internal static async Task<ZNodeSession> OpenAsync(
        ZNodeConnections connections,
        ZNodeSessionOptions options,
        ILogger logger,
        int retryTimeoutMs,
        CancellationToken cancellationToken
    )
    {
        var watches = new WatchTable(logger);
        var life = new SessionLife(connections, options, watches, logger);
        await life.OpenAsync(retryTimeoutMs, cancellationToken).ConfigureAwait(false);
        return new ZNodeSession(life, watches, options.WatchEventsMax);
    }

    /// <summary>Returns a znode's Stat, or null if it does not exist.</summary>
    /// <param name="path">The path.</param>
    /// <param name="changed">
    /// Called once when the znode is created or deleted or its data is set. Must not block: later events and responses wait for it.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ZNodeException">The request was rejected, or the session has ended.</exception>
    public async Task<ZNodeStat?> ExistsAsync(
        string path,
        Action<WatchEvent>? changed = null,
        CancellationToken cancellationToken = default
    )
    {
        ZNodeReply reply = await ReadAsync(new ExistsOperation(path), path, changed, isOfChildren: false, cancellationToken)
            .ConfigureAwait(false);
        return reply.Error == ZNodeError.NoNode ? null : Require(reply).Stat;
    }

    /// <summary>Reads a znode's data.</summary>
    /// <param name="path">The path.</param>
    /// <param name="changed">
    /// Called once when the znode is deleted or its data is set. Not registered if the read fails. Must not block.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ZNodeException">
    /// <see cref="ZNodeError.NoNode"/>, <see cref="ZNodeError.NoAuth"/>, or the session has ended.
    /// </exception>
    public async Task<ZNodeData> GetAsync(string path, Action<WatchEvent>? changed = null, CancellationToken cancellationToken = default)
    {
        ZNodeReply reply = Require(
            await ReadAsync(new GetDataOperation(path), path, changed, isOfChildren: false, cancellationToken).ConfigureAwait(false)
        );
        return new ZNodeData(reply.Data, reply.Stat.GetValueOrDefault());
    }

    /// <summary>Lists the names of a znode's children, in no particular order.</summary>
    /// <param name="path">The path.</param>
    /// <param name="changed">
    /// Called once when a child is created or deleted, or the znode is deleted. Not registered if the read fails. Must not block.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ZNodeException">
    /// <see cref="ZNodeError.NoNode"/>, <see cref="ZNodeError.NoAuth"/>, or the session has ended.
    /// </exception>
    public async Task<IReadOnlyList<string>> GetChildrenAsync(
        string path,
        Action<WatchEvent>? changed = null,
        CancellationToken cancellationToken = default
    ) =>
        Require(
            await ReadAsync(new GetChildrenOperation(path), path, changed, isOfChildren: true, cancellationToken).ConfigureAwait(false)
        ).Names
        ?? [];

    /// <summary>Reads several znodes at one zxid. Missing and unreadable znodes are omitted.</summary>
    /// <exception cref="ZNodeException">The session has ended.</exception>
    internal async Task<IReadOnlyList<(string Path, ZNodeData Data)>> GetManyAsync(
        IReadOnlyList<string> paths,
        CancellationToken cancellationToken
    )
    {
        var read = new MultiReadOperation([.. paths.Select(path => new GetDataOperation(path))]);
        IReadOnlyList<ZNodeReply> replies = Require(
            await UntilAnsweredAsync(grain => grain.Request(read, watch: false), cancellationToken).ConfigureAwait(false)
        ).Results
            ?? [];
        return
        [
            .. paths
                .Zip(replies)
                .Where(pair => pair.Second.IsOk)
                .Select(pair => (pair.First, new ZNodeData(pair.Second.Data, pair.Second.Stat.GetValueOrDefault()))),
        ];
    }

    /// <summary>
    /// Lists the paths of all descendants; empty if the znode does not exist. Concurrent changes may or may not be reflected.
    /// </summary>
    /// <exception cref="ZNodeException">The request was rejected, or the session has ended.</exception>
    internal async Task<IReadOnlyList<string>> FindBelowAsync(string path, CancellationToken cancellationToken)
    {
        List<string> found = [];
        var open = new Queue<string>([path]);
        while (open.TryDequeue(out string? next))
        {
            try
            {
                foreach (string name in await GetChildrenAsync(next, cancellationToken: cancellationToken).ConfigureAwait(false))
                {
                    string child = next == "/" ? $"/{name}" : $"{next}/{name}";
                    found.Add(child);
                    open.Enqueue(child);
                }
            }
            catch (ZNodeException failure) when (failure.Error == ZNodeError.NoNode)
            {
                // The znode was deleted meanwhile or does not exist yet.
            }
        }
        return found;
    }

    /// <summary>A znode's access control list.</summary>
    /// <exception cref="ZNodeException">
    /// <see cref="ZNodeError.NoNode"/>, <see cref="ZNodeError.NoAuth"/>, or the session has ended.
    /// </exception>
    public async Task<IReadOnlyList<AclEntry>> GetAclAsync(string path, CancellationToken cancellationToken = default) =>
        Require(
            await ReadAsync(new GetAclOperation(path), path, changed: null, isOfChildren: false, cancellationToken).ConfigureAwait(false)
        ).Acl
        ?? [];

    /// <summary>Creates a znode.</summary>
    /// <param name="path">The path; a sequential mode appends ten digits.</param>
    /// <param name="data">The data; null is not the same as empty.</param>
    /// <param name="mode">The type of znode.</param>
    /// <param name="acl">The access control list; null grants all permissions to everyone.</param>
    /// <param name="ttlMs">For the two TTL modes: 1 to 2^40 - 1 milliseconds; else 0.</param>
    /// <param name="cancellationToken">Cancels the wait. The znode may still be created.</param>
    /// <returns>The path that was created, and its Stat.</returns>
    /// <exception cref="ZNodeException">
    /// An error such as <see cref="ZNodeError.NodeExists"/> or <see cref="ZNodeError.NoNode"/> for the parent, or the outcome is unknown.
    /// </exception>
    public async Task<(string Path, ZNodeStat Stat)> CreateAsync(
        string path,
        ReadOnlyMemory<byte>? data = null,
        CreateMode mode = CreateMode.Persistent,
        IReadOnlyList<AclEntry>? acl = null,
        long ttlMs = 0,
        CancellationToken cancellationToken = default
    )
    {
        ZNodeReply reply = Require(
            await WriteAsync(new CreateOperation(path, data, acl ?? AclEntry.Open, mode, ttlMs), cancellationToken).ConfigureAwait(false)
        );
        return (reply.Path!, reply.Stat.GetValueOrDefault());
    }

    /// <summary>Creates a znode and any missing ancestors. Existing znodes are not changed.</summary>
    /// <exception cref="ZNodeException">The request was rejected, or the session has ended.</exception>
    public async Task EnsurePathAsync(string path, CancellationToken cancellationToken = default)
    {
        for (int end = path.IndexOf('/', Math.Min(1, path.Length)); ; end = path.IndexOf('/', end + 1))
        {
            string part = end < 0 ? path : path[..end];
            var create = new CreateOperation(part, null, AclEntry.Open, MayExist: true);
            ZNodeReply reply = await UntilAnsweredAsync(grain => grain.Request(create, watch: false), cancellationToken)
                .ConfigureAwait(false);
            // ACLs are checked first, so creating an existing znode below a read-only parent fails too.
            if (reply.Error != ZNodeError.NoAuth || await ExistsAsync(part, null, cancellationToken).ConfigureAwait(false) is null)
            {
                Require(reply);
            }
            if (end < 0)
            {
                return;
            }
        }
    }

    /// <summary>Creates a znode whose name no other client uses, with retries. Not for sequential modes.</summary>
    internal async Task EnsureAsync(string path, ReadOnlyMemory<byte>? data, CreateMode mode, CancellationToken cancellationToken)
    {
        var create = new CreateOperation(path, data, AclEntry.Open, mode, MayExist: true);
        Require(await UntilAnsweredAsync(grain => grain.Request(create, watch: false), cancellationToken).ConfigureAwait(false));
    }

    /// <summary>Executes operations atomically, with retries. They must be idempotent.</summary>
    internal async Task EnsureAsync(IReadOnlyList<WriteOperation> operations, CancellationToken cancellationToken)
    {
        var multi = new MultiOperation(operations);
        Require(await UntilAnsweredAsync(grain => grain.Request(multi, watch: false), cancellationToken).ConfigureAwait(false));
    }

    /// <summary>Deletes a znode, with retries. Succeeds if it does not exist.</summary>
    internal async Task EnsureDeletedAsync(string path, CancellationToken cancellationToken = default)
    {
        var delete = new DeleteOperation(path);
        ZNodeReply reply = await UntilAnsweredAsync(grain => grain.Request(delete, watch: false), cancellationToken).ConfigureAwait(false);
        _ = reply.Error == ZNodeError.NoNode ? reply : Require(reply);
    }

    /// <summary>Sets a znode's data.</summary>
    /// <param name="path">The path.</param>
    /// <param name="data">The data; null is not the same as empty.</param>
    /// <param name="expectedVersion">The expected data version, or <see cref="WriteOperation.AnyVersion"/>.</param>
    /// <param name="cancellationToken">Cancels the wait. The data may still be set.</param>
    /// <exception cref="ZNodeException">
    /// An error such as <see cref="ZNodeError.NoNode"/> or <see cref="ZNodeError.BadVersion"/>, or the outcome is unknown.
    /// </exception>
    public async Task<ZNodeStat> SetAsync(
        string path,
        ReadOnlyMemory<byte>? data,
        int expectedVersion = WriteOperation.AnyVersion,
        CancellationToken cancellationToken = default
    ) =>
        Require(await WriteAsync(new SetDataOperation(path, data, expectedVersion), cancellationToken).ConfigureAwait(false))
            .Stat.GetValueOrDefault();

    /// <summary>Sets a znode's data to UTF-8 text. Otherwise the same as the overload for bytes.</summary>
    public Task<ZNodeStat> SetAsync(
        string path,
        string text,
        int expectedVersion = WriteOperation.AnyVersion,
        CancellationToken cancellationToken = default
    ) => SetAsync(path, Encoding.UTF8.GetBytes(text), expectedVersion, cancellationToken);

    /// <summary>Sets a znode's access control list.</summary>
    /// <exception cref="ZNodeException">
    /// <see cref="ZNodeError.NoNode"/>, <see cref="ZNodeError.BadVersion"/>, <see cref="ZNodeError.InvalidAcl"/>, or the outcome is
    /// unknown.
    /// </exception>
    public async Task<ZNodeStat> SetAclAsync(
        string path,
        IReadOnlyList<AclEntry> acl,
        int expectedAversion = WriteOperation.AnyVersion,
        CancellationToken cancellationToken = default
    ) =>
        Require(await WriteAsync(new SetAclOperation(path, acl, expectedAversion), cancellationToken).ConfigureAwait(false))
            .Stat.GetValueOrDefault();

    /// <summary>Deletes a znode without children.</summary>
    /// <exception cref="ZNodeException">
    /// <see cref="ZNodeError.NoNode"/>, <see cref="ZNodeError.NotEmpty"/>, <see cref="ZNodeError.BadVersion"/>, or the outcome is unknown.
    /// </exception>
    public async Task DeleteAsync(
        string path,
        int expectedVersion = WriteOperation.AnyVersion,
        CancellationToken cancellationToken = default
    ) => Require(await WriteAsync(new DeleteOperation(path, expectedVersion), cancellationToken).ConfigureAwait(false));

    /// <summary>Executes all operations atomically under one zxid.</summary>
    /// <returns>The results, in the operations' order.</returns>
    /// <exception cref="ZNodeException">
    /// An operation was rejected (see <see cref="ZNodeException.Results"/>), or the outcome is unknown.
    /// </exception>
    public async Task<IReadOnlyList<ZNodeReply>> MultiAsync(
        IReadOnlyList<WriteOperation> operations,
        CancellationToken cancellationToken = default
    ) => Require(await WriteAsync(new MultiOperation(operations), cancellationToken).ConfigureAwait(false)).Results ?? [];

    /// <summary>A read barrier: later reads see everything that was committed anywhere before this call.</summary>
    /// <exception cref="ZNodeException">The session has ended.</exception>
    public async Task<Zxid> SyncAsync(CancellationToken cancellationToken = default) =>
        Require(await UntilAnsweredAsync(grain => grain.Sync(), cancellationToken).ConfigureAwait(false)).Zxid;

    /// <summary>Adds credentials to the session.</summary>
    /// <exception cref="ZNodeException"><see cref="ZNodeError.AuthFailed"/> for wrong credentials, or the session has ended.</exception>
    public async Task AuthenticateAsync(ZNodeCredentials credentials, CancellationToken cancellationToken = default) =>
        Require(await _life.AuthenticateAsync(credentials, cancellationToken).ConfigureAwait(false));

    /// <summary>
    /// Watches a znode and its children, or its whole subtree, until the watch is disposed. The watch is armed when the call completes.
    /// </summary>
    /// <param name="path">The path, which need not exist.</param>
    /// <param name="isRecursive">
    /// Whether to watch all descendants. A recursive watch gets no <see cref="WatchEventType.ChildrenChanged"/> events.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ZNodeException">The path is invalid, or the session has ended.</exception>
    public async Task<ZNodeWatch> WatchAsync(string path, bool isRecursive = false, CancellationToken cancellationToken = default)
    {
        var watch = new ZNodeWatch(path, isRecursive, _watchEventsMax, RemoveAsync);
        await _arming.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            _watches.Add(watch);
            await ArmAsync(watch, cancellationToken).ConfigureAwait(false);
            return watch;
        }
        catch
        {
            _watches.Remove(watch);
            throw;
        }
        finally
        {
            _arming.Release();
        }
    }

    /// <summary>
    /// Reads from the tree's log the events that a recursive watch would have received after a zxid, in order. Ends at the latest change
    /// known to the connected silo.
    /// </summary>
    /// <param name="path">The path, which need not exist.</param>
    /// <param name="after">The last zxid that the caller has seen.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ZNodeException">
    /// <see cref="ZNodeError.DataInconsistency"/> if the log no longer contains these changes, or the session has ended.
    /// </exception>
    public async IAsyncEnumerable<WatchEvent> ReadChangesAsync(
        string path,
        Zxid after,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        int knownCount = 0;
        for (bool isComplete = false; !isComplete; )
        {
            ZNodeConnection connection = await _life.ConnectionAsync(cancellationToken).ConfigureAwait(false);
            if (
                await connection.ReadHistoryAsync(path, WatchKinds.PersistentRecursive, after, knownCount).ConfigureAwait(false)
                is not { } piece
            )
            {
                continue;
            }
            if (piece.Gone is { } gone)
            {
                throw new ZNodeException(ZNodeError.DataInconsistency, gone);
            }
            foreach (WatchEvent change in piece.Events)
            {
                yield return change;
                var before = new Zxid(change.Zxid.Value - 1);
                (after, knownCount) = (before, before == after ? knownCount + 1 : 1);
            }
            isComplete = piece.IsComplete;
        }
    }

    /// <summary>
    /// Closes the session and deletes its ephemeral znodes. If no silo responds, they are deleted when the session expires.
    /// </summary>
    public ValueTask DisposeAsync() => _life.DisposeAsync();

    private static ZNodeReply Require(ZNodeReply reply) => reply.IsOk ? reply : throw ZNodeException.Of(reply);

    private async Task<ZNodeReply> ReadAsync(
        ReadOperation operation,
        string path,
        Action<WatchEvent>? changed,
        bool isOfChildren,
        CancellationToken cancellationToken
    )
    {
        if (changed is null)
        {
            return await UntilAnsweredAsync(grain => grain.Request(operation, watch: false), cancellationToken).ConfigureAwait(false);
        }
        OneShotWatch watch = _watches.Prepare(path, isOfChildren, changed);
        bool isArmed = false;
        try
        {
            return await AskAsync(
                    grain => grain.Request(operation, watch: true),
                    (connection, reply) =>
                    {
                        bool arms = reply.IsOk || (reply.Error == ZNodeError.NoNode && operation is ExistsOperation);
                        isArmed = arms && _watches.TryArm(connection, watch, reply.Zxid, isOfMissing: !reply.IsOk);
                        return arms ? !isArmed : ZNodeErrors.Passes(reply.Error);
                    },
                    cancellationToken
                )
                .ConfigureAwait(false);
        }
        finally
        {
            if (!isArmed)
            {
                _watches.Drop(watch);
            }
        }
    }

    private async Task ArmAsync(ZNodeWatch watch, CancellationToken cancellationToken)
    {
        ZNodeConnection connection;
        ZNodeReply armed;
        do
        {
            connection = await _life.ConnectionAsync(cancellationToken).ConfigureAwait(false);
            armed = await WatchTable.ArmAsync(connection, watch).ConfigureAwait(false);
        } while (connection.Broken.IsCancellationRequested);
        Require(armed);
    }

    // For idempotent requests only.
    private Task<ZNodeReply> UntilAnsweredAsync(Func<IZNodeClientGrain, Task<ZNodeReply>> call, CancellationToken cancellationToken) =>
        AskAsync(call, static (_, reply) => ZNodeErrors.Passes(reply.Error), cancellationToken);

    /// <summary>Executes a write. A rejection or unknown outcome is returned in the response instead of thrown.</summary>
    internal Task<ZNodeReply> WriteAsync(WriteOperation operation, CancellationToken cancellationToken) =>
        AskAsync(
            grain => grain.Request(operation, watch: false),
            static (_, reply) => ZNodeErrors.WasNotCarriedOut(reply.Error),
            cancellationToken
        );

    private async Task<ZNodeReply> AskAsync(
        Func<IZNodeClientGrain, Task<ZNodeReply>> call,
        Func<ZNodeConnection, ZNodeReply, bool> asksAgain,
        CancellationToken cancellationToken
    )
    {
        Backoff? backoff = null;
        while (true)
        {
            ZNodeConnection connection = await _life.ConnectionAsync(cancellationToken).ConfigureAwait(false);
            ZNodeReply reply = await connection.RunAsync(call, cancellationToken).ConfigureAwait(false);
            if (!asksAgain(connection, reply))
            {
                _life.See(reply.Zxid);
                return reply;
            }
            await (backoff ??= ZNodeErrors.Backoff()).WaitAsync(_life.Time, cancellationToken).ConfigureAwait(false);
        }
    }

    private async ValueTask RemoveAsync(ZNodeWatch watch)
    {
        await _arming.WaitAsync().ConfigureAwait(false);
        try
        {
            if (_watches.Remove(watch))
            {
                ZNodeConnection connection = await _life.ConnectionAsync(CancellationToken.None).ConfigureAwait(false);
                await connection
                    .RunAsync(grain => grain.RemoveWatches(watch.Path, watch.Kind), CancellationToken.None)
                    .ConfigureAwait(false);
            }
        }
        catch (ZNodeException)
        {
            // The session has ended, which removed its watches.
        }
        finally
        {
            _arming.Release();
        }
    }
}
