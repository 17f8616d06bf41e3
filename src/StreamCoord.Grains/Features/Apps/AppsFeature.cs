using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using StreamCoord.Grains.Startup;
using StreamCoord.Records;

namespace StreamCoord.Grains.Apps;

/// <summary>The grains that apps call themselves, such as <see cref="ITopic"/> (ADR 0084). Requires the Kafka gateway's services.</summary>
internal sealed class AppsFeature : IFeature
{
    public void AddServices(IServiceCollection services, BrokerSetup setup)
    {
        services.TryAddSingleton<PartitionAppenders>();
        services.AddSingleton<Failover>().AddSingleton<AppQuotas>().AddSingleton<AppAppends>().AddSingleton<AppZNodes>();
        services.AddSingleton<WatcherStore>().AddSingleton<WatchServices>().AddReportingParticipant<WatcherJob>();
    }
}
