using System.Diagnostics;

namespace StreamCoord.Benchmarks.Steady;

/// <summary>Keyed records of 1 KiB from idempotent producers, which linger for 5 ms. Every reader reads every partition.</summary>
/// <param name="Name">Its name on the command line, and that of its topic.</param>
/// <param name="Partitions">The partitions that get records.</param>
/// <param name="Producers">The number of producers.</param>
/// <param name="Readers">The number of readers.</param>
/// <param name="Rate">The records per second for one server. Three servers share the machine, and get a quarter.</param>
internal sealed record SteadyLoad(string Name, int Partitions, int Producers, int Readers, int Rate)
{
    public const int RecordBytes = 1024;

    public static SteadyLoad[] All { get; } =
    [
        new("keyed", 12, 4, 2, 2_000),
        new("keyed-tls", 12, 4, 2, 2_000) { UsesTls = true },
        new("wide", 300, 2, 2, 400),
        new("fan-out", 3, 1, 24, 400),
        new("bulk", 3, 1, 2, 30_000),
        new("bulk-tls", 3, 1, 2, 30_000) { UsesTls = true },
        new("beside-cold", 12, 4, 2, 2_000) { HasColdReader = true },
        new("java-keyed", 12, 4, 2, 2_000) { UsesJava = true },
        new("java-keyed-tls", 12, 4, 2, 2_000) { UsesJava = true, UsesTls = true },
        new("java-wide", 300, 2, 2, 400) { UsesJava = true },
        new("java-quiet-100", 3, 1, 2, 400) { UsesJava = true, QuietPartitions = 100 },
        new("java-quiet-1000", 3, 1, 2, 400) { UsesJava = true, QuietPartitions = 1_000 },
    ];

    public bool UsesTls { get; init; }

    /// <summary>The Java client has fetch sessions, and librdkafka has none.</summary>
    public bool UsesJava { get; init; }

    /// <summary>Further partitions, which are read but get no records.</summary>
    public int QuietPartitions { get; init; }

    /// <summary>Whether another client reads a backlog from the disk meanwhile, as fast as it can.</summary>
    public bool HasColdReader { get; init; }

    /// <summary>
    /// Yields the timestamp at which each record is due, once it is. Latency counts from there, so a stall is charged to every record that
    /// it delays.
    /// </summary>
    public static IEnumerable<long> Pace(int rate, int count)
    {
        long started = Stopwatch.GetTimestamp();
        for (long sent = 0; sent < count; sent++)
        {
            long due = started + (sent * 1_000 / rate * Stopwatch.Frequency / 1_000);
            if (-Stopwatch.GetElapsedTime(due).TotalMilliseconds is > 0 and var earlyMs)
            {
                Thread.Sleep((int)Math.Ceiling(earlyMs));
            }
            yield return due;
        }
    }
}

/// <summary>The connected clients of a <see cref="SteadyLoad"/> on one server.</summary>
internal interface ISteadyClients : IDisposable
{
    /// <summary>Sends records at a rate per second, and waits until every reader has them. Returns their latency.</summary>
    (double P50Ms, double P99Ms) Run(int rate, int count);
}
