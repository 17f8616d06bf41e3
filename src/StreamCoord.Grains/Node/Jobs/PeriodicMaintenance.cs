using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Startup;

namespace StreamCoord.Grains.Jobs;

/// <summary>Runs a maintenance task at silo startup and then periodically. One per silo and task.</summary>
internal abstract partial class PeriodicMaintenance(int intervalMs, TimeProvider time, ILogger logger)
    : ILifecycleParticipant<ISiloLifecycle>,
        IDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private Task _running = Task.CompletedTask;

    /// <inheritdoc/>
    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(GetType().Name, StartupStage.Services, _ => StartAsync(), _ => StopAsync());

    /// <inheritdoc/>
    public void Dispose() => _stopping.Dispose();

    /// <summary>
    /// Runs one round. An exception ends only this round. Shutdown does not wait for it, because its remote calls may never complete.
    /// </summary>
    protected abstract Task RunRoundAsync(CancellationToken stopping);

    private Task StartAsync()
    {
        _running = Task.Run(RunAsync, CancellationToken.None);
        return Task.CompletedTask;
    }

    private async Task StopAsync()
    {
        await _stopping.CancelAsync();
        await _running;
    }

    private async Task RunAsync()
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(intervalMs), time);
        try
        {
            do
            {
                await TryRunRoundAsync();
            } while (await timer.WaitForNextTickAsync(_stopping.Token));
        }
        catch (OperationCanceledException)
        {
            // The silo is shutting down.
        }
    }

    private async Task TryRunRoundAsync()
    {
        try
        {
            Task round = RunRoundAsync(_stopping.Token);
            round.Ignore();
            await round.WaitAsync(_stopping.Token);
        }
#pragma warning disable CA1031 // No failure, including a cancelled call, may stop later rounds.
        catch (Exception exception) when (exception is not OperationCanceledException || !_stopping.IsCancellationRequested)
#pragma warning restore CA1031
        {
            LogRoundFailed(logger, GetType().Name, exception);
        }
    }

    [LoggerMessage(2604, LogLevel.Warning, "A round of {Maintenance} failed; the next one tries again.")]
    private static partial void LogRoundFailed(ILogger logger, string maintenance, Exception exception);
}
