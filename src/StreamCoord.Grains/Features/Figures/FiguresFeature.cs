using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Figures;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Startup;
using StreamCoord.Security;

namespace StreamCoord.Grains.Figures;

/// <summary>Measures rates, sizes and lag, and stores their history. Requires groups and transactions.</summary>
internal sealed class FiguresFeature : IFeature
{
    public object ReadOptions(IOptionReader reader) => reader.Bind(new FigureOptions());

    public void AddServices(IServiceCollection services, BrokerSetup setup)
    {
        services.AddSingleton(setup.OptionsOf<FigureOptions>());
        services.AddSingleton(SampleStore.Topic);
        services.AddSingleton<NodeRates>();
        services.AddSingleton<RecentWriters>().AddSingleton<RecentReaders>();
        services.AddSingleton<UserTraffic>();
        services.AddSingleton<UsageMetrics>();
        services.AddTransient<LedLogs>();
        services.AddSingleton<ClusterSurvey>();
        services.AddSingleton<SeriesReader>();
        services.AddSingleton<ClusterFigures>();
        services.AddSingleton<IClusterFigures>(provider => provider.GetRequiredService<ClusterFigures>());
        services.AddSingleton<Gauges>();
        services.AddSingleton<IGaugeHistory>(provider => provider.GetRequiredService<Gauges>());
        services.AddSingleton<IProblemSource, ReaderProblems>();
        services.AddSingleton<IProblemSource, KeyedReaderProblems>();
        services.AddSingleton<IProblemSource, OptionProblems>();
        services.AddParticipant<FigureSampler>();
        services.AddParticipant<UncommittedGroups>();
    }
}
