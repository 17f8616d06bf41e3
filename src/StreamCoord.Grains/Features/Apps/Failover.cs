using Microsoft.Extensions.Hosting;

namespace StreamCoord.Grains.Apps;

/// <summary>
/// An app's call waits for a new leader in the silo, so that a plain Orleans client needs no retries for it. One per silo; thread-safe.
/// </summary>
internal sealed class Failover(TimeProvider time, IHostApplicationLifetime host)
{
    /// <summary>Longer than a failover takes, and shorter than the 30 seconds for which Orleans waits.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    /// <summary>A silo that stops waits for its calls. This is enough for it to hand its partitions over.</summary>
    private static readonly TimeSpan StoppingPatience = TimeSpan.FromSeconds(1);

    /// <summary>Repeats a call that may act twice, after the given responses and after an outage.</summary>
    public Task<T> RepeatAsync<T>(Func<Task<T>> call, Func<T, bool> isRefusedForNow, CancellationToken cancelled) =>
        RunAsync(call, isRefusedForNow, isIdempotent: true, cancelled);

    /// <summary>Repeats a change only after a response which says that it was not made.</summary>
    public Task<T> ChangeAsync<T>(Func<Task<T>> call, Func<T, bool> isNotExecuted, CancellationToken cancelled) =>
        RunAsync(call, isNotExecuted, isIdempotent: false, cancelled);

    private Task<T> RunAsync<T>(Func<Task<T>> call, Func<T, bool> isRefusedForNow, bool isIdempotent, CancellationToken cancelled)
    {
        long begun = time.GetTimestamp();
        return new Retry(time, Patience, PauseMs: 10, PauseMsMax: 250).IdempotentAsync(
            call,
            reply => isRefusedForNow(reply) && MayWait(),
            failure => isIdempotent && failure.IsUnavailable() && MayWait(),
            cancelled
        );

        bool MayWait() => time.GetElapsedTime(begun) < (host.ApplicationStopping.IsCancellationRequested ? StoppingPatience : Patience);
    }
}
