using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Capabilities;
using StreamCoord.Grains.Startup;
using StreamCoord.Security;

namespace StreamCoord.Grains.Security;

/// <summary>Issues delegation tokens, and deletes those that have expired.</summary>
internal sealed class DelegationFeature : IFeature
{
    /// <summary>An older silo refuses a login with a token, and clients do not retry that.</summary>
    public static Capability Tokens { get; } = new("delegation-tokens", "Revoke all delegation tokens.");

    public IEnumerable<Capability> Capabilities => [Tokens];

    public object ReadOptions(IOptionReader reader) => reader.Bind(new DelegationOptions());

    public void AddServices(IServiceCollection services, BrokerSetup setup)
    {
        services.AddSingleton(setup.OptionsOf<DelegationOptions>());
        services.AddParticipant<DelegationStore>();
        services.AddSingleton<ICapabilityUser>(provider => provider.GetRequiredService<DelegationStore>());
        services.AddSingleton<DelegationTokens>();
        services.AddSingleton<IDelegationTokens>(provider => provider.GetRequiredService<DelegationTokens>());
        services.AddReportingParticipant<DelegationSweep>();
    }
}
