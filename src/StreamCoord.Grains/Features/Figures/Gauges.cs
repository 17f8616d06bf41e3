using StreamCoord.Figures;
using StreamCoord.Grains.Jobs;

namespace StreamCoord.Grains.Figures;

/// <summary>Measures the gauges of every <see cref="IGaugeSource"/>, and reads their series. Thread-safe.</summary>
internal sealed class Gauges(IEnumerable<IGaugeSource> sources, SeriesReader series, TimeProvider time, Attempts attempts) : IGaugeHistory
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    /// <summary>Leaves out the gauges of a source that fails or is slow.</summary>
    public async Task<Gauge[]> MeasureAsync() => [.. (await Task.WhenAll(sources.Select(MeasureAsync))).SelectMany(gauges => gauges)];

    public async Task<IReadOnlyList<FigureSeries>> ReadAsync(IReadOnlyList<string> names, bool isWeek)
    {
        Gauge[] present = await MeasureAsync();
        List<FigureSeries> all = [];
        foreach (string name in names)
        {
            long? level = Array.Find(present, gauge => gauge.Name == name)?.Level;
            FigureSeries stored = await series.ReadAsync(Sample.OfGauge(name, level, default), isWeek);
            all.Add(stored with { Points = [.. stored.Points.Select(point => point with { Level = point.Level - 1 })] });
        }
        return all;
    }

    private async Task<IReadOnlyList<Gauge>> MeasureAsync(IGaugeSource source)
    {
        IReadOnlyList<Gauge> gauges = [];
        await attempts.TryAsync(async () => gauges = await source.MeasureAsync().WaitAsync(Patience, time));
        return gauges;
    }
}
