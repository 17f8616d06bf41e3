using StreamCoord.ClientMetrics;

namespace StreamCoord.Silo.Options;

/// <summary>Reads <see cref="ClientMetricsOptions"/>, where the options are documented.</summary>
internal static class ClientMetricsSettings
{
    public static ClientMetricsOptions Read(SettingsReader settings)
    {
        var defaults = new ClientMetricsOptions();
        return new ClientMetricsOptions
        {
            PushBytesMax = settings.Number("ClientMetrics:PushBytesMax", defaults.PushBytesMax, 1_024, 16 * 1024 * 1024),
            ClientsMax = settings.Number("ClientMetrics:ClientsMax", defaults.ClientsMax, 1, 100_000),
            SubscriptionsMax = settings.Number("ClientMetrics:SubscriptionsMax", defaults.SubscriptionsMax, 0, 1_000),
        };
    }
}
