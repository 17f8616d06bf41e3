using System.Diagnostics.Metrics;

namespace StreamCoord.Log.Scheduling;

/// <summary>A counter for each <see cref="DiskClass"/>. Thread-safe.</summary>
internal sealed class ClassTotals
{
    private static readonly string[] Labels = ["live", "control", "bulk"];

    // Interlocked.
    private readonly long[] _totals = new long[Labels.Length];

    public long this[DiskClass kind] => Interlocked.Read(ref _totals[(int)kind]);

    public void Add(DiskClass kind, long amount) => Interlocked.Add(ref _totals[(int)kind], amount);

    public IEnumerable<Measurement<double>> Measure(double divisor = 1) =>
        Labels.Select(
            (label, kind) => new Measurement<double>(this[(DiskClass)kind] / divisor, new KeyValuePair<string, object?>("class", label))
        );
}
