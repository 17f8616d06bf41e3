using System.Diagnostics;
using System.Globalization;
using StreamCoord.Benchmarks.Cluster;

namespace StreamCoord.Benchmarks.Steady;

/// <summary>Makes a load with the Java client in <c>KAFKA_HOME</c>. Owns the process that runs <c>Steady.java</c>.</summary>
internal sealed class JavaClients(SteadyLoad load, string endpoint, string caPath) : ISteadyClients
{
    // Without the optimizing compiler, which would take the servers' cores for minutes.
    private readonly Process _process = Process.Start(
        new ProcessStartInfo(
            "java",
            [
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Xmx512m",
                "-cp",
                $"{KafkaBrokers.Home}/libs/*",
                Path.Combine(AppContext.BaseDirectory, "Steady/Steady.java"),
                endpoint,
                load.UsesTls ? "SSL" : "PLAINTEXT",
                caPath,
                load.Name,
                $"{load.Partitions}",
                $"{load.Producers}",
                $"{load.Readers}",
            ]
        )
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        }
    )!;

    public (double P50Ms, double P99Ms) Run(int rate, int count)
    {
        _process.StandardInput.WriteLine($"{rate} {count}");
        while (_process.StandardOutput.ReadLine() is { } line)
        {
            if (line.Split(' ') is ["latency", var p50, var p99])
            {
                return (double.Parse(p50, CultureInfo.InvariantCulture), double.Parse(p99, CultureInfo.InvariantCulture));
            }
            Console.Error.WriteLine(line);
        }
        throw new InvalidOperationException("The Java clients have exited. Their output is above.");
    }

    public void Dispose()
    {
        _process.Kill();
        _process.Dispose();
    }
}
