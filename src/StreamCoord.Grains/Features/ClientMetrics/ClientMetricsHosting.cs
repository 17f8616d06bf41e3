using Microsoft.Extensions.DependencyInjection;
using StreamCoord.ClientMetrics;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Startup;

namespace StreamCoord.Grains.ClientMetrics;

/// <summary>Registers <see cref="IClientMetrics"/> and <see cref="ISubscriptions"/>. Requires brokers and events.</summary>
internal static class ClientMetricsHosting
{
    public static ISiloBuilder AddClientMetrics(this ISiloBuilder silo, ClientMetricsOptions options)
    {
        silo.Services.AddSingleton(options);
        silo.Services.AddParticipant<SubscriptionStore>();
        silo.Services.AddSingleton<ISubscriptions>(services => services.GetRequiredService<SubscriptionStore>());
        silo.Services.AddParticipant<RecentClients>();
        silo.Services.AddSingleton<ClientSurvey>();
        silo.Services.AddSingleton<ClientMeters>();
        silo.Services.AddSingleton<MetricsForwarder>();
        silo.Services.AddSingleton<IProblemSource>(services => services.GetRequiredService<MetricsForwarder>());
        silo.Services.AddSingleton<IClientMetrics, MetricsReceiver>();
        return silo;
    }
}
