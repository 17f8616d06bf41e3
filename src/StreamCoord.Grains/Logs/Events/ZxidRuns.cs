using StreamCoord.Events;

namespace StreamCoord.Grains.Events;

/// <summary>Encodes zxids, in any order, for <see cref="RecordedEvent.Zxids"/>. Not thread-safe.</summary>
internal sealed class ZxidRuns
{
    private readonly List<long> _pairs = [];
    private long _end;

    public IReadOnlyList<long> Pairs => _pairs;

    public int Count { get; private set; }

    public static IEnumerable<Zxid> Intersect(IReadOnlyList<long> pairs, Zxid[] sorted)
    {
        long end = 0;
        for (int i = 0; i < pairs.Count; i += 2)
        {
            int found = Array.BinarySearch(sorted, new Zxid(end + pairs[i]));
            end += pairs[i] + pairs[i + 1];
            for (int at = found < 0 ? ~found : found; at < sorted.Length && sorted[at].Value < end; at++)
            {
                yield return sorted[at];
            }
        }
    }

    public void Add(Zxid zxid)
    {
        if (Count++ > 0 && zxid.Value == _end)
        {
            _pairs[^1]++;
        }
        else
        {
            _pairs.Add(zxid.Value - _end);
            _pairs.Add(1);
        }

        _end = zxid.Value + 1;
    }
}
