using System.Diagnostics;
using StreamCoord.Benchmarks.Machine;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Benchmarks.Silo;

/// <summary>Times the tool's <c>apply</c> on a new silo, for a file with an inventory, and five ACLs for each topic.</summary>
internal static class ApplyLoad
{
    private const int AclsPerTopic = 5;
    private const int Users = 50;
    private const int Repeats = 5;

    public static async Task RunAsync(string tool, int topics)
    {
        SiloProcess.Assembly = Path.GetFullPath(tool);
        using var directory = new TemporaryDirectory();
        await using SiloProcess silo = await SiloProcess.StartAsync(directory.Combine("data"));
        await File.WriteAllLinesAsync(
            directory.Combine("all.yaml"),
            [
                "inventory: /shop/inventory",
                "topics:",
                .. Enumerable.Range(0, topics).Select(i => $"  topic-{i}: {{partitions: 1, configs: {{retention.ms: 30d}}}}"),
                "acls:",
                .. from i in Enumerable.Range(0, topics)
                from user in Enumerable.Range(i, AclsPerTopic)
                select $"  - {{principal: user-{user % Users}, operations: [read], topic: topic-{i}}}",
            ]
        );
        Console.WriteLine($"First run: {Apply():0.0} s");
        double[] again = [.. Enumerable.Range(0, Repeats).Select(_ => Apply()).Order()];
        Console.WriteLine($"Without changes: {again[Repeats / 2]:0.00} s ({again[0]:0.00} to {again[^1]:0.00})");

        double Apply()
        {
            long start = Stopwatch.GetTimestamp();
            Programs.Run($"{SiloProcess.Assembly} --url {silo.Http.BaseAddress} apply {directory.Combine("all.yaml")} >/dev/null");
            return Stopwatch.GetElapsedTime(start).TotalSeconds;
        }
    }
}
