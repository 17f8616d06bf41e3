using StreamCoord.Client;
using StreamCoord.Client.Calls;
using StreamCoord.Grains.Embedding;
using StreamCoord.Silo.Connections;

namespace StreamCoord.Server;

/// <summary>Adds StreamCoord to an Orleans app.</summary>
public static class StreamCoordSiloExtensions
{
    /// <summary>
    /// Runs StreamCoord in this silo, with its own Kafka, ZooKeeper and HTTP listeners. The silo's startup waits up to 10 seconds for them.
    /// If it fails, the app keeps running; <see cref="StreamCoordStatus"/> and the health check <c>streamcoord</c> give the reason.
    /// </summary>
    /// <param name="silo">The app's silo.</param>
    /// <param name="configure">Sets the options. Repeated calls configure the same instance.</param>
    public static ISiloBuilder AddStreamCoord(this ISiloBuilder silo, Action<StreamCoordSiloOptions>? configure = null)
    {
        IServiceCollection services = silo.Services;
        services.Configure<StreamCoordSiloOptions>(options => configure?.Invoke(options));
        if (services.Any(service => service.ServiceType == typeof(StreamCoordStatus)))
        {
            return silo;
        }
        var status = new StreamCoordStatus();
        services.AddSingleton(status);
        services.AddSingleton<ILocalServer>(status);
        services.AddHealthChecks().AddCheck("streamcoord", status);
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, EmbeddedServer>();
        silo.AddEmbeddedNode();
        silo.AnswerOtherClusters();
        AnonymousCallGuard.Register(services);
        if (!services.Any(service => service.ServiceType == typeof(StreamCoordClient)))
        {
            services.AddStreamCoordClient();
        }
        return silo;
    }
}
