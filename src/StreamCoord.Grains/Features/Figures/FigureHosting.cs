using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Figures;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Startup;

namespace StreamCoord.Grains.Figures;

/// <summary>Registers <see cref="IClusterFigures"/> and the sampler. Requires groups and transactions.</summary>
internal static class FigureHosting
{
    public static ISiloBuilder AddFigures(this ISiloBuilder silo, FigureOptions options)
    {
        silo.Services.AddSingleton(options);
        silo.Services.AddSingleton(SampleStore.Topic);
        silo.Services.AddSingleton<NodeRates>();
        silo.Services.AddTransient<LedLogs>();
        silo.Services.AddSingleton<ClusterSurvey>();
        silo.Services.AddSingleton<SeriesReader>();
        silo.Services.AddSingleton<ClusterFigures>();
        silo.Services.AddSingleton<IClusterFigures>(services => services.GetRequiredService<ClusterFigures>());
        silo.Services.AddSingleton<Gauges>();
        silo.Services.AddSingleton<IGaugeHistory>(services => services.GetRequiredService<Gauges>());
        silo.Services.AddSingleton<IProblemSource, ReaderProblems>();
        silo.Services.AddSingleton<IProblemSource, OptionProblems>();
        silo.Services.AddParticipant<FigureSampler>();
        silo.Services.AddParticipant<UncommittedGroups>();
        return silo;
    }
}

/// <summary>Whether samples are stored. Current figures are always available.</summary>
internal sealed record FigureOptions(bool KeepsHistory);
