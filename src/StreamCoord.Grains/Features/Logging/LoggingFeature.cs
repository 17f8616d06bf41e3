using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Brokers;
using StreamCoord.Grains.Startup;

namespace StreamCoord.Grains.Logging;

/// <summary>Changes a running silo's log levels. Requires <see cref="LevelOverrides"/> from the host's logging.</summary>
internal sealed class LoggingFeature : IFeature
{
    public void AddServices(IServiceCollection services, BrokerSetup setup) => services.AddSingleton<ILogLevels, LogLevels>();
}
