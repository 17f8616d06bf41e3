using System.Collections.Concurrent;
using System.Text.Json;
using StreamCoord.Events;
using StreamCoord.Grains.InternalLogs;

namespace StreamCoord.Grains.Events;

/// <summary>One partition of the events topic: this silo's unwritten events, and a cache of the latest written ones. Thread-safe.</summary>
internal sealed class EventStore(Journal journal, int listedMax, TimeProvider time) : IDisposable
{
    private const int QueuedBytesMax = 4 * 1024 * 1024;
    private static readonly TimeSpan CacheLifetime = TimeSpan.FromMinutes(1);

    // Events leave the queue only after they were appended.
    private readonly ConcurrentQueue<byte[]> _queued = new();

    // Allows one flush or read at a time, and guards _eviction.
    private readonly SemaphoreSlim _turn = new(1, 1);
    private ITimer? _eviction;

    // The size of _queued. Accessed with Interlocked.
    private int _queuedBytes;

    // Null unless the events were read recently.
    private volatile Cache? _cache;

    /// <summary>Queues an event, or returns false if the queue is full.</summary>
    public bool TryAdd(RecordedEvent recorded)
    {
        byte[] json = JsonSerializer.SerializeToUtf8Bytes(recorded, EventJson.Default.RecordedEvent);
        if (Interlocked.Add(ref _queuedBytes, json.Length) > QueuedBytesMax)
        {
            Interlocked.Add(ref _queuedBytes, -json.Length);
            return false;
        }

        _queued.Enqueue(json);
        return true;
    }

    public async Task FlushAsync(CancellationToken stop)
    {
        await _turn.WaitAsync(stop);
        try
        {
            if (_queued.ToArray() is { Length: > 0 } batch)
            {
                await journal.AppendAsync(time.GetUtcNow().ToUnixTimeMilliseconds(), batch);
                foreach (byte[] json in batch)
                {
                    _queued.TryDequeue(out _);
                    Interlocked.Add(ref _queuedBytes, -json.Length);
                }
            }
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Returns the latest events, written or queued, newest first.</summary>
    public async Task<IReadOnlyList<RecordedEvent>> ReadAsync(CancellationToken stop)
    {
        await _turn.WaitAsync(stop);
        try
        {
            Cache cache = _cache ?? new Cache([], new Offset(Math.Max(0, (await journal.DescribeAsync()).HighWatermark.Value - listedMax)));
            List<RecordedEvent> added = [];
            Offset next = await journal.ReadAsync(cache.Next, json => added.Add(Parse(json)));
            added.AddRange(_queued.Select(json => Parse(json)));
            added.Reverse();
            _cache = cache = new Cache(added.Count == 0 ? cache.Events : Merge(added, cache.Events), next);
            _eviction ??= time.CreateTimer(_ => _cache = null, null, CacheLifetime, Timeout.InfiniteTimeSpan);
            _eviction.Change(CacheLifetime, Timeout.InfiniteTimeSpan);
            return cache.Events;
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Visits all queued events and all that were written since a time, some possibly twice.</summary>
    public async Task ScanAsync(long sinceMs, Action<RecordedEvent> visit)
    {
        foreach (byte[] json in _queued)
        {
            visit(Parse(json));
        }

        if (await journal.FindAsync(sinceMs) is { } from)
        {
            await journal.ReadAsync(from, json => visit(Parse(json)));
        }
    }

    public void Dispose()
    {
        _eviction?.Dispose();
        _turn.Dispose();
    }

    private static RecordedEvent Parse(ReadOnlySpan<byte> json) => JsonSerializer.Deserialize(json, EventJson.Default.RecordedEvent)!;

    // Sorts only the known events that overlap the added ones in time.
    private RecordedEvent[] Merge(List<RecordedEvent> added, RecordedEvent[] known)
    {
        long oldestMs = added.Min(recorded => recorded.TimestampMs);
        int overlap = known.TakeWhile(recorded => recorded.TimestampMs >= oldestMs).Count();
        return
        [
            .. added
                .Select(recorded => recorded with { Zxids = null })
                .Concat(known.Take(overlap))
                .DistinctBy(recorded => recorded.Id)
                .OrderByDescending(recorded => recorded.TimestampMs)
                .Concat(known.Skip(overlap))
                .Take(listedMax),
        ];
    }

    private sealed record Cache(RecordedEvent[] Events, Offset Next);
}
