using StreamCoord.Brokers;
using StreamCoord.Grains.Balancing;

namespace StreamCoord.Silo.Options;

/// <summary>Reads the <c>Balance</c> options.</summary>
internal static class BalanceSettings
{
    private const string Auto = "Auto";

    public static BalanceOptions Read(SettingsReader settings)
    {
        var defaults = new BalanceOptions();
        string mode = settings.Word("Balance:Mode", Auto, [Auto, .. Enum.GetNames<BalanceMode>()]);
        return new BalanceOptions
        {
            Mode = mode == Auto ? null : Enum.Parse<BalanceMode>(mode),
            BytesPerSecond = settings.Number("Balance:BytesPerSecond", defaults.BytesPerSecond, 0, long.MaxValue),
            HealAfterMs = settings.Number("Balance:HealAfterMs", defaults.HealAfterMs, 1_000, int.MaxValue),
            AwayPercentMax = settings.Number("Balance:AwayPercentMax", defaults.AwayPercentMax, 0, 100),
            DiskPercentMax = settings.Number("Balance:DiskPercentMax", defaults.DiskPercentMax, 10, 100),
            MovesMax = settings.Number("Balance:MovesMax", defaults.MovesMax, 1, 1_000),
            IntervalMs = settings.Number("Balance:IntervalMs", defaults.IntervalMs, 100, 600_000),
            TrafficWindowMs = settings.Number("Balance:TrafficWindowMs", defaults.TrafficWindowMs, 1_000, int.MaxValue),
        };
    }
}
