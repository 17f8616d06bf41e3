namespace StreamCoord.Grains.Balancing;

/// <summary>The moves of a plan that have not started. Only in memory. Pure; not thread-safe.</summary>
/// <param name="findings">The plan.</param>
/// <param name="roster">The nodes for which it was made.</param>
/// <param name="revision">The revision of the policy for which it was made.</param>
/// <param name="plannedMs">When it was made.</param>
internal sealed class MoveQueue(Findings findings, Roster roster, int revision, long plannedMs)
{
    /// <summary>Changes of leader copy nothing, but each pauses a partition briefly.</summary>
    private const int StartsPerRoundMax = 16;

    private readonly Queue<OwnedMove> _moves = new(findings.Moves);
    private readonly long _plannedBytes = findings.Moves.Sum(owned => owned.Move.BytesLeft);
    private long _startedBytes;

    public Findings Findings => findings;

    /// <summary>True if the cluster has changed, or if all moves have started and the plan is old.</summary>
    public bool IsStale(Roster now, BalancePolicy policy, long oldestMs) =>
        !roster.IsSameAs(now) || revision != policy.Revision || (_moves.Count == 0 && plannedMs <= oldestMs);

    /// <summary>Removes the next moves, of which at most the given number copy records.</summary>
    public List<OwnedMove> Take(int copiesMax)
    {
        List<OwnedMove> taken = [];
        int elections = 0;
        while (_moves.TryPeek(out OwnedMove? next) && (next.Added.Length > 0 ? copiesMax-- > 0 : elections++ < StartsPerRoundMax))
        {
            taken.Add(_moves.Dequeue());
            _startedBytes += next.Move.BytesLeft;
        }
        return taken;
    }

    /// <summary>Adds the totals of this queue and the running moves to a progress.</summary>
    public BalanceProgress Report(BalanceProgress progress, IReadOnlyList<OwnedMove> running, long nowMs)
    {
        long leftBytes = _plannedBytes - _startedBytes + running.Sum(owned => owned.Move.BytesLeft);
        double doneBytes = _plannedBytes - leftBytes;
        return progress with
        {
            Moves = running,
            MovesLeft = _moves.Count + running.Count,
            BytesLeft = leftBytes,
            SecondsLeft = leftBytes > 0 && doneBytes > 0 ? (long)Math.Ceiling((nowMs - plannedMs) / 1_000.0 * leftBytes / doneBytes) : null,
            Waiting = findings.Waiting,
            Unmet = findings.Unmet,
            Revision = revision,
        };
    }
}
