using System.Diagnostics;
using System.Globalization;
using System.Text;
using StreamCoord.Benchmarks.Machine;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Benchmarks.Silo;

/// <summary>Measures a silo process over HTTP: startup time, memory use and file import speed.</summary>
internal static class SiloLoad
{
    private const int Rounds = 5;
    private const int Lines = 1_000_000;
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(5);

    public static async Task RunAsync(string assembly)
    {
        SiloProcess.Assembly = Path.GetFullPath(assembly);
        await MeasureStartAsync();
        await MeasureImportAsync();
    }

    private static async Task MeasureStartAsync()
    {
        List<double> fresh = [];
        List<double> again = [];
        List<double> idle = [];
        for (int round = 0; round < Rounds; round++)
        {
            using var directory = new TemporaryDirectory();
            fresh.Add(await StartToFirstProduceAsync(directory.Path, null));
            again.Add(await StartToFirstProduceAsync(directory.Path, idle));
        }
        Report("process start to first accepted produce, new data directory", "ms", fresh);
        Report("process start to first accepted produce, existing data directory", "ms", again);
        Report("resident memory of an idle silo", "MB", idle);
    }

    private static async Task<double> StartToFirstProduceAsync(string directory, List<double>? idleMegabytes)
    {
        Stopwatch watch = Stopwatch.StartNew();
        await using SiloProcess silo = await SiloProcess.StartAsync(directory);
        await ImportAsync(silo, "first", "one line\n"u8.ToArray());
        double milliseconds = watch.Elapsed.TotalMilliseconds;
        if (idleMegabytes is not null)
        {
            await Task.Delay(IdleTime, TimeProvider.System);
            idleMegabytes.Add(new ProcessTree(silo.Id).ResidentMegabytes());
        }
        await silo.StopAsync();
        return milliseconds;
    }

    private static async Task MeasureImportAsync()
    {
        byte[] file = MakeLogFile();
        List<double> seconds = [];
        for (int round = 0; round < Rounds; round++)
        {
            using var directory = new TemporaryDirectory();
            await using SiloProcess silo = await SiloProcess.StartAsync(directory.Path);
            Stopwatch watch = Stopwatch.StartNew();
            await ImportAsync(silo, "lines", file);
            seconds.Add(watch.Elapsed.TotalSeconds);
        }
        Report($"import of {Lines:N0} lines, {file.Length / 1_000_000} MB, durable", "s", seconds);
    }

    private static async Task ImportAsync(SiloProcess silo, string topic, byte[] file)
    {
        using var body = new ByteArrayContent(file);
        using HttpResponseMessage response = await silo.Http.PutAsync($"/v1/topics/{topic}/records:import", body);
        response.EnsureSuccessStatusCode();
    }

    // Unique web server log lines of 60 to 160 bytes.
    private static byte[] MakeLogFile()
    {
        var random = new Random(1);
        var text = new StringBuilder(Lines * 110);
        for (int i = 0; i < Lines; i++)
        {
            text.Append(
                CultureInfo.InvariantCulture,
                $"10.{random.Next(256)}.{random.Next(256)}.{random.Next(256)} - - "
                    + $"[22/Nov/2026:18:{i / 60000 % 60:00}:{i / 1000 % 60:00} +0000] "
            );
            text.Append(
                CultureInfo.InvariantCulture,
                $"\"GET /shop/{random.Next(100000)}?q={random.NextInt64():x}{new string('a', random.Next(60))} HTTP/1.1\" 200 "
                    + $"{random.Next(90000)}\n"
            );
        }
        return Encoding.ASCII.GetBytes(text.ToString());
    }

    private static void Report(string what, string unit, List<double> values) =>
        Console.WriteLine($"{what}: {values.Order().ElementAt(values.Count / 2):N2} {unit} ({values.Min():N2} to {values.Max():N2})");
}
