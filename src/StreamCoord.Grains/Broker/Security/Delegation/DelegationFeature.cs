using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Startup;
using StreamCoord.Security;

namespace StreamCoord.Grains.Security;

/// <summary>Issues delegation tokens, and deletes those that have expired.</summary>
internal sealed class DelegationFeature : IFeature
{
    public object ReadOptions(IOptionReader reader) => reader.Bind(new DelegationOptions());

    public void AddServices(IServiceCollection services, BrokerSetup setup)
    {
        services.AddSingleton(setup.OptionsOf<DelegationOptions>());
        services.AddParticipant<DelegationStore>();
        services.AddSingleton<DelegationTokens>();
        services.AddSingleton<IDelegationTokens>(provider => provider.GetRequiredService<DelegationTokens>());
        services.AddReportingParticipant<DelegationSweep>();
    }
}
