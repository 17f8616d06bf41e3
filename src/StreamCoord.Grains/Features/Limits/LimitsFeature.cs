using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Configuration;
using StreamCoord.Grains.Startup;
using StreamCoord.Log.Storage;
using StreamCoord.Memory;

namespace StreamCoord.Grains.Limits;

/// <summary>Keeps a client that leaks from exhausting the silo.</summary>
internal sealed class LimitsFeature : IFeature
{
    public object ReadOptions(IOptionReader reader) => reader.Bind(new LimitOptions());

    public void AddServices(IServiceCollection services, BrokerSetup setup)
    {
        long heapBytes = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 100 * setup.OptionsOf<LimitOptions>().Percent;
        DescriptorShares shares = DescriptorShares.Process;
        services.AddSingleton(provider => new ClientLimits(
            heapBytes,
            new SocketShare(shares.ForClients, () => shares.ConnectionsMax, shares.AddConnections),
            provider.GetRequiredService<TimeProvider>()
        ));
        services.AddReportingParticipant<LimitWatch>();
    }
}

internal sealed class LimitOptions
{
    /// <summary>Scales the limits on what clients can make a silo hold, which are derived from its memory.</summary>
    [Option("Memory:ClientLimitsPercent", min: 1, max: 10_000)]
    public int Percent { get; init; } = 100;
}
