using Microsoft.Extensions.Diagnostics.HealthChecks;
using StreamCoord.Client.Calls;
using StreamCoord.Grains.Cluster;

namespace StreamCoord.Server;

/// <summary>The state of StreamCoord inside an app's silo. Get it from the app's services. Thread-safe.</summary>
public sealed class StreamCoordStatus : IHealthCheck, ILocalServer
{
    private readonly TaskCompletionSource<StreamCoordAddresses> _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // The first failure. Set once, with Interlocked.
    private Exception? _failure;

    // Set before Ready completes.
    private Readiness? _readiness;

    internal StreamCoordStatus() { }

    /// <summary>
    /// Completes when the listeners accept requests. Throws <see cref="StreamCoordStartException"/> if StreamCoord cannot start, and is
    /// canceled if the silo stops first.
    /// </summary>
    public Task<StreamCoordAddresses> Ready => _ready.Task;

    /// <summary>Completes when StreamCoord has released its ports and its data directory, for any reason. Never throws.</summary>
    public Task Stopped => _stopped.Task;

    /// <summary>The error that stopped StreamCoord; null if there was none.</summary>
    public Exception? Failure => Volatile.Read(ref _failure);

    /// <inheritdoc/>
    Task<HealthCheckResult> IHealthCheck.CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken)
    {
        string? problem = Failure?.Message
            ?? (
                Stopped.IsCompleted ? "StreamCoord has stopped."
                : Ready.IsCompleted ? _readiness?.Problems.FirstOrDefault()
                : "StreamCoord is starting."
            );
        return Task.FromResult(
            problem is null ? HealthCheckResult.Healthy() : new HealthCheckResult(context.Registration.FailureStatus, problem)
        );
    }

    internal void SetReady(StreamCoordAddresses addresses, Readiness readiness)
    {
        _readiness = readiness;
        _ready.SetResult(addresses);
    }

    internal bool TrySetFailure(Exception failure) => Interlocked.CompareExchange(ref _failure, failure, null) is null;

    internal void SetStopped()
    {
        _stopped.SetResult();
        _ = Failure is { } failure
            ? _ready.TrySetException(new StreamCoordStartException(failure.Message, failure))
            : _ready.TrySetCanceled();
        Ready.Ignore();
    }
}
