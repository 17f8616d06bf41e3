using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Capabilities;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Startup;
using StreamCoord.Security;

namespace StreamCoord.Grains.Security;

/// <summary>Registers <see cref="IDelegationTokens"/>. Requires brokers and events.</summary>
internal static class DelegationHosting
{
    public static ISiloBuilder AddDelegationTokens(this ISiloBuilder silo, DelegationOptions options)
    {
        silo.Services.AddSingleton(options);
        silo.Services.AddParticipant<DelegationStore>();
        silo.Services.AddSingleton<ICapabilityUser>(services => services.GetRequiredService<DelegationStore>());
        silo.Services.AddSingleton<DelegationTokens>();
        silo.Services.AddSingleton<IDelegationTokens>(services => services.GetRequiredService<DelegationTokens>());
        silo.Services.AddParticipant<DelegationSweep>();
        silo.Services.AddSingleton<IProblemSource>(services => services.GetRequiredService<DelegationSweep>());
        return silo;
    }
}
