using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Partitions;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.Tiering;
using StreamCoord.Tables;

namespace StreamCoord.Grains.Tables;

/// <summary>Registers <see cref="ITables"/> and the jobs that write tables. Requires groups, schemas and tiering.</summary>
internal static class TableHosting
{
    public static ISiloBuilder AddTables(this ISiloBuilder silo, TableOptions options, LocalTables local)
    {
        silo.Services.AddSingleton(options).AddSingleton(local);
        silo.Services.AddSingleton<TableTopics>().AddSingleton<TableStores>().AddSingleton<TableThreads>().AddSingleton<TableServices>();
        silo.Services.AddSingleton<ITables, TableCatalog>().AddSingleton<IRecordHolders, TableHolds>();
        silo.Services.AddParticipant<TableJob>();
        silo.Services.AddSingleton<IProblemSource>(services => services.GetRequiredService<TableJob>());
        silo.Services.AddParticipant<TableSweepJob>();
        silo.Services.AddSingleton<IProblemSource>(services => services.GetRequiredService<TableSweepJob>());
        silo.Services.AddParticipant<TableMoveJob>();
        silo.Services.AddSingleton<IProblemSource>(services => services.GetRequiredService<TableMoveJob>());
        silo.Services.AddSingleton<ITierTenant>(services => services.GetRequiredService<TableNodes>());
        return silo;
    }
}
