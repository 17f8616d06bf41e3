using Microsoft.Extensions.DependencyInjection;
using StreamCoord.ClientMetrics;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Startup;

namespace StreamCoord.Grains.ClientMetrics;

/// <summary>Receives the metrics that Kafka clients push.</summary>
internal sealed class ClientMetricsFeature : IFeature
{
    public object ReadOptions(IOptionReader reader) => reader.Bind(new ClientMetricsOptions());

    public void AddServices(IServiceCollection services, BrokerSetup setup)
    {
        services.AddSingleton(setup.OptionsOf<ClientMetricsOptions>());
        services.AddParticipant<SubscriptionStore>();
        services.AddSingleton<ISubscriptions>(provider => provider.GetRequiredService<SubscriptionStore>());
        services.AddParticipant<RecentClients>();
        services.AddSingleton<ClientSurvey>();
        services.AddSingleton<ClientMeters>();
        services.AddSingleton<MetricsForwarder>();
        services.AddSingleton<IProblemSource>(provider => provider.GetRequiredService<MetricsForwarder>());
        services.AddSingleton<IClientMetrics, MetricsReceiver>();
    }
}
