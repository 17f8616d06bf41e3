using StreamCoord.Security;

namespace StreamCoord.Silo.Options;

/// <summary>Reads <see cref="DelegationOptions"/>, where the options are documented.</summary>
internal static class DelegationSettings
{
    private const long TenYearsMs = 3_650 * TimeSpan.MillisecondsPerDay;

    public static DelegationOptions Read(SettingsReader settings)
    {
        var defaults = new DelegationOptions();
        return new DelegationOptions
        {
            CountMax = settings.Number("DelegationTokens:CountMax", defaults.CountMax, 0, 100_000),
            CountMaxPerUser = settings.Number("DelegationTokens:CountMaxPerUser", defaults.CountMaxPerUser, 1, 100_000),
            RenewPeriodMs = settings.Number("DelegationTokens:RenewPeriodMs", defaults.RenewPeriodMs, 1_000, TenYearsMs),
            LifetimeMsMax = settings.Number("DelegationTokens:LifetimeMsMax", defaults.LifetimeMsMax, 1_000, TenYearsMs),
        };
    }
}
