using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Brokers;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Startup;

namespace StreamCoord.Grains.Balancing;

/// <summary>Registers <see cref="IBalancer"/> and its job. Requires brokers, events and groups.</summary>
internal static class BalanceHosting
{
    public static ISiloBuilder AddBalancing(this ISiloBuilder silo, BalanceOptions options)
    {
        silo.Services.AddSingleton(options);
        silo.Services.AddSingleton<BalancePolicyStore>();
        silo.Services.AddSingleton<BalanceSurvey>();
        silo.Services.AddSingleton<MoveRunner>();
        silo.Services.AddSingleton<NodeRetirement>();
        silo.Services.AddSingleton<VoterSpread>();
        silo.Services.AddSingleton<IStopCheck, StopCheck>();
        silo.Services.AddSingleton<IBalancer, Balancer>();
        silo.Services.AddParticipant<BalanceJob>();
        silo.Services.AddSingleton<IProblemSource>(services => services.GetRequiredService<BalanceJob>());
        silo.Services.AddParticipant<GrowthProblems>();
        silo.Services.AddSingleton<IProblemSource>(services => services.GetRequiredService<GrowthProblems>());
        return silo;
    }
}
