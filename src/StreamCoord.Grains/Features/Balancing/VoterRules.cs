namespace StreamCoord.Grains.Balancing;

/// <summary>Decides who votes, so that the quorum keeps its number of voters (ADR 0080). Pure and immutable.</summary>
/// <param name="Seats">The quorum's members.</param>
/// <param name="VotersMin">The number to keep.</param>
internal sealed record VoterRules(IReadOnlyList<Seat> Seats, int VotersMin)
{
    public bool IsShort => Count < VotersMin;

    private int Count => Seats.Count(seat => seat.IsVoter);

    /// <summary>
    /// Whether a voter's place must be filled before it gives up its vote. An operator may have added voters beyond the minimum. A silo
    /// that leaves then passes its vote on too, unless their number is even, which means that its successor has already been added.
    /// </summary>
    public bool NeedsSuccessor(bool isLeaving) => Count <= VotersMin || (isLeaving && Count % 2 == 1);

    /// <summary>Returns the observer that is to vote next, or null. All silos choose alike, so two of them do not add two voters.</summary>
    public NodeId? FindSuccessor(NodeId? leaving = null) =>
        Seats
            .Where(seat => !seat.IsVoter && (seat.IsJoining || seat.IsInService))
            .OrderByDescending(seat => seat.IsJoining)
            .ThenBy(seat => seat.IsInMaintenance)
            .ThenBy(seat => Seats.Count(other => other.IsVoter && other.Node != leaving && other.Rack == seat.Rack))
            .ThenBy(seat => seat.Node.Value)
            .FirstOrDefault()
            ?.Node;
}

/// <summary>A member of the quorum. Immutable.</summary>
internal sealed record Seat(NodeId Node, bool IsVoter, string? Rack)
{
    public bool IsRunning { get; init; }

    public bool IsDrained { get; init; }

    /// <summary>It may stop soon, so it is the last choice. Even then, it is no worse than an empty place.</summary>
    public bool IsInMaintenance { get; init; }

    /// <summary>True if it runs, can write, and is not drained.</summary>
    public bool IsInService { get; init; }

    /// <summary>True if it responds, and votes as soon as it has the log.</summary>
    public bool IsJoining { get; init; }
}
