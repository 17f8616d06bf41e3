using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Grains.ZNodes;

/// <summary>
/// Looks up single records in the tree's log. Concurrent lookups are batched: records written together are adjacent, so a thousand lookups
/// take only a few reads.
/// </summary>
/// <remarks>Thread-safe. A read error fails only the lookups of the affected record.</remarks>
/// <param name="read">Reads whole batches from an offset, up to about the given size: <see cref="TreeLog.ReadAsync"/>.</param>
internal sealed class RecordLookup(Func<Offset, int, Task<RecordData>> read)
{
    // Most batches are far smaller, and a larger one is read whole anyway.
    private const int ReadBytes = 16 * 1024;

    private const int ReadersMax = 4;

    private readonly Lock _lock = new();

    // Lookups that no reader has taken yet. Guarded by _lock.
    private List<Request> _waiting = [];

    // Running ReadAsync loops: at most ReadersMax, and at least one while lookups are waiting. Guarded by _lock.
    private int _readers;

    /// <summary>Returns the value of the record at an offset, or null if compaction has removed it. Propagates read errors.</summary>
    public Task<byte[]?> FindValueAsync(Offset offset)
    {
        var request = new Request(offset);
        lock (_lock)
        {
            _waiting.Add(request);
            if (_readers == ReadersMax)
            {
                return request.Value;
            }
            _readers++;
        }
        _ = ReadAsync();
        return request.Value;
    }

    /// <summary>Completes the requests that the bytes cover, at least one. Returns the index of the next pending request.</summary>
    /// <param name="requests">The requests, sorted by offset.</param>
    /// <param name="next">The index of the first pending request.</param>
    /// <param name="bytes">The log data from that request's offset.</param>
    private static int Answer(List<Request> requests, int next, ReadOnlySpan<byte> bytes)
    {
        int first = next;
        var batches = new BatchSequence(bytes);
        while (next < requests.Count && batches.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> batch))
        {
            if (header.NextOffset <= requests[next].Offset)
            {
                continue;
            }
            using var records = new RecordReader(batch);
            while (next < requests.Count && records.MoveNext(out RecordView record))
            {
                next = PassOver(requests, next, record.Offset);
                for (; next < requests.Count && requests[next].Offset == record.Offset; next++)
                {
                    requests[next].Answer(record.Value.Span.ToArray());
                }
            }
            next = PassOver(requests, next, header.NextOffset);
        }
        return next > first ? next : PassOver(requests, next, requests[next].Offset + 1);
    }

    // Completes the requests below an offset with null: compaction has removed their records.
    private static int PassOver(List<Request> requests, int next, Offset below)
    {
        for (; next < requests.Count && requests[next].Offset < below; next++)
        {
            requests[next].Answer(null);
        }
        return next;
    }

    private async Task ReadAsync()
    {
        // Leave the calling grain's scheduler.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        while (TakeWaiting() is { } requests)
        {
            requests.Sort(static (one, other) => one.Offset.CompareTo(other.Offset));
            for (int next = 0; next < requests.Count; )
            {
                try
                {
                    using RecordData data = await read(requests[next].Offset, ReadBytes);
                    next = Answer(requests, next, data.Bytes.Span);
                }
#pragma warning disable CA1031 // Any exception is passed to the caller that requested this record.
                catch (Exception exception)
#pragma warning restore CA1031
                {
                    requests[next++].Fail(exception);
                }
            }
        }
    }

    private List<Request>? TakeWaiting()
    {
        lock (_lock)
        {
            if (_waiting.Count == 0)
            {
                _readers--;
                return null;
            }
            List<Request> taken = _waiting;
            _waiting = [];
            return taken;
        }
    }

    private sealed class Request(Offset offset)
    {
        private readonly TaskCompletionSource<byte[]?> _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Offset Offset => offset;

        public Task<byte[]?> Value => _completion.Task;

        public void Answer(byte[]? value) => _completion.SetResult(value);

        public void Fail(Exception exception) => _completion.SetException(exception);
    }
}
