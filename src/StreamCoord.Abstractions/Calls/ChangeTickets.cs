namespace StreamCoord;

/// <summary>
/// Makes a late call harmless if its target has no id, as with a group. A call that got no response can arrive after its retry has
/// succeeded, and after the name has passed to another target. So the caller first registers a ticket, and then sends the change with it.
/// The receiver holds the tickets, and revokes those of a name when its target changes. Thread-safe.
/// </summary>
/// <remarks>
/// Both calls use the method of the change, so they need the same rights. The ticket travels in the request context. Orleans passes that
/// on to the calls that a grain makes, so each kind of target has a key of its own.
/// </remarks>
/// <param name="kind">The kind of the targets.</param>
internal sealed class ChangeTickets(string kind)
{
    public const string OfGroups = "streamcoord.group-ticket";
    public const string OfMirrors = "streamcoord.mirror-ticket";
    public const string OfSubjects = "streamcoord.subject-ticket";
    public const string IsNewKey = "streamcoord.ticket-is-new";

    /// <summary>The response to a registration, and to a ticket that is no longer valid. Nothing was changed.</summary>
    public const ErrorCode Refusal = ErrorCode.InvalidUpdateVersion;

    public const string RefusalMessage = "Another change came first, so nothing was changed. Try again.";

    private const int ValidMax = 4_096;
    private const int UsedMax = 64;

    // Both have the oldest first, and are guarded by a lock on _valid. A caller whose ticket was dropped registers another.
    private readonly List<(string Name, Guid Ticket)> _valid = [];
    private readonly List<(Guid Ticket, Task Reply)> _used = [];

    /// <summary>Whether the current call registers or uses a ticket.</summary>
    public bool IsCarried => RequestContext.Get(kind) is not null;

    /// <summary>Makes a change with a ticket. A grain that forwards a call passes on the ticket of its caller.</summary>
    /// <param name="kind">The kind of the target.</param>
    /// <param name="change">The call.</param>
    /// <param name="isRefusal">Whether a response is the <see cref="Refusal"/>.</param>
    /// <param name="ask">Makes each call, and may retry it or limit its time. By default, a call is made once.</param>
    /// <exception cref="OperationRefusedException">See <see cref="RequireFirstAttempt"/>.</exception>
    public static async Task<T> SendAsync<T>(
        string kind,
        Func<Task<T>> change,
        Func<T, bool> isRefusal,
        Func<Func<Task<T>>, Task<T>>? ask = null
    )
    {
        if (RequestContext.Get(kind) is not null)
        {
            return await change().ConfigureAwait(false);
        }
        ask ??= call => call();
        for (int attempts = 0; ; attempts = 0)
        {
            // Each attempt registers a ticket of its own, so that a late attempt cannot revive one that was sent with the change.
            Guid ticket = default;
            T reply = await ask(() => CallAsync(ticket = Guid.NewGuid(), isNew: true)).ConfigureAwait(false);
            reply = isRefusal(reply) ? await ask(() => CallAsync(ticket, isNew: false)).ConfigureAwait(false) : reply;
            if (!isRefusal(reply))
            {
                return reply;
            }
            RequireFirstAttempt(attempts);

            async Task<T> CallAsync(Guid sent, bool isNew)
            {
                attempts += isNew ? 0 : 1;
                RequestContext.Set(kind, sent);
                RequestContext.Set(IsNewKey, isNew);
                return await change().ConfigureAwait(false);
            }
        }
    }

    /// <summary>A refused change starts again, unless an earlier attempt may have made it. It would then undo a later one.</summary>
    /// <exception cref="OperationRefusedException">The outcome is unknown.</exception>
    public static void RequireFirstAttempt(int attempts) =>
        OperationRefusedException.ThrowIfFailed(
            attempts > 1 ? ErrorCode.RequestTimedOut : ErrorCode.None,
            "The change got no response, and may have been made. Repeating it could undo a later change, so read the present state first."
        );

    /// <summary>Makes a change if <see cref="TryPass"/> allows it. A retry gets the response to the first attempt.</summary>
    /// <param name="name">The name of the target.</param>
    /// <param name="change">Makes the change.</param>
    /// <param name="errorOf">Returns a response's error.</param>
    /// <param name="refuse">Builds the response for an error.</param>
    public async Task<T> RunAsync<T>(string name, Func<Task<T>> change, Func<T, ErrorCode> errorOf, Func<ErrorCode, string, T> refuse)
    {
        var ticket = RequestContext.Get(kind) as Guid?;
        if (FindReply(ticket) is Task<T> first && await first is var known && !errorOf(known).IsRetriable())
        {
            return known;
        }
        if (!TryPass(name))
        {
            return refuse(Refusal, RefusalMessage);
        }
        Task<T> reply = change();
        if (ticket is { } used)
        {
            lock (_valid)
            {
                _used.RemoveRange(0, _used.Count / UsedMax);
                _used.Add((used, reply));
            }
        }
        return await reply;
    }

    /// <summary>Returns true if the current call may make its change now. So may a call without a ticket.</summary>
    /// <param name="name">The name of the target.</param>
    /// <param name="revokes">False for a change that other changes may follow unseen.</param>
    public bool TryPass(string name, bool revokes = true)
    {
        (object? carried, bool isNew) = (RequestContext.Get(kind), RequestContext.Get(IsNewKey) is true);
        // The calls that the change makes need tickets of their own.
        RequestContext.Remove(kind);
        lock (_valid)
        {
            if (carried is Guid registered && isNew)
            {
                _valid.RemoveRange(0, _valid.Count / ValidMax);
                _valid.Add((name, registered));
                return false;
            }
            bool isValid = carried is not Guid used || _valid.Remove((name, used));
            if (isValid && revokes)
            {
                Revoke(name);
            }
            return isValid;
        }
    }

    public void Revoke(string name)
    {
        lock (_valid)
        {
            _valid.RemoveAll(each => each.Name == name);
        }
    }

    private Task? FindReply(Guid? ticket)
    {
        lock (_valid)
        {
            return _used.Find(each => each.Ticket == ticket).Reply;
        }
    }
}
