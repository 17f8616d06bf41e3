using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using StreamCoord.Client.Calls;

namespace StreamCoord.Client.Queues;

/// <summary>
/// Takes as many jobs as it has free slots, and runs a handler for each. It starts after all other hosted services and stops before them,
/// so the handlers and the connection can rely on those.
/// </summary>
internal sealed class HostedWorker<THandler>(string group, string topic, QueueWorkerOptions options, IServiceProvider services)
    : IHostedLifecycleService,
        IDisposable
    where THandler : class, IJobHandler
{
    // How long a shutdown that is out of time still waits, so that jobs can be given back.
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(2);

    private readonly ILogger _logger = services.GetRequiredService<ILoggerFactory>().CreateLogger("StreamCoord.Client.QueueWorker");
    private readonly TimeProvider _time = services.GetRequiredService<TimeProvider>();
    private readonly SemaphoreSlim _slots = new(options.Concurrency);

    // The stages of a shutdown: no job starts, the handlers are cancelled, and the take in flight is given up.
    private readonly CancellationTokenSource _draining = new();
    private readonly CancellationTokenSource _aborting = new();
    private readonly CancellationTokenSource _leaving = new();

    // The running handlers, plus one until draining begins. Changed atomically.
    private int _busy = 1;
    private Task _running = Task.CompletedTask;

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken)
    {
        JobQueue queue = services.GetRequiredService<StreamCoordClient>().Queue(topic);
        _running = Background.Run(() => RunAsync(queue));
        return Task.CompletedTask;
    }

    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        if (_draining.IsCancellationRequested)
        {
            return;
        }
        await _draining.CancelAsync().ConfigureAwait(false);
        Leave();
        await _running.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _aborting.CancelAsync().ConfigureAwait(false);
        await _running.WaitAsync(Grace, _time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Ends a worker whose host was not stopped. A handler may still use the tokens, so they are not disposed.</summary>
#pragma warning disable CA2213 // None of them has a timer or a handle.
    public void Dispose()
    {
        _draining.Cancel();
        _aborting.Cancel();
        _leaving.Cancel();
    }
#pragma warning restore CA2213

    private async Task RunAsync(JobQueue queue)
    {
        QueueWorker worker = queue.Join(group, new() { RenewFor = options.RenewFor });
        await using (worker.ConfigureAwait(false))
        {
            await WorkAsync(queue, worker).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            // Leaving releases the jobs, so it waits for the handlers.
            await Task.Delay(Timeout.InfiniteTimeSpan, _time, _leaving.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // Ends by cancellation.
    private async Task WorkAsync(JobQueue queue, QueueWorker worker)
    {
        var backoff = new Backoff(1_000, 30_000);
        for (QueueOptions? create = options.Create; ; )
        {
            await _slots.WaitAsync(_draining.Token).ConfigureAwait(false);
            try
            {
                await (create is null ? Task.CompletedTask : queue.CreateAsync(group, create, _draining.Token)).ConfigureAwait(false);
                create = null;
                // A cancelled take can still lock jobs, so it continues until the handlers finish. Its jobs are then returned.
                QueueJob job = await worker.NextAsync(_slots.CurrentCount + 1, _leaving.Token).ConfigureAwait(false);
                Interlocked.Increment(ref _busy);
                Background.Run(() => HandleAsync(job)).Ignore();
            }
#pragma warning disable CA1031 // A missing topic or permission can be added while the worker waits.
            catch (Exception failure) when (!_draining.IsCancellationRequested)
#pragma warning restore CA1031
            {
                _slots.Release();
                ClientLog.JobsNotTaken(_logger, group, failure.Message);
                await backoff.WaitAsync(_time, _draining.Token).ConfigureAwait(false);
            }
        }
    }

    private async Task HandleAsync(QueueJob job)
    {
        try
        {
            await (_draining.IsCancellationRequested ? job.ReturnAsync(_aborting.Token) : RunHandlerAsync(job)).ConfigureAwait(false);
        }
        catch (StreamCoordException failure)
        {
            ClientLog.JobNotAcknowledged(_logger, job.Record.Partition, job.Record.Offset, failure.Message);
        }
        finally
        {
            _slots.Release();
            Leave();
        }
    }

    private async Task<bool> RunHandlerAsync(QueueJob job)
    {
        using Activity? activity = ClientTracing.StartProcessing(job.Record)?.SetTag("messaging.consumer.group.name", group);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(job.LockLost, _aborting.Token);
        try
        {
            AsyncServiceScope scope = services.CreateAsyncScope();
            await using (scope.ConfigureAwait(false))
            {
                await scope.ServiceProvider.GetRequiredService<THandler>().HandleAsync(job, stop.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (_aborting.IsCancellationRequested)
        {
            // The shutdown is not the job's fault, so this delivery does not count.
            return await job.ReturnAsync(CancellationToken.None).ConfigureAwait(false);
        }
#pragma warning disable CA1031 // Any failure of a handler is a failed delivery.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            activity?.SetStatus(ActivityStatusCode.Error, failure.Message).AddException(failure);
            ClientLog.JobFailed(_logger, job.Record.Partition, job.Record.Offset, job.DeliveryCount, failure);
            return await job.RetryAsync(reason: $"{failure.GetType().Name}: {failure.Message}").ConfigureAwait(false);
        }
        return await job.CompleteAsync().ConfigureAwait(false);
    }

    private void Leave()
    {
        if (Interlocked.Decrement(ref _busy) == 0)
        {
            _leaving.CancelAsync().Ignore();
        }
    }
}
