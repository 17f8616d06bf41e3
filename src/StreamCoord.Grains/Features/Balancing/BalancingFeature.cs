using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.QuorumStore;
using StreamCoord.Grains.Startup;

namespace StreamCoord.Grains.Balancing;

/// <summary>Heals and balances the cluster, and drains silos. Requires groups.</summary>
internal sealed class BalancingFeature : IFeature
{
    public object ReadOptions(IOptionReader reader) => reader.Bind(new BalanceOptions());

    public void AddToEveryHost(IServiceCollection services)
    {
        services.AddParticipant<PreferredLeaderElection>();
        services.AddSingleton<IBrokerDrain, BrokerDrain>();
        services.AddSingleton<IReplicaIncrease, ReplicaIncrease>();
    }

    public void AddServices(IServiceCollection services, BrokerSetup setup)
    {
        services.AddSingleton(setup.OptionsOf<BalanceOptions>());
        services.AddSingleton<BalancePolicyStore>();
        services.AddSingleton<BalanceSurvey>().AddSingleton<UnrecordedTopics>();
        services.AddSingleton<MoveRunner>();
        services.AddSingleton<NodeRetirement>();
        services.AddSingleton<VoterSpread>();
        services.AddSingleton<IStopCheck, StopCheck>();
        services.AddSingleton<IBalancer, Balancer>();
        services.AddReportingParticipant<BalanceJob>();
        services.AddParticipant<LeaderReturn>();
        if (setup.Get<IClusterStore>() is QuorumClusterStore)
        {
            services.AddParticipant<VoterKeeper>();
            services.AddSingleton<IQuorum>(provider => provider.GetRequiredService<VoterKeeper>());
        }
    }
}
