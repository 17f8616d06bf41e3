using StreamCoord.Partitions;

namespace StreamCoord.Log.Reading;

/// <summary>
/// Lets the fetches that one thread resumes in turn read and validate the same new batches once. Nothing is kept afterwards, so an idle log
/// holds no buffer. Used by that thread only.
/// </summary>
internal sealed class SharedTails : IDisposable
{
    private const int TailsMax = 16;

    [ThreadStatic]
    private static SharedTails? _current;

    // A truncation replaces the OpenLog, so equal keys mean equal batches. Own keeps them from the pool.
    private readonly List<((OpenLog Log, Offset From, Offset Limit) Key, SharedRecords<Offset> Records, RecordData Own)> _tails = [];

    public static SharedTails Begin() => _current = new();

    /// <summary>See <see cref="LogReader.TryReadCached"/>.</summary>
    public static ReadOutcome? TryRead(OpenLog log, Offset from, Offset limit, int maxBytes)
    {
        if (_current?.TryShare((log, from, limit), maxBytes) is { } shared)
        {
            return shared;
        }
        ReadOutcome? read = LogReader.TryReadCached(log, from, limit, maxBytes);
        if (_current is not { _tails.Count: < TailsMax } tails || read is not { } whole || whole.Next != limit)
        {
            return read;
        }
        var records = new SharedRecords<Offset>(whole.Data, whole.Next);
        tails._tails.Add(((log, from, limit), records, records.TryShare()!.Value.Data));
        return tails.TryShare((log, from, limit), int.MaxValue);
    }

    public void Dispose()
    {
        _current = null;
        _tails.ForEach(static tail => tail.Own.Dispose());
    }

    private ReadOutcome? TryShare((OpenLog, Offset, Offset) key, int maxBytes)
    {
        for (int i = 0; i < _tails.Count; i++)
        {
            if (_tails[i].Key == key && _tails[i].Records.TryShare(maxBytes) is var (data, next))
            {
                return new ReadOutcome(data, Damage: null, IsStale: false) { Next = next };
            }
        }
        return null;
    }
}
