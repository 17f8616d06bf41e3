using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Topics;

namespace StreamCoord.Grains.Brokers;

/// <summary>
/// A work queue with bounded concurrency that deduplicates waiting items. Failed items are retried after a delay until the queue is
/// disposed. Thread-safe.
/// </summary>
internal sealed partial class WorkQueue<T>(Func<T, Task> handle, TimeProvider time, ILogger logger) : IDisposable
    where T : notnull
{
    private const int WorkersMax = 8;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);

    // Guards _workers (the number of running loops), _order (the waiting items) and _waiting (the same items as a set).
    private readonly Lock _lock = new();
    private readonly HashSet<T> _waiting = [];
    private readonly Queue<T> _order = [];
    private readonly CancellationTokenSource _closed = new();
    private int _workers;

    /// <summary>True if more items wait than the workers can take at once.</summary>
    public bool HasBacklog
    {
        get
        {
            lock (_lock)
            {
                return _order.Count > WorkersMax;
            }
        }
    }

    /// <summary>Queues an item unless it is already waiting.</summary>
    public void Add(T item)
    {
        lock (_lock)
        {
            if (_closed.IsCancellationRequested || !_waiting.Add(item))
            {
                return;
            }
            _order.Enqueue(item);
            if (_workers == WorkersMax)
            {
                return;
            }
            _workers++;
        }
        _ = Task.Run(RunAsync);
    }

    /// <summary>Drops the waiting items. Items in progress run to completion.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _closed.Cancel();
            _order.Clear();
        }
    }

    private async Task RunAsync()
    {
        while (TryTake() is (true, { } item))
        {
            try
            {
                await handle(item);
            }
            catch (TopicZNodeException damaged)
            {
                // Another attempt reads the same data. The watch adds the item again when the znode is repaired.
                LogDamaged(logger, item, damaged.Message);
            }
            catch (WrongVersionException)
            {
                // The silo reports this once, and stops.
            }
#pragma warning disable CA1031 // One failure must not stop the other items.
            catch (Exception failure)
#pragma warning restore CA1031
            {
                if (!_closed.IsCancellationRequested)
                {
                    LogFailed(logger, failure, item, RetryDelay.TotalSeconds);
                    _ = RetryAsync(item);
                }
            }
        }
    }

    private (bool IsTaken, T? Item) TryTake()
    {
        lock (_lock)
        {
            if (!_order.TryDequeue(out T? item))
            {
                _workers--;
                return (false, default);
            }
            _waiting.Remove(item);
            return (true, item);
        }
    }

    private async Task RetryAsync(T item)
    {
        await Task.Delay(RetryDelay, time, _closed.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Add(item);
    }

    [LoggerMessage(2502, LogLevel.Error, "{Item} cannot be served: {Problem}")]
    private static partial void LogDamaged(ILogger logger, T item, string problem);

    [LoggerMessage(2501, LogLevel.Warning, "{Item} could not be synchronized with the znode tree; retrying in {Seconds} s.")]
    private static partial void LogFailed(ILogger logger, Exception failure, T item, double seconds);
}
