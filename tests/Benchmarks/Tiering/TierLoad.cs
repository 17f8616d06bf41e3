using System.Diagnostics;
using System.Globalization;
using StreamCoord.Benchmarks.Kafka;
using StreamCoord.Benchmarks.Measuring;
using StreamCoord.Log.Tiering;
using StreamCoord.Silo.Backups;
using StreamCoord.Silo.Options;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Backups;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Benchmarks.Tiering;

/// <summary>Measures uploads and cold reads when plain, encrypted and on the bare store, and what uploads cost a producer.</summary>
internal sealed class TierLoad(SiloProcess silo, IObjectStore bare)
{
    private const int BacklogMegabytes = 1_072;
    private const int Objects = 16;
    private const int ObjectBytes = 64 * 1024 * 1024;
    private const int RangeBytes = 4 * 1024 * 1024;

    public static async Task RunAsync(string assembly, string part, int rounds)
    {
        SiloProcess.Assembly = Path.GetFullPath(assembly);
        using var directory = new TemporaryDirectory();
        await using S3Server? bucket = part == "directory" ? null : await S3Server.StartAsync();
        Dictionary<string, string> settings = bucket?.Settings ?? [];
        await using FaultyLink? link =
            part == "slow-bucket" ? new(settings["Backup:S3:Endpoint"]) { Latency = TimeSpan.FromMilliseconds(30) } : null;
        if (link is not null)
        {
            settings["Backup:S3:Endpoint"] = link.Url;
        }
        settings["Tier:Location"] = bucket is null ? directory.Combine("tier") : "s3://backups/tier";
        settings["Topics:Defaults"] = "streamcoord.undo.ms=0";
        var s3 = new S3Settings
        {
            Endpoint = settings.GetValueOrDefault("Backup:S3:Endpoint"),
            AccessKeyId = settings.GetValueOrDefault("Backup:S3:AccessKeyId"),
            SecretAccessKey = settings.GetValueOrDefault("Backup:S3:SecretAccessKey"),
            Region = "us-east-1",
            StallTimeout = TimeSpan.FromMinutes(1),
        };
        string[] options = [.. settings.Select(pair => $"--StreamCoord:{pair.Key}={pair.Value}")];
        KeyFile.AddKey(directory.Combine("keys"));
        await using SiloProcess silo = await SiloProcess.StartAsync(directory.Combine("data"), options);
        await using SiloProcess encrypting = await SiloProcess.StartAsync(
            directory.Combine("encrypting"),
            [.. options, $"--StreamCoord:Backup:KeyFile={directory.Combine("keys")}"]
        );
        IObjectStore store = StoreLocation.Open(settings["Tier:Location"], s3);
        (var load, var encrypted) = (new TierLoad(silo, store), new TierLoad(encrypting, store));
        for (int round = 0; round < rounds; round++)
        {
            (double plainUpload, double plainRead) = await load.MeasureBacklogAsync("Silo");
            (double upload, double read) = await encrypted.MeasureBacklogAsync("Encrypted");
            Console.WriteLine($"Encrypted of plain: upload {upload / plainUpload:P0}; read {read / plainRead:P0}");
            await load.MeasureBareAsync();
        }
        await encrypting.StopAsync();
        await (link is null ? load.MeasureProducerAsync(rounds) : Task.CompletedTask);
    }

    // 30 MB/s for ten seconds.
    private static async Task<Latencies> ProduceAsync(TieredTopic topic)
    {
        var frame = new ProduceFrame(topic.Name, ProduceFrame.Batch(120_000));
        var latencies = new Latencies();
        for (var watch = Stopwatch.StartNew(); latencies.Count < 2_500; )
        {
            await Task.Delay((int)Math.Max(0, (4 * latencies.Count) - watch.ElapsedMilliseconds));
            latencies.Add(topic.Link.Produce(frame, 1, Limit.Requests(1)));
        }
        return latencies;
    }

