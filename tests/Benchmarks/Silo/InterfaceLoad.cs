using System.Diagnostics;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StreamCoord.Benchmarks.Client;
using StreamCoord.Benchmarks.Machine;
using StreamCoord.Benchmarks.Measuring;
using StreamCoord.Benchmarks.ZooKeeper;
using StreamCoord.Client;
using StreamCoord.Grains;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Benchmarks.Silo;

/// <summary>Times each everyday feature through each interface of one silo in turns, with small and with large values.</summary>
internal sealed class InterfaceLoad(string tool, SiloProcess silo, TemporaryDirectory files, IGrainFactory grains, StreamCoordClient client)
{
    private const string Peer = "Own protocol, or grep";
    private const int FileBytes = 300_000_000;
    private const int Callers = 64;
    private const int Turns = 3;

    private static readonly TimeSpan TurnTime = TimeSpan.FromSeconds(0.5);

    private readonly ResultTable _table = new();

    private string Url => $"{silo.Http.BaseAddress}v1";

    public static async Task RunAsync(string tool)
    {
        SiloProcess.Assembly = Path.GetFullPath(tool);
        using var directory = new TemporaryDirectory();
        await using SiloProcess silo = await SiloProcess.StartAsync(directory.Combine("data"));
        using IHost orleans = await ClientHost.StartOrleansAsync(directory.Combine("data"));
        using IHost app = await ClientHost.StartAsync(directory.Combine("data"));
        var load = new InterfaceLoad(
            SiloProcess.Assembly,
            silo,
            directory,
            orleans.Services.GetRequiredService<IClusterClient>(),
            app.Client()
        );
        foreach ((int sizeBytes, string size) in ((int, string)[])[(100, "100 B"), (20_000, "20 kB")])
        {
            await load.MeasureRecordsAsync(sizeBytes, size);
            await load.MeasureZNodesAsync(sizeBytes, size);
        }
        load._table.Print("Feature");
        await Task.WhenAll(orleans.StopAsync(), app.StopAsync());
    }

    // Objects of JSON with random words, so that they need escaping.
    private static byte[][] MakeLines(int sizeBytes)
    {
        var random = new Random(sizeBytes);
        return
        [
            .. Enumerable
                .Range(0, 1_000)
                .Select(id =>
                    Encoding.UTF8.GetBytes(
                        $$"""{"id":{{id}},"note":"{{random.GetString("abcdefghijklmnopqrstuvwxyz     ", sizeBytes)}}"""[..(sizeBytes - 2)]
                            + "\"}"
                    )
                ),
        ];
    }

    private static Func<Task> Run(string command) => () => Task.FromResult(Programs.Run(command));

