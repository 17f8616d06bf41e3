using StreamCoord.Gateway.ZooKeeper.Dispatch;
using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.ZooKeeper.Connections;

/// <summary>Submits one client's requests to the tree, in order. Passed to the handlers. One thread at a time.</summary>
/// <remarks>Owns the connection to the tree. Tags are unused, because its outbox stores each <see cref="PendingRequest"/>.</remarks>
internal sealed class RequestDispatcher(ICoordination coordination, ZNodeCaller caller, ReplyWriter writer) : IAsyncDisposable
{
    private readonly ICoordinationConnection _connection = coordination.Connect(caller, writer);
    private bool _isHolding;

    /// <summary>The client's session and authenticated identities.</summary>
    public ZNodeCaller Caller => _connection.Caller;

    /// <summary>True once a request that closes the connection was submitted. No more requests are accepted.</summary>
    public bool IsEnding { get; private set; }

    /// <summary>The DIGEST-MD5 exchange in progress, or null.</summary>
    public DigestMd5Exchange? Sasl { get; set; }

    /// <summary>The Kerberos exchange in progress, or null.</summary>
    public GssapiExchange? Gssapi { get; set; }

    /// <summary>Set by a handler that submits its request later. The reader awaits it before the next request.</summary>
    public Task? Unsubmitted { get; set; }

    /// <summary>Checks the Kafka user whose password the client has sent; null if there is none.</summary>
    public Func<bool>? UserExists { get; set; }

    /// <summary>The timestamp of the first request, if a login is required.</summary>
    public long? LoginBeganAt { get; set; }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _connection.DisposeAsync();

    /// <summary>Collects the replies to the next requests, until <see cref="SendReplies"/>.</summary>
    public void HoldReplies() => _isHolding = _isHolding || _connection.TryHold();

    /// <summary>Sends the replies that are ready, in one write and on this thread. Call it before waiting for anything.</summary>
    public void SendReplies()
    {
        if (_isHolding)
        {
            _isHolding = false;
            _connection.Release();
        }
    }

    /// <summary>Submits an operation.</summary>
    /// <param name="ticket">The request.</param>
    /// <param name="operation">The operation.</param>
    /// <param name="watch">Whether to set the operation's watch.</param>
    /// <param name="note">State that the handler needs for the reply.</param>
    public void Request(in RequestTicket ticket, ZNodeOperation operation, bool watch = false, object? note = null)
    {
        Begin(ticket, note);
        _connection.Request(0, operation, watch);
    }

    /// <summary>Submits an operation and closes the connection after its reply.</summary>
    public void RequestAndEnd(in RequestTicket ticket, ZNodeOperation operation)
    {
        Begin(ticket, null, ends: true);
        _connection.Request(0, operation);
    }

    /// <summary>Replies in request order without running an operation on the tree.</summary>
    public void Pass(in RequestTicket ticket, object? note = null)
    {
        Begin(ticket, note);
        _connection.Pass(0);
    }

    /// <summary>Replies with an error, in request order.</summary>
    public void Refuse(in RequestTicket ticket, ZNodeError error)
    {
        Begin(ticket, null, error);
        _connection.Pass(0);
    }

    /// <summary>Replies with an error, in request order, and then closes the connection.</summary>
    public void RefuseAndEnd(in RequestTicket ticket, ZNodeError error)
    {
        Begin(ticket, null, error, ends: true);
        _connection.Pass(0);
    }

    /// <summary>Submits a read barrier.</summary>
    public void Sync(in RequestTicket ticket, object note)
    {
        Begin(ticket, note);
        _connection.Sync(0);
    }

    /// <summary>Sets a persistent watch.</summary>
    public void AddWatch(in RequestTicket ticket, string path, WatchKinds kind)
    {
        Begin(ticket, null);
        _connection.AddWatch(0, path, kind);
    }

    /// <summary>Removes watches.</summary>
    public void RemoveWatches(in RequestTicket ticket, string path, WatchKinds kinds)
    {
        Begin(ticket, null);
        _connection.RemoveWatches(0, path, kinds);
    }

    /// <summary>Checks whether a watch is set.</summary>
    public void CheckWatches(in RequestTicket ticket, string path, WatchKinds kinds)
    {
        Begin(ticket, null);
        _connection.CheckWatches(0, path, kinds);
    }

    /// <summary>Restores the watches of a lost connection.</summary>
    public void Replay(in RequestTicket ticket, WatchReplay watches)
    {
        Begin(ticket, null);
        _connection.Replay(0, watches);
    }

    /// <summary>Authenticates credentials and adds their identities for subsequent requests.</summary>
    /// <returns><see cref="ZNodeError.Ok"/>, or <see cref="ZNodeError.AuthFailed"/>.</returns>
    public ZNodeError Prove(string scheme, ReadOnlyMemory<byte> credentials)
    {
        ZNodeError error = coordination.Authenticate(scheme, credentials, out IReadOnlyList<AuthIdentity> proved);
        if (!Caller.CanAdd(proved))
        {
            return ZNodeError.AuthFailed;
        }
        if (error == ZNodeError.Ok)
        {
            Add(proved);
        }
        return error;
    }

    /// <summary>Adds authenticated identities.</summary>
    public void Add(IReadOnlyList<AuthIdentity> identities) =>
        _connection.Caller = Caller with { Identities = [.. Caller.Identities.Union(identities)] };

    private void Begin(in RequestTicket ticket, object? note, ZNodeError refusal = ZNodeError.Ok, bool ends = false)
    {
        IsEnding |= ends;
        writer.Begin(ticket, note, refusal, ends);
    }
}
