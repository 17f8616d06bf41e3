using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Partitions.Checks;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.Topics;
using StreamCoord.Security;

namespace StreamCoord.Grains.Teams;

/// <summary>Changes and measures teams, and enforces their limits of retention and stored bytes (ADR 0091). Requires figures.</summary>
internal sealed class TeamsFeature : IFeature
{
    public void AddToEveryHost(IServiceCollection services) => services.AddSingleton<ITopicRule, TeamTopicRule>();

    public void AddServices(IServiceCollection services, BrokerSetup setup)
    {
        services.AddSingleton<ITeams, TeamStore>();
        services.AddReportingParticipant<TeamSpace>();
        services.AddSingleton<ITeamSpace>(provider => provider.GetRequiredService<TeamSpace>());
        services.AddReportingParticipant<TeamRetention>();
    }
}