    private static async Task<double> RepeatAsync(Func<Task> call)
    {
        long start = Stopwatch.GetTimestamp();
        int[] counts = await Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => Task.Run(CallAsync)));
        return counts.Sum();

        async Task<int> CallAsync()
        {
            int count = 0;
            for (; Stopwatch.GetElapsedTime(start) < TurnTime; count++)
            {
                await call();
            }
            return count;
        }
    }

    private async Task MeasureRecordsAsync(int sizeBytes, string size)
    {
        (byte[][] lines, int count) = (MakeLines(sizeBytes), FileBytes / sizeBytes);
        (string input, string topic, string written) = (files.Combine("lines"), $"read-{sizeBytes}", $"written-{sizeBytes}");
        await File.WriteAllLinesAsync(input, Enumerable.Range(0, count).Select(i => Encoding.UTF8.GetString(lines[i % lines.Length])));
        (string ours, string kcat) = ($"STREAMCOORD_URL={silo.Http.BaseAddress} '{tool}'", $"kcat -b {silo.Kafka}");
        await Task.WhenAll(client.Topics.CreateAsync(topic, 1), client.Topics.CreateAsync(written, 1));
        Programs.Run($"{kcat} -P -t {topic} -l '{input}'");
        await using Producer producer = client.CreateProducer();
        TopicRecord[] batch = [.. Enumerable.Range(0, 500_000 / sizeBytes).Select(i => new TopicRecord(null, lines[i % lines.Length]))];

        await CompareFilesAsync(
            $"Consume {size}",
            (Peer, Run($"{kcat} -C -t {topic} -e -q >/dev/null")),
            ("HTTP", Run($"curl -fs '{Url}/records:export?topic={topic}' -o /dev/null")),
            ("Grains", () => grains.GetPartition(topic, 0).ConsumeAll(0).Take(count).CountAsync().AsTask()),
            ("C# client", ConsumeAsync),
            ("Tool", Run($"{ours} consume {topic} --exit >/dev/null"))
        );
        await CompareFilesAsync(
            $"Search {size}",
            (Peer, Run($"grep -c absent-text '{input}' || true")),
            ("HTTP", Run($"curl -fs '{Url}/records:search?topic={topic}&text=absent-text' -o /dev/null")),
            ("Tool", Run($"{ours} search {topic} --text absent-text"))
        );
        await CompareFilesAsync(
            $"Produce {size}",
            (Peer, Run($"{kcat} -P -t {written} -l '{input}'")),
            ("HTTP", Run($"curl -fs -T '{input}' '{Url}/topics/{written}/records:import'")),
            ("Grains", ProduceByGrainAsync),
            ("C# client", ProduceAsync),
            ("Tool", Run($"{ours} produce {written} <'{input}'"))
        );

        async Task ConsumeAsync()
        {
            await using Consumer consumer = client.CreateConsumer(
                new() { Partitions = [new(topic, 0)], OffsetReset = OffsetReset.Earliest }
            );
            await consumer.ReadAsync().Take(count).CountAsync();
        }

        async Task ProduceByGrainAsync()
        {
            for (int sent = 0; sent < count; sent += batch.Length)
            {
                await grains.GetGrain<ITopic>(written).ProduceAll(batch);
            }
        }

        async Task ProduceAsync()
        {
            for (int sent = 0; sent < count; sent++)
            {
                await producer.SendAsync(written, new OutgoingRecord { Value = lines[sent % lines.Length] });
            }
            await producer.FlushAsync();
        }
    }

    private async Task MeasureZNodesAsync(int sizeBytes, string size)
    {
        (byte[] data, string root) = (MakeLines(sizeBytes)[0], $"/root-{sizeBytes}");
        using var group = new SessionGroup(silo.ZooKeeper, Callers);
        ZooKeeperWorkloads.Create(group.Links[0], root);
        group.Run(RequestTemplate.Create(root, data), Callers, Limit.Requests(1));
        string path = $"{root}/{(await grains.GetGrain<IZNode>(root).GetChildren())[0]}";
        IZNode znode = grains.GetGrain<IZNode>(path);
        await using ZNodeSession session = await client.OpenSessionAsync();
        await CompareAsync(
            $"Get a znode of {size}, calls/s",
            0,
            (Peer, () => Task.FromResult<double>(group.Run(RequestTemplate.Get(root, 1), Callers, Limit.FromNow(TurnTime)).Count)),
            ("HTTP", () => RepeatAsync(() => silo.Http.GetByteArrayAsync($"/v1/znodes{path}"))),
            ("Grains", () => RepeatAsync(() => znode.Get())),
            ("C# client", () => RepeatAsync(() => session.GetAsync(path)))
        );
        await CompareAsync(
            $"Set a znode of {size}, calls/s",
            0,
            (Peer, () => Task.FromResult<double>(group.Run(RequestTemplate.Set(root, data, 1), Callers, Limit.FromNow(TurnTime)).Count)),
            ("HTTP", () =>
                RepeatAsync(async () =>
                    (await silo.Http.PutAsync($"/v1/znodes{path}", new ByteArrayContent(data))).EnsureSuccessStatusCode().Dispose()
                )
            ),
            ("Grains", () => RepeatAsync(() => znode.Set(data))),
            ("C# client", () => RepeatAsync(() => session.SetAsync(path, data)))
        );
    }

    private Task CompareFilesAsync(string row, params (string Name, Func<Task> Run)[] ways) =>
        CompareAsync(
            $"{row}, MB/s",
            row.StartsWith("Produce", StringComparison.Ordinal) ? FileBytes : 0,
            [
                .. ways.Select(way =>
                    (
                        way.Name,
                        (Func<Task<double>>)(
                            async () =>
                            {
                                await way.Run();
                                return FileBytes / 1e6;
                            }
                        )
                    )
                ),
            ]
        );

    // Each way returns the units that it has completed. The first turn, or for short ones the first five, warm it up.
    private async Task CompareAsync(string row, long writtenBytes, params (string Name, Func<Task<double>> Run)[] ways)
    {
        for (int turn = row.EndsWith("MB/s", StringComparison.Ordinal) ? -1 : -5; turn < Turns; turn++)
        {
            foreach ((string name, Func<Task<double>> run) in ways)
            {
                PageCache.PrepareFor(writtenBytes);
                long start = Stopwatch.GetTimestamp();
                double rate = await run() / Stopwatch.GetElapsedTime(start).TotalSeconds;
                if (turn >= 0)
                {
                    _table.Add(row, name, rate);
                }
            }
        }
    }
}
