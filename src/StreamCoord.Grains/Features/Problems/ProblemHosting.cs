using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Startup;
using StreamCoord.Problems;

namespace StreamCoord.Grains.Problems;

/// <summary>Registers <see cref="IClusterProblems"/>. Requires figures.</summary>
internal static class ProblemHosting
{
    public static ISiloBuilder AddProblems(this ISiloBuilder silo)
    {
        silo.Services.AddParticipant<ClusterProblems>();
        silo.Services.AddSingleton<IClusterProblems>(services => services.GetRequiredService<ClusterProblems>());
        silo.Services.AddParticipant<MovedKeyProblems>();
        silo.Services.AddSingleton<IProblemSource>(services => services.GetRequiredService<MovedKeyProblems>());
        return silo;
    }
}
