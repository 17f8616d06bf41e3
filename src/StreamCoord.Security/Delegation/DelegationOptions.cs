using StreamCoord.Configuration;

namespace StreamCoord.Security;

/// <summary>The limits of delegation tokens. Use the same values on all silos. Immutable.</summary>
public sealed class DelegationOptions
{
    private const long TenYearsMs = 3_650 * TimeSpan.MillisecondsPerDay;

    /// <summary>The most tokens, at about 4 KB each on every silo; 0 turns them off.</summary>
    [Option("DelegationTokens:CountMax", min: 0, max: 100_000)]
    public int CountMax { get; init; } = 10_000;

    /// <summary>The most tokens that one user can create, which leaves room for others.</summary>
    [Option("DelegationTokens:CountMaxPerUser", min: 1, max: 100_000)]
    public int CountMaxPerUser { get; init; } = 1_000;

    /// <summary>How long a token is valid after its creation or renewal, as in Kafka.</summary>
    [Option("DelegationTokens:RenewPeriodMs", min: 1_000, max: TenYearsMs)]
    public long RenewPeriodMs { get; init; } = TimeSpan.MillisecondsPerDay;

    /// <summary>How long renewals can keep a token valid, as in Kafka.</summary>
    [Option("DelegationTokens:LifetimeMsMax", min: 1_000, max: TenYearsMs)]
    public long LifetimeMsMax { get; init; } = 7 * TimeSpan.MillisecondsPerDay;
}
