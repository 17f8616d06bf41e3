namespace StreamCoord.Groups.Consumer;

/// <summary>Tracks each member's session deadline and its deadline for revoking, rejoining or syncing. Not thread-safe.</summary>
internal sealed class MemberTimers
{
    private readonly Dictionary<string, (long SessionMs, long DutyMs)> _deadlines = [];

    /// <summary>A time no later than the earliest deadline, or <see cref="long.MaxValue"/>.</summary>
    public long NextMs { get; private set; } = long.MaxValue;

    /// <summary>Renews a member's session.</summary>
    public void Renew(string memberId, long deadlineMs)
    {
        _deadlines[memberId] = (deadlineMs, _deadlines.TryGetValue(memberId, out (long, long DutyMs) known) ? known.DutyMs : long.MaxValue);
        NextMs = Math.Min(NextMs, deadlineMs);
    }

    /// <summary>Sets the deadline for a member's pending action. <see cref="long.MaxValue"/> clears it.</summary>
    public void Await(string memberId, long deadlineMs)
    {
        _deadlines[memberId] = (_deadlines[memberId].SessionMs, deadlineMs);
        NextMs = Math.Min(NextMs, deadlineMs);
    }

    /// <summary>Calls <see cref="Await"/> unless a deadline is already set.</summary>
    public void AwaitUnlessAwaited(string memberId, long deadlineMs)
    {
        if (_deadlines[memberId].DutyMs == long.MaxValue)
        {
            Await(memberId, deadlineMs);
        }
    }

    public void Remove(string memberId) => _deadlines.Remove(memberId);

    /// <summary>Removes and returns the expired members, and recomputes the next deadline.</summary>
    public IReadOnlyList<(string MemberId, bool IsSilent)> TakeExpired(long nowMs)
    {
        (string, bool)[] expired =
        [
            .. _deadlines
                .Where(pair => Math.Min(pair.Value.SessionMs, pair.Value.DutyMs) <= nowMs)
                .Select(pair => (pair.Key, pair.Value.SessionMs <= nowMs)),
        ];
        foreach ((string memberId, _) in expired)
        {
            _deadlines.Remove(memberId);
        }
        NextMs = _deadlines.Values.Select(deadline => Math.Min(deadline.SessionMs, deadline.DutyMs)).DefaultIfEmpty(long.MaxValue).Min();
        return expired;
    }
}
