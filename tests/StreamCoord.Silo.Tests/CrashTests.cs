using System.Globalization;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Silo.Tests;

/// <summary>
/// Repeatedly sends SIGKILL to a silo during imports. Every acknowledged record must exist once at its reported offset, and no unsent
/// record may exist.
/// </summary>
public sealed class CrashTests(ITestOutputHelper output)
{
    private const int Clients = 4;
    private const string Topic = "crash";

    private const int Kills = 20;

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact, RunsIn(TestTier.Soak)]
    public async Task KilledWhileProducing_LosesDoublesAndMovesNothing()
    {
        int seed = TestSeed.Next();
        output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        using var directory = new TemporaryDirectory();
        Dictionary<long, string> acknowledged = [];
        HashSet<string> sent = [];
        for (int kill = 0; kill < Kills; kill++)
        {
            await using SiloProcess silo = await SiloProcess.StartAsync(directory.Path);
            await CheckAsync(silo, acknowledged, sent);
            await ProduceUntilKilledAsync(silo, random, kill, acknowledged, sent);
        }
        await using SiloProcess last = await SiloProcess.StartAsync(directory.Path);
        await CheckAsync(last, acknowledged, sent);
        Assert.True(acknowledged.Count > Kills * 10, $"only {acknowledged.Count} records were acknowledged");
        output.WriteLine($"{acknowledged.Count} records acknowledged of {sent.Count} sent");
        Assert.Equal(0, await last.StopAsync());
    }

    [Fact]
    public async Task ARecordThatAPowerFailureTookFromItsSegment_ReturnsFromTheWriteAheadLog()
    {
        using var directory = new TemporaryDirectory();
        Dictionary<long, string> acknowledged = [];
        string format = directory.Combine("format-version");
        // Repeats if a checkpoint came between the last record and the kill.
        do
        {
            await using SiloProcess silo = await SiloProcess.StartAsync(directory.Path);
            // The format version changes just before the log takes its first record.
            for (int inLog = 0; inLog < 10; inLog += await File.ReadAllTextAsync(format, Cancelled) == "3\n" ? 1 : 0)
            {
                Assert.InRange(acknowledged.Count, 0, 20_000);
                string line = $"record-{acknowledged.Count}";
                acknowledged.Add((await ImportAsync(silo.Http, [line]))!.Value.First, line);
            }
            await silo.KillAsync();
        } while (!Directory.GetFiles(directory.Path, "wal*").Any(path => IsInWriteAheadLog(path, Newest())));
        string segment = Directory
            .GetFiles(directory.Combine("logs"), "*.log", SearchOption.AllDirectories)
            .Single(path => File.ReadAllBytes(path).AsSpan().IndexOf(Newest()) >= 0);
        await File.WriteAllBytesAsync(segment, (await File.ReadAllBytesAsync(segment, Cancelled))[..^10], Cancelled);

        // A start that cannot see the partition must keep its entries. No mode stops root, but a loop of links does.
        string partition = Path.GetDirectoryName(segment)!;
        Directory.Move(partition, $"{partition}-aside");
        File.CreateSymbolicLink(partition, partition);
        (int exitCode, string refusal) = await SiloProcess.RunToExitAsync(directory.Path);
        Assert.NotEqual(0, exitCode);
        Assert.Contains(partition, refusal, StringComparison.Ordinal);
        File.Delete(partition);
        Directory.Move($"{partition}-aside", partition);

        await using SiloProcess next = await SiloProcess.StartAsync(directory.Path);

        await CheckAsync(next, acknowledged, [.. acknowledged.Values]);
        Assert.Equal(0, await next.StopAsync());
        Assert.Equal(("1\n", 0), (await File.ReadAllTextAsync(format, Cancelled), Directory.GetFiles(directory.Path, "wal*").Length));

        byte[] Newest() => Encoding.UTF8.GetBytes(acknowledged[acknowledged.Count - 1]);
    }

    // True if the value is in a one-page block of the current generation.
    private static bool IsInWriteAheadLog(string path, byte[] value)
    {
        byte[] log = File.ReadAllBytes(path);
        int at = log.AsSpan().IndexOf(value);
        return at >= 0 && log.AsSpan(at / 4096 * 4096 + 16, 8).SequenceEqual(log.AsSpan(16, 8));
    }

    private static async Task ProduceUntilKilledAsync(
        SiloProcess silo,
        Random random,
        int kill,
        Dictionary<long, string> acknowledged,
        HashSet<string> sent
    )
    {
        int requestsUntilKill = random.Next(5, 60);
        var killed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        int answered = 0;
        await Task.WhenAll([.. Enumerable.Range(0, Clients).Select(client => ProduceAsync(client)), KillAsync()]);

        async Task KillAsync()
        {
            await killed.Task;
            await silo.KillAsync();
        }

        async Task ProduceAsync(int client)
        {
            try
            {
                for (int request = 0; ; request++)
                {
                    string[] lines = MakeLines(client, request);
                    (long first, long last)? range = await ImportAsync(silo.Http, lines);
                    if (range is not { } offsets)
                    {
                        return;
                    }
                    lock (acknowledged)
                    {
                        Assert.Equal(lines.Length - 1, offsets.last - offsets.first);
                        for (int i = 0; i < lines.Length; i++)
                        {
                            acknowledged.Add(offsets.first + i, lines[i]);
                        }
                    }
                    if (Interlocked.Increment(ref answered) == requestsUntilKill)
                    {
                        killed.TrySetResult();
                    }
                }
            }
            finally
            {
                killed.TrySetResult();
            }
        }

        string[] MakeLines(int client, int request)
        {
            lock (sent)
            {
                string[] lines =
                [
                    .. Enumerable
                        .Range(0, random.Next(1, 40))
                        .Select(i =>
                            string.Create(
                                CultureInfo.InvariantCulture,
                                $"{kill}-{client}-{request}-{i}-{new string('x', random.Next(200))}"
                            )
                        ),
                ];
                sent.UnionWith(lines);
                return lines;
            }
        }
    }

    // Returns null if the silo died during the request.
    private static async Task<(long First, long Last)?> ImportAsync(HttpClient http, string[] lines)
    {
        try
        {
            using var body = new ByteArrayContent(Encoding.UTF8.GetBytes(string.Join('\n', lines)));
            using HttpResponseMessage response = await http.PostAsync($"/v1/topics/{Topic}/records:import", body);
            string answer = await response.Content.ReadAsStringAsync();
            Assert.True(response.IsSuccessStatusCode, answer);
            using JsonDocument document = JsonDocument.Parse(answer);
            JsonElement partition = document.RootElement.GetProperty("partitions")[0];
            return (partition.GetProperty("first_offset").GetInt64(), partition.GetProperty("last_offset").GetInt64());
        }
        catch (Exception failure) when (failure is HttpRequestException or SocketException)
        {
            return null;
        }
    }

    private static async Task CheckAsync(SiloProcess silo, Dictionary<long, string> acknowledged, HashSet<string> sent)
    {
        if (acknowledged.Count == 0)
        {
            return;
        }
        Dictionary<long, string> found = [];
        long next = 0;
        while (true)
        {
            JsonElement page = await silo.Http.GetFromJsonAsync<JsonElement>($"/v1/topics/{Topic}/partitions/0/records?offset={next}");
            foreach (JsonElement record in page.GetProperty("records").EnumerateArray())
            {
                found.Add(record.GetProperty("offset").GetInt64(), record.GetProperty("value").GetString()!);
            }
            long following = page.GetProperty("next_offset").GetInt64();
            if (following == next)
            {
                break;
            }
            next = following;
        }
        Assert.Equal(Enumerable.Range(0, found.Count).Select(i => (long)i), found.Keys);
        foreach ((long offset, string line) in acknowledged)
        {
            Assert.True(found.TryGetValue(offset, out string? value), $"offset {offset} was acknowledged and is lost");
            Assert.Equal(line, value);
        }
        Assert.Equal(found.Count, found.Values.Distinct().Count());
        Assert.All(found.Values, value => Assert.Contains(value, sent));
    }
}
