namespace StreamCoord.Benchmarks.Measuring;

/// <summary>Records request latencies. Not thread-safe.</summary>
internal sealed class Latencies
{
    private readonly List<double> _milliseconds = [];

    public int Count => _milliseconds.Count;

    public double MeanMs => _milliseconds.Average();

    public void Add(TimeSpan latency) => _milliseconds.Add(latency.TotalMilliseconds);

    public void Add(Latencies other) => _milliseconds.AddRange(other._milliseconds);

    /// <summary>The maximum of each of several equal parts, in order. Call it before <see cref="PercentileMs"/>, which sorts.</summary>
    public double[] LongestMs(int parts) => [.. _milliseconds.Chunk(Count / parts).Select(part => part.Max())];

    public double PercentileMs(int percent)
    {
        _milliseconds.Sort();
        return _milliseconds[Math.Min((int)(Count * (percent / 100.0)), Count - 1)];
    }

    public void Report(string what) =>
        Console.WriteLine($"{what}: p50 {PercentileMs(50):N2} ms, p99 {PercentileMs(99):N2} ms, max {PercentileMs(100):N2} ms");
}
