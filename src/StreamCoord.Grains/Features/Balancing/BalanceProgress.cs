namespace StreamCoord.Grains.Balancing;

/// <summary>What the controller's balancer is doing. Stored as JSON. Immutable.</summary>
internal sealed record BalanceProgress
{
    public const string Path = "/streamcoord/balance";

    /// <summary>The running moves. Each is stored before it starts, so the next controller knows all of them.</summary>
    public IReadOnlyList<OwnedMove> Moves { get; init; } = [];

    /// <summary>The running swap of voters. If the next controller did not finish it, there would be one voter too many.</summary>
    public VoterSwap? Swap { get; init; }

    /// <summary>The running and the planned moves.</summary>
    public int MovesLeft { get; init; }

    public long BytesLeft { get; init; }

    public long? SecondsLeft { get; init; }

    public string? Waiting { get; init; }

    public string[] Unmet { get; init; } = [];

    /// <summary>The brokers that the last finished balancing included. Any other has joined since.</summary>
    public IReadOnlyList<int> Balanced { get; init; } = [];

    /// <summary>The <see cref="BalancePolicy.Revision"/> that the controller has acted on; -1 before its first round.</summary>
    public int Revision { get; init; } = -1;
}
