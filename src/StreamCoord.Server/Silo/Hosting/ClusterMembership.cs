using System.Globalization;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Statistics;
using StreamCoord.Brokers;
using StreamCoord.Clocks;
using StreamCoord.Grains.Cluster;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Hosting;

/// <summary>Configures silo discovery and failure detection.</summary>
internal static class ClusterMembership
{
    private const int VotesForDeath = 2;

    /// <summary>Calls and probes share the connections. With several, a large message rarely delays a probe.</summary>
    private const int ConnectionsPerSilo = 4;

    /// <summary>How long a starting silo may take to answer. A process that has ended refuses the connection at once.</summary>
    private static readonly TimeSpan StartingProbeTimeout = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan TableRefresh = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The heartbeat interval. A joining silo waits for silos seen within three intervals, so after a full outage the first silo starts
    /// within 30 seconds.
    /// </summary>
    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(10);

    /// <summary>Tunes failure detection, or lets a standalone silo keep its membership in memory.</summary>
    public static void AddMembership(this ISiloBuilder silo, ClusterSettings settings, Endpoints endpoints, TimeProvider system)
    {
        // Busy grains are placed by leadership and not by load, so frequent reports would only wake idle silos.
        silo.Configure<DeploymentLoadPublisherOptions>(load => load.DeploymentLoadPublisherRefreshTime = TimeSpan.FromMinutes(1));
        if (settings.IsStandalone)
        {
            silo.UseDevelopmentClustering(endpoints.Silo);
            // Orleans checks its health ten times a second in order to judge other silos. That is a third of an idle silo's CPU time.
            silo.Services.AddKeyedSingleton<TimeProvider>(TimeProviderNames.Membership, new SlowClock());
            // Orleans also samples its load, on a thread of its own, in order to choose among silos.
            silo.Services.AddSingleton<IEnvironmentStatisticsProvider, NoLoad>();
            return;
        }
        // Orleans counts the lateness of a timer as a stall of this silo, and ignores missed probes during stalls. With a timer that is
        // always late, it would never declare a frozen silo dead.
        silo.Services.AddKeyedSingleton<TimeProvider>(TimeProviderNames.Membership, (provider, _) =>
            new PunctualClock(provider.GetRequiredService<ServiceClock>().Steady, period => (system as AlignedTimers)?.Follow(period))
        );
        silo.Configure<ClusterMembershipOptions>(membership => Tune(membership, settings));
        silo.Configure<ConnectionOptions>(connections => connections.ConnectionsPerEndpoint = ConnectionsPerSilo);
        GuardTable(silo.Services);
    }

    // Wraps the table that the store has registered.
    private static void GuardTable(IServiceCollection services)
    {
        ServiceDescriptor stored = services.Last(service => service.ServiceType == typeof(IMembershipTable));
        services.AddSingleton<IMembershipTable>(provider =>
        {
            TimeSpan timeout = provider.GetRequiredService<IOptions<ClusterMembershipOptions>>().Value.MinProbeTimeout;
            return new GuardedMembershipTable(
                (IMembershipTable)(
                    stored.ImplementationInstance
                    ?? stored.ImplementationFactory?.Invoke(provider)
                    ?? ActivatorUtilities.CreateInstance(provider, stored.ImplementationType!)
                ),
                provider.GetRequiredService<ILocalSiloDetails>().SiloAddress,
                endpoint => SiloProbe.AnswersAsync(endpoint, timeout, TimeProvider.System),
                TimeProvider.System,
                provider.GetRequiredService<ILogger<GuardedMembershipTable>>(),
                provider.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping
            )
            {
                IsStartingSlowly = async entry =>
                    IsUnregistered(provider, entry)
                    && await SiloProbe.AnswersAsync(entry.SiloAddress.Endpoint, StartingProbeTimeout, TimeProvider.System),
            };
        });
    }

    // A silo registers as a broker when it is ready. One that is not ready itself sees no broker.
    private static bool IsUnregistered(IServiceProvider provider, MembershipEntry entry) =>
        int.TryParse(entry.SiloName, CultureInfo.InvariantCulture, out int node)
        && provider.GetRequiredService<IBrokers>().Find(new NodeId(node)) is null;

    // These timeouts interact: Orleans can extend a probe up to MaxProbeTimeout. While the connection still receives bytes, no vote counts
    // until that timeout has elapsed NumMissedProbesLimit times.
    private static void Tune(ClusterMembershipOptions membership, ClusterSettings settings)
    {
        TimeSpan probe = TimeSpan.FromMilliseconds(settings.ProbeTimeoutMs);
        membership.ProbeTimeout = probe;
        membership.MinProbeTimeout = probe * 0.75;
        // A quorum promises that a frozen silo is replaced within five seconds.
        membership.MaxProbeTimeout = probe * (settings.UsesQuorum ? 1.2 : 1.5);
        membership.NumMissedProbesLimit = settings.MissedProbesMax;
        membership.NumVotesForDeathDeclaration = VotesForDeath;
        // A silo renews its vote with each missed probe. An older vote is from a fault that has ended.
        membership.DeathVoteExpirationTimeout = 4 * settings.FailureDetectionTime;
        membership.TableRefreshTimeout = TableRefresh;
        membership.IAmAliveTablePublishTimeout = HeartbeatInterval;
        membership.EnableIndirectProbes = true;
        membership.EnableConnectionLivenessCheck = true;
    }

    private sealed class NoLoad : IEnvironmentStatisticsProvider
    {
        public EnvironmentStatistics GetEnvironmentStatistics() => default;
    }
}
