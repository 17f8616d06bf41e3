using System.Globalization;
using Microsoft.Extensions.Hosting;
using StreamCoord.Api.Models;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>Takes and releases locks for sessions. All state is in the tree, so any silo can serve any request. Thread-safe.</summary>
internal sealed class LockHoldResource(
    ICoordination coordination,
    ZNodeRequests requests,
    StreamSlots slots,
    IHostApplicationLifetime lifetime,
    TimeProvider time
)
{
    public const string Prefix = "/v1/locks";

    private const int WaitMsMax = 30_000;

    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromMilliseconds(500);

    public async Task<HeldLock> AcquireAsync(HttpContext context)
    {
        var wait = TimeSpan.FromMilliseconds(RequestParameters.Number(context, "wait_ms", 0, 0, WaitMsMax));
        (ZNodeCaller caller, string path) = await BeginAsync(context);
        using IDisposable? slot = wait > TimeSpan.Zero ? slots.Take() : null;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, lifetime.ApplicationStopping);
        long start = time.GetTimestamp();
        while (true)
        {
            LockQueue queue = await ReadAsync(caller, path);
            TimeSpan left = wait - time.GetElapsedTime(start);
            if (queue.Own is not [var own, ..])
            {
                await EnterAsync(context, caller, path);
            }
            else if (queue.Before is null && !stop.IsCancellationRequested)
            {
                // Another request of this session may be giving up. It deletes only version 0, so one of the two fails.
                var claim = new SetDataOperation($"{path}/{own}", ReadOnlyMemory<byte>.Empty, WriteOperation.AnyVersion);
                if (await SendAsync(context, caller, claim, ZNodeError.NoNode) is { IsOk: true, Stat: { } stat })
                {
                    return new HeldLock(path, claim.Path, stat.Czxid.Value);
                }
            }
            else if (left > TimeSpan.Zero && !stop.IsCancellationRequested)
            {
                await AwaitChangeAsync(caller, $"{path}/{queue.Before}", left < HeartbeatInterval ? left : HeartbeatInterval, stop.Token);
            }
            else
            {
                bool hasLeft = await LeaveAsync(context, caller, path, queue, version: 0);
                if (stop.IsCancellationRequested)
                {
                    throw new RequestException(ZNodeErrors.NotYet("This silo is shutting down. Repeat the request on another silo."));
                }
                if (hasLeft)
                {
                    string detail = $"Another session holds the lock {path}. Repeat the request, or wait for the lock with wait_ms.";
                    throw new RequestException(new(StatusCodes.Status409Conflict, "LockHeld", StatusCodes.Status409Conflict, detail));
                }
            }
        }
    }

    public async Task ReleaseAsync(HttpContext context)
    {
        // A release can arrive after its retry, when the session has acquired the lock again. The token identifies the hold.
        if (
            !long.TryParse(
                RequestParameters.Query(context, "fencing_token"),
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out long token
            )
        )
        {
            RequestException.Throw(ZNodeErrors.BadArguments("Pass fencing_token with the number that taking the lock returned."));
        }
        (ZNodeCaller caller, string path) = await BeginAsync(context);
        LockQueue queue = await ReadAsync(caller, path);
        if (
            queue.Own is [var own, ..]
            && (await SendAsync(context, caller, new ExistsOperation($"{path}/{own}"), ZNodeError.NoNode)).Stat?.Czxid.Value == token
        )
        {
            await LeaveAsync(context, caller, path, queue, WriteOperation.AnyVersion);
        }
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private async Task<(ZNodeCaller Caller, string Path)> BeginAsync(HttpContext context)
    {
        string path = ZNodeAddress.PathOf(context, Prefix);
        if ((path == "/" ? $"Name the lock, as in {Prefix}/shop/checkout." : coordination.CheckPath(path)) is { } problem)
        {
            RequestException.Throw(ZNodeErrors.BadArguments(problem));
        }
        ZNodeCaller caller = await requests.CallerAsync(context);
        if (caller.Session == SessionId.None)
        {
            RequestException.Throw(ZNodeErrors.BadArguments("A lock needs a session. Pass session with an id from POST /v1/sessions."));
        }
        // The session's earlier requests may have gone through other silos.
        await requests.SyncAsync(context.RequestAborted);
        return (caller, path);
    }

    private async Task<LockQueue> ReadAsync(ZNodeCaller caller, string path)
    {
        ZNodeReply children = await requests.AskAsync(caller, new GetChildrenOperation(path));
        if (children.Error != ZNodeError.NoNode)
        {
            ZNodeErrors.ThrowIfFailed(children);
        }
        return LockQueue.Of(children.Names ?? [], caller.Session);
    }

    // Creates the session's znode, or else the missing parents, after which the caller tries again.
    private async Task EnterAsync(HttpContext context, ZNodeCaller caller, string path)
    {
        string prefix = $"{path}/{LockQueue.PrefixOf(caller.Session)}";
        // A caller that could enter the queue but not leave it would block everyone. Deleting a missing child tests that right.
        await SendAsync(context, caller, new DeleteOperation(prefix, WriteOperation.AnyVersion), ZNodeError.NoNode);
        var entry = new CreateOperation(prefix, ReadOnlyMemory<byte>.Empty, AclEntry.Open, CreateMode.EphemeralSequential);
        if ((await SendAsync(context, caller, entry, ZNodeError.NoNode)).IsOk)
        {
            return;
        }
        for (int end = prefix.IndexOf('/', 1); end > 0; end = prefix.IndexOf('/', end + 1))
        {
            // The caller may have no right to create a parent that exists.
            if ((await requests.AskAsync(caller, new ExistsOperation(prefix[..end]))).Error == ZNodeError.NoNode)
            {
                await SendAsync(
                    context,
                    caller,
                    new CreateOperation(prefix[..end], ReadOnlyMemory<byte>.Empty, AclEntry.Open),
                    ZNodeError.NodeExists
                );
            }
        }
    }

    /// <summary>Returns false if a znode has another version. The first goes last, so that no later one inherits the lock.</summary>
    private async Task<bool> LeaveAsync(HttpContext context, ZNodeCaller caller, string path, LockQueue queue, int version)
    {
        bool hasLeft = true;
        foreach (string own in queue.Own.Reverse())
        {
            var delete = new DeleteOperation($"{path}/{own}", version);
            hasLeft &= (await SendAsync(context, caller, delete, ZNodeError.NoNode, ZNodeError.BadVersion)).Error != ZNodeError.BadVersion;
        }
        return hasLeft;
    }

    // A client that waits for this response may send nothing else, so the wait counts as its heartbeat.
    private async Task AwaitChangeAsync(ZNodeCaller caller, string path, TimeSpan wait, CancellationToken stop)
    {
        coordination.Touch(caller.Session);
        var feed = new WatchFeed(itemsMax: 1);
        await using ICoordinationConnection connection = coordination.Connect(caller with { Session = SessionId.None }, feed);
        connection.AddWatch(WatchFeed.ArmTag, path, WatchKinds.Persistent);
        ZNodeErrors.ThrowIfFailed(await feed.Armed);
        if ((await requests.AskAsync(caller, new ExistsOperation(path))).Error != ZNodeError.NoNode)
        {
            Task changed = feed.Items.WaitToReadAsync(CancellationToken.None).AsTask();
            await changed.WaitAsync(wait, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<ZNodeReply> SendAsync(
        HttpContext context,
        ZNodeCaller caller,
        ZNodeOperation operation,
        params ZNodeError[] expected
    )
    {
        ZNodeCaller user = requests.WithUser(context, caller, operation);
        ZNodeReply reply = await requests.AskAsync(user, operation);
        if (!expected.Contains(reply.Error))
        {
            await requests.RequireLoginAsync(context, user, operation, reply);
            ZNodeRequests.Note(context, reply);
        }
        return reply;
    }
}
