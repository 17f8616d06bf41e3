using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Partitions;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.Tiering;
using StreamCoord.Grains.Topics;
using StreamCoord.Partitions;
using StreamCoord.Tables;

namespace StreamCoord.Grains.Tables;

/// <summary>Writes topics as Iceberg tables. Requires groups, schemas and tiering.</summary>
internal sealed class TablesFeature : IFeature
{
    public object ReadOptions(IOptionReader reader) => reader.Bind(new TableOptions());

    public void AddToEveryHost(IServiceCollection services)
    {
        services.AddSingleton<TableNodes>();
        services.AddSingleton<ITopicRule>(provider => new TableTopicRule(
            provider.GetRequiredService<TableNodes>(),
            new(provider.GetService<TableStores>),
            new(provider.GetService<ITiers>)
        ));
    }

    public void AddServices(IServiceCollection services, BrokerSetup setup)
    {
        services.AddSingleton(setup.OptionsOf<TableOptions>().Within(TableOptions.HeapBytes)).AddSingleton(setup.Get<LocalTables>());
        services.AddSingleton<TableTopics>().AddSingleton<TableStores>().AddSingleton<TableThreads>().AddSingleton<TableServices>();
        services.AddSingleton<ITables, TableCatalog>().AddSingleton<IRecordHolders, TableHolds>();
        services.AddSingleton<ITablePreviews, TablePreviews>();
        services.AddReportingParticipant<TableJob>();
        services.AddReportingParticipant<TableSweepJob>();
        services.AddReportingParticipant<TableMoveJob>();
        services.AddReportingParticipant<TableScrubJob>();
        services.AddSingleton<ITierTenant>(provider => provider.GetRequiredService<TableNodes>());
    }
}
