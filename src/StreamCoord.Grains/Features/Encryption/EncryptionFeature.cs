using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Startup;

namespace StreamCoord.Grains.Encryption;

/// <summary>Provides the keys with which the tier, tables and backups are encrypted.</summary>
internal sealed class EncryptionFeature : IFeature
{
    public void AddServices(IServiceCollection services, BrokerSetup setup)
    {
        if (setup.Find<EncryptionSetup>() is { } keys)
        {
            services.AddSingleton(keys).AddSingleton<KeyLedger>();
            services.AddSingleton(provider => new Lazy<KeyLedger>(provider.GetRequiredService<KeyLedger>));
            services.AddReportingParticipant<ClusterKeys>();
            services.AddSingleton<IKeySource>(provider => provider.GetRequiredService<ClusterKeys>());
        }
    }
}
