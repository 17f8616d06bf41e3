using System.Diagnostics;
using System.Text.Json;
using StreamCoord.Benchmarks.Kafka;
using StreamCoord.Benchmarks.Tiering;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Benchmarks.Silo;

/// <summary>Deletes a topic of 10 GB, and measures its undo up to the first record that a client reads.</summary>
internal static class UndoLoad
{
    private const int Megabytes = 10_000;
    private const int Rounds = 5;

    public static async Task RunAsync(string assembly)
    {
        SiloProcess.Assembly = Path.GetFullPath(assembly);
        using var directory = new TemporaryDirectory();
        await using SiloProcess silo = await SiloProcess.StartAsync(
            directory.Path,
            "--StreamCoord:Topics:Defaults=streamcoord.undo.ms=3600000"
        );
        using var topic = new TieredTopic(silo, "large");
        topic.Fill(Megabytes);
        long end = topic.Link.EndOffset(topic.Name);
        for (int round = 0; round < Rounds; round++)
        {
            await topic.DeleteAsync();
            DateTime deleted = DateTime.UtcNow;
            var watch = Stopwatch.StartNew();
            JsonElement kept = (await silo.Http.GetFromJsonAsync<JsonElement>("/v1/undo?kind=topic")).GetProperty("items")[0];
            (await silo.Http.PostAsync($"/v1/undo/{kept.GetProperty("id")}", null)).EnsureSuccessStatusCode();
            topic.Fetch(0);
            watch.Stop();
            long changedBytes = new DirectoryInfo(directory.Combine("logs"))
                .EnumerateFiles("*", SearchOption.AllDirectories)
                .Where(file => file.LastWriteTimeUtc >= deleted)
                .Sum(file => file.Length);
            Console.WriteLine(
                $"Undo: {watch.ElapsedMilliseconds} ms; {topic.Link.EndOffset(topic.Name):N0} of {end:N0} records; "
                    + $"{changedBytes:N0} bytes in changed log files"
            );
        }
    }
}
