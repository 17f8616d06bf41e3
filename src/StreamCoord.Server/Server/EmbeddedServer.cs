using Microsoft.Extensions.Options;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Embedding;
using StreamCoord.Grains.Logging;
using StreamCoord.Silo;
using StreamCoord.Silo.Hosting;
using StreamCoord.Silo.Options;

namespace StreamCoord.Server;

/// <summary>
/// Runs a <see cref="SiloHost"/> on an app's silo, from when the silo is active until it begins to stop. A failure stops only that host.
/// </summary>
internal sealed partial class EmbeddedServer(
    IServiceProvider app,
    IOptions<StreamCoordSiloOptions> own,
    StreamCoordStatus status,
    ILoggerFactory logging,
    ILogger<EmbeddedServer> logger
) : ILifecycleParticipant<ISiloLifecycle>
{
    private readonly TaskCompletionSource _stopRequested = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <inheritdoc/>
    public void Participate(ISiloLifecycle lifecycle) =>
        // The stage of startup tasks, so that they can await StreamCoordStatus.Ready.
        lifecycle.Subscribe(
            nameof(EmbeddedServer),
            ServiceLifecycleStage.Active,
            async limit =>
            {
                Task.Run(SuperviseAsync, CancellationToken.None).Ignore();
                await ((Task)status.Ready).WaitAsync(own.Value.StartupWait, limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            },
            async limit =>
            {
                _stopRequested.TrySetResult();
                await status.Stopped.WaitAsync(limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        );

    private async Task SuperviseAsync()
    {
        using var stopping = new CancellationTokenSource();
        Task running = RunAsync(stopping.Token);
        await Task.WhenAny(running, _stopRequested.Task);
        await Task.WhenAll(stopping.CancelAsync(), running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (running.IsFaulted || !_stopRequested.Task.IsCompleted)
        {
            Fail(running.Exception?.InnerException ?? new InvalidOperationException("A service ended unexpectedly."));
        }
        status.SetStopped();
    }

    private async Task RunAsync(CancellationToken stopping)
    {
        EmbeddedNode node = app.GetRequiredService<EmbeddedNode>();
        SiloOptionsSet options = EmbeddedSettings.Read(app.GetRequiredService<IConfiguration>(), own.Value);
        await using SiloResources resources = await SiloResources.OpenAsync(options, logging, stopping);
        resources.OnFailure(Fail);
        try
        {
            var claim = new NodeClaim(resources.Identity.ClusterId, options.Node.NodeId, !options.Cluster.IsStandalone);
            if (await app.GetRequiredService<NodeMembership>().ClaimAsync(claim, stopping) is { } rival)
            {
                throw new StartRefusedException(
                    $"The silo at {rival.Endpoint} already runs StreamCoord in another cluster. To run it on several silos, "
                        + "give all the same StreamCoord:Cluster:Nodes or StreamCoord:Cluster:ConnectionString, "
                        + "and each its own StreamCoord:NodeId."
                );
            }
            await ServeAsync(resources, stopping);
        }
        finally
        {
            node.Claim = null;
        }
    }

    private async Task ServeAsync(SiloResources resources, CancellationToken stopping)
    {
        var guard = new CallbackGuard(Fail);
        var setup = new SiloSetup(new GuardedTimers(guard), builder =>
        {
            // The framework's startup and request lines would look like the app's own.
            builder
                .Logging.AddProvider(new AppLog(logging))
                .SetMinimumLevel(LogLevel.Warning)
                .AddFilter(nameof(StreamCoord), LogLevel.Trace)
                .AddFilter("Microsoft.Extensions.Hosting", LogLevel.None);
            FaultLogging.Register(builder.Services, new LevelOverrides());
            builder.Services.AddSingleton<IHostLifetime, InProcessLifetime>();
            builder.Services.AddSingleton(guard);
            if (CollectorSettings.TryRead(app.GetRequiredService<IConfiguration>(), CollectorSettings.Metrics) is { } collector)
            {
                builder.Services.ForwardClientMetrics(collector);
            }
            own.Value.ConfigureServices?.Invoke(builder.Services);
        }) { App = app };
        await using SiloHost host = await SiloHost.StartAsync(resources, setup, stopping);
        foreach (BackgroundService service in host.Services.GetServices<IHostedService>().OfType<BackgroundService>())
        {
            _ = service.ExecuteTask?.ContinueWith(
                ended => Fail(ended.Exception!.InnerException!),
                CancellationToken.None,
                TaskContinuationOptions.OnlyOnFaulted | TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default
            );
        }
        await using CancellationTokenRegistration stop = stopping.Register(host.RequestStop);
        Task stopped = host.WaitForShutdownAsync();
        try
        {
            if (await host.TryServeAsync())
            {
                status.SetReady(
                    new StreamCoordAddresses(host.Endpoints.KafkaAddress, host.Endpoints.ZooKeeperAddress, host.HttpAddress),
                    host.Services.GetRequiredService<Readiness>()
                );
                await stopped;
            }
        }
        finally
        {
            host.RequestStop();
            await stopped;
        }
    }

    private void Fail(Exception failure)
    {
        if (status.TrySetFailure(failure))
        {
            LogFailed(logger, failure is StartRefusedException or Grains.Storage.DatabaseException ? null : failure, failure.Message);
        }
        _stopRequested.TrySetResult();
    }

    [LoggerMessage(1050, LogLevel.Critical, "StreamCoord is unavailable on this silo until the app restarts: {Reason}")]
    private static partial void LogFailed(ILogger logger, Exception? unexpected, string reason);
}
