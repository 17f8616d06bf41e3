namespace StreamCoord.Groups.Consumer;

/// <summary>
/// Knows the members that may have missed their assignment. A heartbeat that its sender has given up can still arrive, and get new
/// partitions without a new epoch. Nothing in the member's next heartbeats shows that, so they would never be read. Not thread-safe.
/// </summary>
internal sealed class AssignmentReminders
{
    // The members that have not reported their assignment since it changed.
    private readonly HashSet<string> _unconfirmed = [];

    // The members of a loaded group, until their first heartbeat. Most have nothing to report, so they are reminded only once.
    private readonly HashSet<string> _loaded = [];

    public void AddLoaded(string memberId) => _loaded.Add(memberId);

    /// <summary>Handles a heartbeat. Returns true if its response must have the assignment.</summary>
    /// <param name="memberId">The sender.</param>
    /// <param name="hasChanged">Whether it has changed the assignment of a member that had already joined.</param>
    /// <param name="isReported">Whether it reports exactly the assignment as owned.</param>
    public bool IsDue(string memberId, bool hasChanged, bool isReported)
    {
        _ = hasChanged ? _unconfirmed.Add(memberId) : isReported && _unconfirmed.Remove(memberId);
        return (_loaded.Remove(memberId) && !isReported) || _unconfirmed.Contains(memberId);
    }

    public void Remove(string memberId)
    {
        _unconfirmed.Remove(memberId);
        _loaded.Remove(memberId);
    }
}
