using System.Diagnostics;
using StreamCoord.Benchmarks.Kafka;
using StreamCoord.Benchmarks.Measuring;

namespace StreamCoord.Benchmarks.Steady;

/// <summary>
/// Gives the bare program a load's bytes: one write for each time that a producer has lingered. It has no partitions, readers or TLS, so
/// its latency ends at the acknowledgment and excludes the lingering.
/// </summary>
internal sealed class BareClient(SteadyLoad load, string endpoint) : ISteadyClients
{
    private const int LingersPerSecond = 200;

    private readonly KafkaLink _link = new(endpoint);

    public (double P50Ms, double P99Ms) Run(int rate, int count)
    {
        int writeRate = Math.Min(rate, load.Producers * LingersPerSecond);
        var frame = new ProduceFrame(load.Name, new byte[SteadyLoad.RecordBytes * rate / writeRate]);
        var latencies = new Latencies();
        foreach (long due in SteadyLoad.Pace(writeRate, count * writeRate / rate))
        {
            _link.Produce(frame);
            latencies.Add(Stopwatch.GetElapsedTime(due));
        }
        return (latencies.PercentileMs(50), latencies.PercentileMs(99));
    }

    public void Dispose() => _link.Dispose();
}
