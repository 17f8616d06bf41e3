using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using StreamCoord.Benchmarks.Kafka;
using StreamCoord.Benchmarks.Machine;
using StreamCoord.Benchmarks.Measuring;
using StreamCoord.Log.Storage;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Benchmarks.Disk;

/// <summary>Measures what must not grow with the stored data: a restart after a crash, a backup, and a stop.</summary>
internal static partial class LargeSiloLoad
{
    private const string Topic = "large";
    private const int BusyPartitions = 100;
    private const int StoppedPartitions = 5_000;

    [GeneratedRegex(@"were paused for (\d+) ms")]
    private static partial Regex Pause { get; }

    public static async Task RunAsync(string silo, string volume, IEnumerable<int> gigabytes)
    {
        SiloProcess.Assembly = Path.GetFullPath(silo);
        var table = new ResultTable();
        foreach (int size in gigabytes)
        {
            await InNewDirectoryAsync(volume, directory =>
                MeasureRestartAsync(directory, size, (figure, value) => table.Add($"{size} GB, {figure}", "Result", value))
            );
        }
        await InNewDirectoryAsync(volume, directory =>
            MeasureStopAsync(directory, (figure, value) => table.Add($"{StoppedPartitions} partitions, {figure}", "Result", value))
        );
        table.Print("Case");
    }

    private static async Task InNewDirectoryAsync(string volume, Func<string, Task> measure)
    {
        DirectoryInfo directory = Directory.CreateDirectory(Path.Combine(volume, $"streamcoord-{Guid.NewGuid():N}"));
        await measure(directory.FullName);
        directory.Delete(recursive: true);
        BareDisk.FlushAll();
    }

    private static async Task MeasureRestartAsync(string directory, int gigabytes, Action<string, double> report)
    {
        int[] all = [.. Enumerable.Range(0, BusyPartitions)];
        await using (SiloProcess first = await SiloProcess.StartAsync(directory))
        {
            using KafkaLink link = await CreateTopicAsync(first, all.Length);
            var frame = new ProduceFrame(Topic, ProduceFrame.Batch(200_000, valueBytes: 1_000), all);
            var clock = Stopwatch.StartNew();
            long requests = link.Produce(frame, inFlight: 2, Limit.Requests(gigabytes * 1_000_000_000L / frame.PayloadBytes)).Count;
            report("written MB/s", requests * frame.PayloadBytes / 1e6 / clock.Elapsed.TotalSeconds);
            await first.KillAsync();
        }
        EvictLogs(directory);
        long started = Stopwatch.GetTimestamp();
        await using (SiloProcess next = await SiloProcess.StartAsync(directory))
        {
            report("ready after s", Stopwatch.GetElapsedTime(started).TotalSeconds);
            using var again = new KafkaLink(next.Kafka);
            again.Produce(new ProduceFrame(Topic, ProduceFrame.Batch(), all));
            report("all written after s", Stopwatch.GetElapsedTime(started).TotalSeconds);
            report("a backup's pause ms", await MeasurePauseAsync(next));
            await next.StopAsync();
        }
        await MeasureIncrementAsync(directory, all, report);
    }

    // The target is on the machine's own disk, and keeps all backups, so its growth is what was uploaded.
    private static async Task MeasureIncrementAsync(string directory, int[] partitions, Action<string, double> report)
    {
        DirectoryInfo target = Directory.CreateTempSubdirectory("streamcoord-backups-");
        string[] options = ["Schedule=* * * * *", "Incremental=true", "Keep=0", $"Target={target.FullName}"];
        await using (
            SiloProcess silo = await SiloProcess.StartAsync(directory, [.. options.Select(each => $"--StreamCoord:Backup:{each}")])
        )
        {
            var clock = Stopwatch.StartNew();
            await AwaitBackupAsync(1);
            report("first backup s", clock.Elapsed.TotalSeconds);
            long before = SizeOfTarget();
            report("first backup MB", before / 1e6);
            using var link = new KafkaLink(silo.Kafka);
            var frame = new ProduceFrame(Topic, ProduceFrame.Batch(200_000, valueBytes: 1_000), partitions);
            long requests = link.Produce(frame, inFlight: 2, Limit.Requests((long)Math.Round(100e6 / frame.PayloadBytes))).Count;
            report("new records MB", requests * frame.PayloadBytes / 1e6);
            // A backup may have begun during the writes.
            await AwaitBackupAsync(Pause.Count(silo.Output) + 1);
            report("uploaded since MB", (SizeOfTarget() - before) / 1e6);
            report("longest pause of these ms", Pause.Matches(silo.Output).Max(ValueOf));

            Task AwaitBackupAsync(int count) =>
                Poll.UntilAsync(() => target.GetFiles("*.tar").Length >= count, limit: TimeSpan.FromMinutes(20));
        }
        target.Delete(recursive: true);

        long SizeOfTarget() => target.EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Length);
    }

    private static double ValueOf(Match pause) => double.Parse(pause.Groups[1].ValueSpan, CultureInfo.InvariantCulture);

    private static async Task MeasureStopAsync(string directory, Action<string, double> report)
    {
        await using SiloProcess silo = await SiloProcess.StartAsync(directory);
        using KafkaLink link = await CreateTopicAsync(silo, StoppedPartitions);
        ProduceFrame[] frames =
        [
            .. Enumerable.Range(0, StoppedPartitions).Chunk(250).Select(some => new ProduceFrame(Topic, ProduceFrame.Batch(4_000), some)),
        ];
        for (int round = 0; round < 4; round++)
        {
            Array.ForEach(frames, link.Produce);
        }
        report("a backup's pause ms", await MeasurePauseAsync(silo));
        Array.ForEach(frames, link.Produce);
        var clock = Stopwatch.StartNew();
        report("exit code", await silo.StopAsync());
        report("stopped after s", clock.Elapsed.TotalSeconds);
    }

    private static async Task<KafkaLink> CreateTopicAsync(SiloProcess silo, int partitions)
    {
        var link = new KafkaLink(silo.Kafka);
        link.EnsureTopic(Topic, partitions);
        await Poll.UntilAsync(() => link.Describe(Topic).Partitions.Count(each => each.ErrorCode == 0) == partitions);
        return link;
    }

    // The download is abandoned, because the pause is over when it begins.
    private static async Task<double> MeasurePauseAsync(SiloProcess silo)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/backups");
        (await silo.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead)).EnsureSuccessStatusCode().Dispose();
        await Poll.UntilAsync(() => Pause.IsMatch(silo.Output));
        return ValueOf(Pause.Match(silo.Output));
    }

    // As after a restart of the machine.
    private static void EvictLogs(string directory)
    {
        BareDisk.FlushAll();
        foreach (string path in Directory.EnumerateFiles(directory, "*", SearchOption.AllDirectories))
        {
            using FileStream file = File.OpenRead(path);
            new PhysicalDisk().Evict(file);
        }
    }
}
