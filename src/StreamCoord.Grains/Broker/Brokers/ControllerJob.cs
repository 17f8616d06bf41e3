using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Jobs;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Brokers;

/// <summary>
/// A job that only the controller works on. Its progress is in a znode, so every silo can report it, and the next controller continues it.
/// </summary>
internal abstract class ControllerJob<TProgress>(
    JobSchedule schedule,
    Controller controller,
    ProgressNode<TProgress> node,
    TimeProvider time,
    ILogger logger
) : BackgroundJob(schedule, time, logger)
    where TProgress : class
{
    // Written by the rounds; read from any thread.
    private volatile TProgress? _progress;

    /// <summary>The progress that this silo last read or saved; null if there is none.</summary>
    protected TProgress? Progress => _progress;

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        _progress = await node.ReadAsync();
        if (controller.Term is { } term)
        {
            await RunAsControllerAsync(progress => SaveAsync(progress, term), stopping);
        }
    }

    /// <summary>Runs one round on the controller.</summary>
    /// <param name="save">Stores the progress durably. It throws once another silo is the controller.</param>
    /// <param name="stopping">Cancelled at shutdown.</param>
    protected abstract Task RunAsControllerAsync(Func<TProgress, Task> save, CancellationToken stopping);

    private async Task SaveAsync(TProgress progress, ControllerTerm term)
    {
        await node.WriteAsync(progress, new CheckOperation(BrokerPaths.ControllerEpoch, term.EpochVersion));
        _progress = progress;
    }
}
