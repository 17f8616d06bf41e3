namespace StreamCoord.Security;

/// <summary>The limits of delegation tokens. Use the same values on all silos. Immutable.</summary>
public sealed class DelegationOptions
{
    /// <summary><c>DelegationTokens:CountMax</c>: the most tokens, at about 4 KB each on every silo; 0 turns them off.</summary>
    public int CountMax { get; init; } = 10_000;

    /// <summary><c>DelegationTokens:CountMaxPerUser</c>: the most tokens that one user can create, which leaves room for others.</summary>
    public int CountMaxPerUser { get; init; } = 1_000;

    /// <summary><c>DelegationTokens:RenewPeriodMs</c>: how long a token is valid after its creation or renewal, as in Kafka.</summary>
    public long RenewPeriodMs { get; init; } = TimeSpan.MillisecondsPerDay;

    /// <summary><c>DelegationTokens:LifetimeMsMax</c>: how long renewals can keep a token valid, as in Kafka.</summary>
    public long LifetimeMsMax { get; init; } = 7 * TimeSpan.MillisecondsPerDay;
}
