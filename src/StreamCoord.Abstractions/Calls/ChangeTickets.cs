namespace StreamCoord;

/// <summary>
/// Makes a late call harmless if its target has no id, as with a group. A call that got no response can arrive after its retry has
/// succeeded, and after the name has passed to another target. So the caller first registers a ticket, and then sends the change with it.
/// The receiver holds the tickets, and revokes those of a name when its target changes. Thread-safe.
/// </summary>
/// <remarks>
/// Both calls use the method of the change, so they need the same rights. The ticket travels in the request context. An older silo ignores
/// that, and carries out the first call.
/// </remarks>
internal sealed class ChangeTickets
{
    /// <summary>The response to a registration, and to a ticket that is no longer valid. Nothing was changed.</summary>
    public const ErrorCode Refusal = ErrorCode.InvalidUpdateVersion;

    public const string RefusalMessage = "Another change came first, so nothing was changed. Try again.";

    private const string TicketKey = "streamcoord.ticket";
    private const string IsNewKey = "streamcoord.ticket-is-new";
    private const int CountMax = 4_096;

    // Oldest first, and its own lock. A caller whose ticket was dropped registers another.
    private readonly List<(string Name, Guid Ticket)> _valid = [];

    /// <summary>Whether the current call registers or uses a ticket.</summary>
    public static bool IsCarried => RequestContext.Get(TicketKey) is not null;

    /// <summary>Makes a change with a ticket. A grain that forwards a call passes on the ticket of its caller.</summary>
    /// <param name="change">The call.</param>
    /// <param name="isRefusal">Whether a response is the <see cref="Refusal"/>.</param>
    /// <param name="ask">Makes each call, and may retry it or limit its time. By default, a call is made once.</param>
    public static async Task<T> SendAsync<T>(Func<Task<T>> change, Func<T, bool> isRefusal, Func<Func<Task<T>>, Task<T>>? ask = null)
    {
        if (IsCarried)
        {
            return await change().ConfigureAwait(false);
        }
        ask ??= call => call();
        while (true)
        {
            // Each attempt registers a ticket of its own, so that a late attempt cannot revive one that was sent with the change.
            Guid ticket = default;
            T reply = await ask(() => CallAsync(ticket = Guid.NewGuid(), isNew: true)).ConfigureAwait(false);
            reply = isRefusal(reply) ? await ask(() => CallAsync(ticket, isNew: false)).ConfigureAwait(false) : reply;
            if (!isRefusal(reply))
            {
                return reply;
            }
        }

        async Task<T> CallAsync(Guid ticket, bool isNew)
        {
            RequestContext.Set(TicketKey, ticket);
            RequestContext.Set(IsNewKey, isNew);
            return await change().ConfigureAwait(false);
        }
    }

    /// <summary>Returns true if the current call may make its change now. So may a call without a ticket.</summary>
    /// <param name="name">The name of the target.</param>
    /// <param name="revokes">False for a change that other changes may follow unseen.</param>
    public bool TryPass(string name, bool revokes = true)
    {
        (object? carried, bool isNew) = (RequestContext.Get(TicketKey), RequestContext.Get(IsNewKey) is true);
        // The calls that the change makes need tickets of their own.
        RequestContext.Remove(TicketKey);
        lock (_valid)
        {
            if (carried is Guid registered && isNew)
            {
                _valid.RemoveRange(0, _valid.Count / CountMax);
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
}
