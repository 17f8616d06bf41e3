using StreamCoord.Grains.Startup;

namespace StreamCoord.Grains.Shares;

/// <summary>Adds share groups to a silo.</summary>
internal static class ShareHosting
{
    /// <summary>Registers the services of share groups. Requires those of consumer groups.</summary>
    public static ISiloBuilder AddShares(this ISiloBuilder silo)
    {
        new SharesFeature().AddServices(silo.Services, new BrokerSetup());
        return silo;
    }
}
