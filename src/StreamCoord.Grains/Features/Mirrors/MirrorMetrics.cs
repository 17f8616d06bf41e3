using System.Diagnostics.Metrics;
using StreamCoord.Mirrors;

namespace StreamCoord.Grains.Mirrors;

/// <summary>The metrics of mirrors, by name. Each silo counts its bytes, and the controller reports the rest. Thread-safe.</summary>
internal sealed class MirrorMetrics : IDisposable
{
    private readonly Meter _meter = new("StreamCoord.Mirrors");
    private readonly Counter<long> _fetched;
    private volatile IReadOnlyList<MirrorStatus> _mirrors = [];

    public MirrorMetrics()
    {
        _fetched = _meter.CreateCounter<long>("streamcoord.mirror.fetched", "By", "Bytes fetched from the source.");
        _meter.CreateObservableGauge(
            "streamcoord.mirror.lag",
            () =>
                Measure(mirror =>
                    mirror.IsDisconnected ? null : LagOf(mirror, isPromoted: false) + (mirror.IsPromoted ? 0 : mirror.ZNodes?.Lag ?? 0)
                ),
            "{offset}",
            "Offsets that are not yet copied."
        );
        _meter.CreateObservableGauge(
            "streamcoord.mirror.left_behind",
            () => Measure(mirror => LagOf(mirror, isPromoted: true)),
            "{offset}",
            "Offsets that the source has beyond the promotion."
        );
        _meter.CreateObservableGauge(
            "streamcoord.mirror.problems",
            () => Measure(mirror => mirror.Problems.Length),
            "{problem}",
            "What keeps the mirror from copying."
        );
    }

    public void CountFetched(string mirror, int sizeBytes) => _fetched.Add(sizeBytes, new KeyValuePair<string, object?>("mirror", mirror));

    public void Publish(IReadOnlyList<MirrorStatus> mirrors) => _mirrors = mirrors;

    public void Dispose() => _meter.Dispose();

    // A lag of the known topics is still a lower bound, unless it is 0.
    private static long? LagOf(MirrorStatus mirror, bool isPromoted)
    {
        long?[] lags = [.. mirror.Topics.Where(topic => topic.Step >= MirrorStep.Sealing == isPromoted).Select(topic => topic.Lag)];
        return lags.Sum() == 0 && lags.Contains(null) ? null : lags.Sum();
    }

    // An unknown figure is left out.
    private IEnumerable<Measurement<long>> Measure(Func<MirrorStatus, long?> figure) =>
        from mirror in _mirrors
        let value = figure(mirror)
        where value is not null
        select new Measurement<long>(value.Value, new KeyValuePair<string, object?>("mirror", mirror.Name));
}
