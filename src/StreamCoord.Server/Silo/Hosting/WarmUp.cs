using Orleans.Serialization;

namespace StreamCoord.Silo.Hosting;

/// <summary>
/// Loads and compiles the startup code of Orleans on a second core, while the first opens the data directory and the database. It builds
/// services that are never started, and discards them.
/// </summary>
internal static class WarmUp
{
    public static void Begin()
    {
        if (Environment.ProcessorCount > 1)
        {
            // A failure is ignored here, because the real startup runs into it too and reports it.
            _ = Task.Factory.StartNew(Run, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
    }

    private static void Run()
    {
        using ServiceProvider services = new ServiceCollection().AddOrleans(_ => { }).BuildServiceProvider();
        services.GetRequiredService<Serializer>();
    }
}