    private async Task<(double Upload, double Read)> MeasureBacklogAsync(string label)
    {
        using var topic = new TieredTopic(silo, "backlog");
        topic.Fill(BacklogMegabytes);
        long before = await CountRequestsAsync();
        await topic.TierAsync(localBytes: 0);
        // The first object is left out, because it waits for the next tick.
        long firstBytes = await topic.AwaitAsync("remote_bytes", bytes => bytes > 0);
        var watch = Stopwatch.StartNew();
        await topic.AwaitAsync("pending_bytes", bytes => bytes == 0);
        double upload = (await topic.AwaitAsync("remote_bytes", _ => true) - firstBytes) / watch.Elapsed.TotalMicroseconds;
        await topic.AwaitAsync("local_bytes", bytes => bytes == 0);
        long uploaded = await CountRequestsAsync();

        var seeks = new Latencies();
        long step = topic.Link.EndOffset(topic.Name) / Objects;
        for (int i = 0; i < Objects; i++)
        {
            watch.Restart();
            topic.Fetch((i * step) + (step / 2));
            seeks.Add(watch.Elapsed);
        }
        long sought = await CountRequestsAsync();
        double read = topic.Read();
        Console.WriteLine(
            $"{label}: upload {upload:N0} MB/s, {uploaded - before} PUTs; read {read:N0} MB/s, "
                + $"{await CountRequestsAsync() - sought} GETs; seek {seeks.PercentileMs(50):N1} ms, {sought - uploaded} GETs for {Objects}"
        );
        await topic.DeleteAsync();
        return (upload, read);
    }

    // The requests of one partition: one upload at a time, and eight downloads.
    private async Task MeasureBareAsync()
    {
        byte[] content = new byte[ObjectBytes];
        new Random(1).NextBytes(content);
        string[] keys = [.. Enumerable.Range(0, Objects).Select(i => $"bare/{i}")];
        var watch = Stopwatch.StartNew();
        foreach (string key in keys)
        {
            await bare.PutAsync(key, content, CancellationToken.None);
        }
        double upload = Rate();
        watch.Restart();
        await Parallel.ForEachAsync(
            keys.SelectMany(key => Enumerable.Range(0, ObjectBytes / RangeBytes).Select(i => (Key: key, At: i * RangeBytes))),
            new ParallelOptions { MaxDegreeOfParallelism = 8 },
            async (range, stop) => await bare.GetAsync(range.Key, range.At, content.AsMemory(range.At, RangeBytes), stop)
        );
        Console.WriteLine($"Bare: upload {upload:N0} MB/s; read {Rate():N0} MB/s");
        await Task.WhenAll(keys.Select(key => bare.DeleteAsync(key, CancellationToken.None)));

        double Rate() => (double)Objects * ObjectBytes / watch.Elapsed.TotalMicroseconds;
    }

    private async Task MeasureProducerAsync(int rounds)
    {
        using TieredTopic plain = new(silo, "plain"),
            tiered = new(silo, "tiered");
        plain.Fill(1);
        tiered.Fill(1);
        await tiered.TierAsync(localBytes: -2);
        await ProduceAsync(plain);
        for (int round = 0; round < rounds; round++)
        {
            (await ProduceAsync(plain)).Report("Produce without tiering");
            (await ProduceAsync(tiered)).Report("Produce with tiering");
            await tiered.AwaitAsync("pending_bytes", bytes => bytes < ObjectBytes);
            await Task.Delay(TimeSpan.FromSeconds(2));
        }
        long before = await CountRequestsAsync();
        await Task.Delay(TimeSpan.FromSeconds(10));
        Console.WriteLine($"Idle: {await CountRequestsAsync() - before} requests");
    }

    private async Task<long> CountRequestsAsync()
    {
        // A scrape is cached briefly.
        await Task.Delay(500);
        return (await silo.Http.GetStringAsync("/metrics"))
            .Split('\n')
            .Where(line => line.StartsWith("streamcoord_tier_requests_total", StringComparison.Ordinal))
            .Sum(line => long.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture));
    }
}
