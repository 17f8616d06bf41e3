namespace StreamCoord.Log.Tiering;

/// <summary>A part of an object.</summary>
internal readonly record struct ObjectRange(string Key, int Position, int SizeBytes);

/// <summary>
/// Shares downloads among readers, and keeps their results within a memory limit that includes those in flight. A download is not cancelled
/// with its reader. Thread-safe. Results that are <see cref="IDisposable"/> are disposed when they are evicted.
/// </summary>
internal sealed class DownloadCache(long bytesMax, TimeProvider time)
{
    // A small part still costs its bookkeeping, and a request while it is in flight.
    private const int ChargeBytesMin = 32 * 1024;

    // A failure is kept, so that the retries of many fetches become one request.
    private static readonly TimeSpan FailureLifetime = TimeSpan.FromSeconds(1);

    // After this long, the reader that something was downloaded for is taken to be gone.
    private static readonly TimeSpan Abandoned = TimeSpan.FromSeconds(10);

    // Guards the fields below and the items.
    private readonly Lock _lock = new();
    private readonly Dictionary<ObjectRange, Item> _items = [];
    private long _sizeBytes;

    // Completes when a reader releases its part. Null if no reader is waiting for space.
    private TaskCompletionSource? _released;

    public long SizeBytes => Volatile.Read(ref _sizeBytes);

    /// <summary>Returns a part. It evicts what was used longest ago, and waits if all memory is taken by downloads in flight.</summary>
    public Task<T> GetAsync<T>(ObjectRange range, Func<Task<T>> download)
        where T : class => UseAsync(range, download, static part => part);

    /// <summary>
    /// Runs a function on a part, which is not evicted until then. Otherwise the readers that wait for room would evict each download as
    /// it completes, and none would get its records.
    /// </summary>
    public async Task<TResult> UseAsync<T, TResult>(ObjectRange range, Func<Task<T>> download, Func<T, TResult> use)
        where T : class
    {
        Item item = await HoldAsync(range, download).ConfigureAwait(false);
        try
        {
            return use((T)await item.Value.ConfigureAwait(false));
        }
        finally
        {
            lock (_lock)
            {
                item.Readers--;
                _released?.SetResult();
                _released = null;
            }
        }
    }

    /// <summary>
    /// Starts a download, unless it would evict something that is still to be read. Returns whether the part is or will be here.
    /// </summary>
    public bool TryPrefetch<T>(ObjectRange range, long limitBytes, Func<Task<T>> download)
        where T : class
    {
        lock (_lock)
        {
            return (Find(range) ?? (TryMakeRoom(range, limitBytes, IsSpent) ? Start(range, download) : null)) is { HasFailed: false };
        }
    }

    public bool Has(ObjectRange range)
    {
        lock (_lock)
        {
            return _items.GetValueOrDefault(range) is { Value.HasFailed: false };
        }
    }

    /// <summary>Notes that a part was read to its end, so that it is evicted first.</summary>
    public void Finish(ObjectRange range)
    {
        lock (_lock)
        {
            _items.GetValueOrDefault(range)?.IsFinished = true;
        }
    }

    public void EvictUnused(TimeSpan idle)
    {
        lock (_lock)
        {
            _items
                .Where(pair => pair.Value.IsIdle && time.GetElapsedTime(pair.Value.UsedAt) > idle)
                .ToList()
                .ForEach(pair => Evict(pair.Key));
        }
    }

    private static long ChargeOf(ObjectRange range) => Math.Max(range.SizeBytes, ChargeBytesMin);

    private bool IsSpent(Item item) => item.IsFinished || time.GetElapsedTime(item.UsedAt) > Abandoned;

    private async ValueTask<Item> HoldAsync<T>(ObjectRange range, Func<Task<T>> download)
        where T : class
    {
        while (true)
        {
            Task room;
            lock (_lock)
            {
                if (
                    (Find(range) ?? (TryMakeRoom(range, bytesMax, _ => true) || _items.Count == 0 ? Start(range, download) : null))
                    is not null
                )
                {
                    _items[range].Readers++;
                    return _items[range];
                }
                _released ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
                room = Task.WhenAny([_released.Task, .. _items.Values.Where(item => item.Readers == 0).Select(item => item.Value)]);
            }
            await room.ConfigureAwait(false);
        }
    }

    private Task<object>? Find(ObjectRange range)
    {
        Item? item = _items.GetValueOrDefault(range);
        if (item is { Value.HasFailed: false })
        {
            item.UsedAt = time.GetTimestamp();
        }
        else if (item is not null && time.GetElapsedTime(item.UsedAt) >= FailureLifetime)
        {
            Evict(range);
            return null;
        }
        return item?.Value;
    }

    private bool TryMakeRoom(ObjectRange range, long limitBytes, Func<Item, bool> mayEvict)
    {
        using IEnumerator<ObjectRange> victims = _items
            .Where(pair => pair.Value.IsIdle && mayEvict(pair.Value))
            .OrderBy(pair => (!IsSpent(pair.Value), pair.Value.UsedAt))
            .Select(pair => pair.Key)
            .GetEnumerator();
        while (_sizeBytes + ChargeOf(range) > limitBytes)
        {
            if (!victims.MoveNext())
            {
                return false;
            }
            Evict(victims.Current);
        }
        return true;
    }

    private Task<object> Start<T>(ObjectRange range, Func<Task<T>> download)
        where T : class
    {
        Item item = _items[range] = new Item { UsedAt = time.GetTimestamp() };
        _sizeBytes += ChargeOf(range);
        return item.Value = Task.Run<object>(async () =>
        {
            T? result = null;
            try
            {
                return result = await download();
            }
            finally
            {
                lock (_lock)
                {
                    (item.Owned, item.UsedAt) = (result as IDisposable, time.GetTimestamp());
                }
            }
        });
    }

    private void Evict(ObjectRange range)
    {
        _items.Remove(range, out Item? item);
        _sizeBytes -= ChargeOf(range);
        item!.Owned?.Dispose();
    }

    private sealed class Item
    {
        public Task<object> Value { get; set; } = null!;

        public IDisposable? Owned { get; set; }

        public long UsedAt { get; set; }

        public bool IsFinished { get; set; }

        public int Readers { get; set; }

        public bool IsIdle => Readers == 0 && Value.IsCompleted;
    }
}
