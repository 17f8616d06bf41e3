using System.Collections.Concurrent;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// A connection that carries <see cref="IReplicaService.Push"/> to one silo, in order and without Orleans' threads (ADR 0036). After any
/// failure it stays closed. Thread-safe.
/// </summary>
internal sealed class PushLink(FrameChannel channel, TimeProvider time)
{
    /// <summary>The same as for the call through Orleans.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    // Their callers resume on the thread that reads the response.
    private readonly ConcurrentDictionary<int, TaskCompletionSource<PushReply?[]>> _calls = new();
    private int _lastNumber;

    // Set before the calls are failed, and checked after one is added.
    private volatile bool _isClosed;

    /// <summary>Runs the follower's side until the connection ends. Calls begin in order, but a slow one delays no other.</summary>
    public static Task ServeAsync(FrameChannel channel, Func<ReplicaPush, Task<PushReply?>> follow)
    {
        return channel.ReceiveAsync<ReplicaPush[]>((number, pushes) => _ = RespondAsync(number, pushes));

        async Task RespondAsync(int number, ReplicaPush[] pushes)
        {
            try
            {
                channel.Send(number, await Task.WhenAll(pushes.Select(follow)).ConfigureAwait(false));
            }
#pragma warning disable CA1031 // The leader takes the end of the connection as the failure of its calls.
            catch (Exception)
#pragma warning restore CA1031
            {
                channel.Abort();
            }
        }
    }

    /// <summary>Receives responses until the connection ends, and then fails the remaining calls.</summary>
    public async Task RunAsync()
    {
        await channel
            .ReceiveAsync<PushReply?[]>((number, replies) => _calls.GetValueOrDefault(number)?.TrySetResult(replies))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _isClosed = true;
        foreach (TaskCompletionSource<PushReply?[]> call in _calls.Values)
        {
            call.TrySetException(Closed());
        }
    }

    /// <inheritdoc cref="IReplicaService.Push"/>
    public async Task<IReadOnlyList<PushReply?>> PushAsync(ReplicaPush[] pushes)
    {
        int number = Interlocked.Increment(ref _lastNumber);
        TaskCompletionSource<PushReply?[]> call = _calls[number] = new();
        try
        {
            channel.Send(number, pushes);
            return _isClosed ? throw Closed() : await call.Task.WaitAsync(Timeout, time).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // Otherwise frames would pile up for a silo that has stopped reading.
            Close();
            throw;
        }
        finally
        {
            _calls.TryRemove(number, out _);
        }
    }

    public void Close() => channel.Abort();

    private static IOException Closed() => new("The connection for pushes is closed.");
}
