using System.Formats.Tar;
using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Cli.Tests.Tiering;
using StreamCoord.Client;
using StreamCoord.Grains.Transactions;
using StreamCoord.Groups.Storage;
using StreamCoord.Groups.Transactions;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.TestSupport;
using StreamCoord.Transactions;
using StreamCoord.ZNodes;

namespace StreamCoord.Cli.Tests.Restores;

[RunsIn(TestTier.Gate)]
public sealed class TopicRestoreTests(TieredSite shared) : RestoreTest(shared)
{
    // Two of these do not fit in one request.
    private static readonly string Large = new('x', 600_000);

    private string Restore => $"backups restore {Files.Path} --topic {Name} --as {Copy}";

    [Fact]
    public async Task ADeletedTopic_ReturnsWithItsRecords_AndIsWritable()
    {
        await Site.RunAsync($"topics create {Name} -p 3");
        await AwkwardRecords.WriteAsync(Site.Kafka, Name, Confluent.Kafka.CompressionType.Zstd);
        string[] written = await AwkwardRecords.ReadAsync(Site.Kafka, Name);
        await BackUpAsync();
        string restore = $"backups restore {Archive} --topic {Name}";
        Assert.Contains("never overwrites", await Site.RefusalOfAsync(restore));
        await Site.RunAsync($"topics delete {Name} --yes");

        Assert.StartsWith($"Restored topic '{Name}' with 3 partitions", await Site.RunAsync(restore));

        Assert.Equal(AwkwardRecords.Count, written.Length);
        Assert.Equal(written, await AwkwardRecords.ReadAsync(Site.Kafka, Name));
        await Site.WriteAsync(Name, "new");
        await Poll.ForAsync(() => Site.RunAsync($"changes --filter {Name}"), changes => changes.Contains("Restored a backup into"));
    }

    [Theory]
    [InlineData(2, "2:c 3:d 5:e")]
    [InlineData(4, "5:e")]
    public async Task DeletedRecords_StayDeleted_AndProducersStartAfresh(long start, string expected)
    {
        await CreateAsync("a b,c");
        await Site.WriteAsync(Name, "d", producerId: 7);
        await Site.Partition(Name).DeleteRecords(new(start));
        await BackUpAsync();

        await Site.RunAsync(Restore);
        await Site.WriteAsync(Copy, "e", producerId: 7);

        Assert.Equal(expected, await Site.ReadAsync(Copy));
        Assert.Equal(start, (await Site.Partition(Copy).Describe()).LogStartOffset.Value);
    }

    [Fact]
    public async Task NoCleanupRuns_UntilTheUserAppliesThePrintedSettings()
    {
        await CreateAsync("a1 b1 b2 c1", "-c cleanup.policy=compact -c segment.bytes=120 -c min.cleanable.dirty.ratio=0 -c retention.ms=1");
        await Site.Partition(Name).Maintain();
        await Site.RunAsync($"topics alter {Name} -c min.cleanable.dirty.ratio=1");
        await Site.WriteAsync(Name, "a2 d1");
        await BackUpAsync();
        await using Site strict = await Site.StartAsync();
        await strict.RunAsync(
            "cluster config --yes --set log.cleanup.policy=compact,delete --set log.retention.bytes=1 --set log.retention.ms=1"
        );

        string printed = await strict.RunAsync(Restore);
        await strict.RunAsync($"topics alter {Copy} -c min.cleanable.dirty.ratio=0");
        await strict.Partition(Copy).Maintain();

        Assert.Equal("0:a1 2:b2 3:c1 4:a2 5:d1", await strict.ReadAsync(Copy));
        await strict.RunAsync($"{printed.Split("  streamcoord ")[1].Trim()} -c min.cleanable.dirty.ratio=1 --yes");
        Assert.Equivalent(
            (await Site.Server.Client.Topics.FindAsync(Name, Stop))!.Configs,
            (await strict.Server.Client.Topics.FindAsync(Copy, Stop))!.Configs,
            strict: true
        );
    }

    [Theory]
    [InlineData(TransactionState.Ongoing, null, false)]
    [InlineData(TransactionState.PrepareAbort, null, false)]
    [InlineData(TransactionState.PrepareCommit, null, true)]
    [InlineData(TransactionState.Ongoing, true, true)]
    [InlineData(TransactionState.Ongoing, false, false)]
    public async Task Transactions_KeepTheirOutcomes_EvenWithoutAMarker(TransactionState state, bool? vote, bool isCommitted)
    {
        await CreateAsync("plain");
        await using Producer producer = Site.Server.Client.CreateProducer(new() { TransactionalId = Name });
        await (await BeginAsync("committed")).CommitAsync(Stop);
        await (await BeginAsync("aborted")).AbortAsync(Stop);
        await using ProducerTransaction open = await BeginAsync("open");
        string votePath = $"/{Name}/streamcoord/votes/1";
        if (vote is { } isFor)
        {
            await Site.RunAsync($"znodes create -p /{Name}/streamcoord/votes");
            CreateOperation cast = isFor ? TransactionVote.For(votePath) : TransactionVote.Against(votePath);
            Assert.True((await Site.Server.Services.GetRequiredService<ICoordination>().RequestAsync(ZNodeCaller.Service, cast)).IsOk);
        }
        await BackUpAsync();
        long producerId = (await Site.Partition(Name).DescribeProducers()).Producers.Single().ProducerId;
        await AddToArchiveAsync(
            new(producerId, 0, 60_000, state, new HashSet<TopicPartition> { new(Name, 0) }, 0, 0) { VotePath = votePath }
        );

        await Site.RunAsync(Restore);
        await Site.WriteAsync(Copy, "later");

        Assert.Equal($"0:plain 1:committed {(isCommitted ? "5:open " : "")}8:later", await Site.ReadAsync(Copy));

        async Task<ProducerTransaction> BeginAsync(string value)
        {
            ProducerTransaction transaction = await producer.BeginTransactionAsync(Stop);
            await producer.ProduceAsync(Name, OutgoingRecord.Of(null, value), Stop);
            return transaction;
        }
    }

    [Fact]
    public async Task ATime_SelectsTheNewestBackupBeforeIt()
    {
        await CreateAsync("a");
        await BackUpAsync();
        await Site.WriteAsync(Name, "b");
        await Site.RunAsync($"cluster backup {Files.Combine("streamcoord-ours-000002-20200102T000000Z.tar")}");

        Assert.Contains("oldest is from 2020-01-01", await Site.RefusalOfAsync($"{Restore} --at 2019-12-31T23:59:59Z"));
        Assert.Contains("instead of an archive", (await Site.TryAsync($"backups verify {Archive} --at 1h")).Error);
        Assert.Contains("-000001-", await Site.RunAsync($"backups verify {Files.Path} --at earliest"));
        await Site.RunAsync($"{Restore} --at 2020-01-02T00:59:59+01:00");
        await Site.RunAsync($"{Restore}-2 --at 2020-01-02T00:00:00Z");

        Assert.Equal(("0:a", "0:a 1:b"), (await Site.ReadAsync(Copy), await Site.ReadAsync($"{Copy}-2")));
    }

    [Fact]
    public async Task AnInterruptedRestore_IsReadOnly_AndResumesFromItsOwnArchive()
    {
        await CreateAsync($"a{Large} b{Large} c{Large}");
        string written = await Site.ReadAsync(Name);
        await BackUpAsync();

        await WatchedTool.InterruptAsync(Site.Server.HttpAddress, Restore);

        Assert.Equal(2, (await Site.Partition(Copy).Describe()).HighWatermark.Value);
        await Poll.ForAsync(() => Site.TryAsync("problems"), problems => problems.Out.Contains(Copy, StringComparison.Ordinal));
        Assert.Contains("being restored", await Site.RefusalOfAsync($"produce {Copy}", "early\n"));
        await Site.RefusalOfAsync($"topics alter {Copy} --delete-config streamcoord.mirror");
        string newer = Files.Combine("streamcoord-ours-000002-20200102T000000Z.tar");
        await Site.WriteAsync(Name, "newer");
        await Site.RunAsync($"cluster backup {newer}");
        Assert.Contains("only a part", await Site.RefusalOfAsync($"backups restore {newer} --topic {Copy} --as {Copy}-2"));
        Assert.Contains("from another backup", await Site.RefusalOfAsync($"backups restore {newer} --topic {Name} --as {Copy}"));
        await Site.RunAsync(Restore);
        Assert.Equal(written, await Site.ReadAsync(Copy));
    }

    [Fact]
    public async Task AScheduledArchive_IsHeld_WhileItIsRead()
    {
        await CreateAsync("a");
        await BackUpAsync();
        string claims = Directory.CreateDirectory(Files.Combine(".streamcoord-ours.owner")).FullName;
        await File.WriteAllTextAsync(Path.Combine(claims, "0000000001-ab"), "a silo", Stop);
        string[] held = [];

        (await WatchedTool.RunAsync(Site.Server.HttpAddress, Restore, "Restoring:", () => held = ListHolds(), Stop)).Done();

        Assert.Single(held);
        Assert.Empty(ListHolds());

        string[] ListHolds() => Directory.GetFiles(claims, "hold.1-*");
    }

    [Fact]
    public async Task ATopicThatCannotFit_IsNotCreated()
    {
        using var http = new HttpClient { BaseAddress = Site.Server.HttpAddress };

        using HttpResponseMessage refusal = await http.PutAsJsonAsync(
            $"/v1/topics/{Copy}/restore",
            new
            {
                id = new string('a', 40),
                partitions = 1,
                size_bytes = long.MaxValue,
            },
            Stop
        );

        Assert.Contains("the disks lack", await refusal.Content.ReadAsStringAsync(Stop));
        Assert.DoesNotContain(Copy, await Site.RunAsync("topics list"));
    }

    [Fact]
    public async Task ADamagedOrTruncatedArchive_CreatesNothing()
    {
        await CreateAsync($"value-of-{Name}!");
        await BackUpAsync();
        Assert.Contains("has no topic 'other'", await Site.RefusalOfAsync($"backups restore {Archive} --topic other"));
        byte[] whole = await File.ReadAllBytesAsync(Archive, Stop);

        FlipBitAfter($"value-of-{Name}");
        Assert.Contains("is damaged. The batch at offset 0", await Site.RefusalOfAsync(Restore));
        await File.WriteAllBytesAsync(Archive, whole[..(whole.Length / 2)], Stop);
        Assert.Contains("is damaged", await Site.RefusalOfAsync(Restore));

        Assert.Null(await Site.Server.Client.Topics.FindAsync(Copy, Stop));
    }

    [Fact]
    public async Task DamageAfterTheVerification_IsNotCopied()
    {
        // The tool erases its progress when the verification ends.
        const string Erasure = "\r  ";
        await CreateAsync($"value-of-{Name}!");
        await BackUpAsync();

        ToolResult result = await WatchedTool.RunAsync(
            Site.Server.HttpAddress,
            Restore,
            Erasure,
            () => FlipBitAfter($"value-of-{Name}"),
            Stop
        );

        Assert.Contains("has changed since it was verified", result.Error);
        FlipBitAfter($"value-of-{Name}");
        await Site.RunAsync(Restore);
        Assert.Equal($"0:value-of-{Name}!", await Site.ReadAsync(Copy));
    }

    [Fact]
    public async Task RecordsThatAreOnlyInTheTier_AreReadFromThere()
    {
        (string tier, string data) = (Files.Combine("tier"), Files.Combine("data"));
        await using (Site original = await TieredSite.StartAsync(tier, data, []))
        {
            await original.RunAsync($"topics create {Name} {TieredSite.NothingLocal}");
            await original.WriteAsync(Name, "a b,c d");
            await TieredSite.AwaitLocalStartAsync(original, Name, 4);
            await original.RunAsync($"topics alter {Name} -c local.retention.bytes=-2");
            await original.WriteAsync(Name, "local");
            await original.Partition(Name).DeleteRecords(new(2));
        }
        await using (await TieredSite.StartAsync(tier, data, new() { ["Backup:Schedule"] = "@yearly" }))
        {
            await Poll.UntilAsync(() => Directory.GetFiles(tier, "*.tar").Length == 1);
        }
        File.Move(Directory.GetFiles(tier, "*.tar")[0], Archive);

        Assert.Matches("only in the tier.*--tier", await Site.RefusalOfAsync(Restore));
        Assert.Null(await Site.Server.Client.Topics.FindAsync(Copy, Stop));
        await Site.RunAsync($"{Restore} --tier {tier}");

        Assert.Equal("2:c 3:d 4:local", await Site.ReadAsync(Copy));
    }

    [Fact]
    public async Task Requests_CanBeRepeated_ButCannotLeaveAGapOrReachAnotherTopic()
    {
        using var http = new HttpClient { BaseAddress = Site.Server.HttpAddress };
        string url = $"/v1/topics/{Copy}/restore";
        var start = new { id = new string('a', 40), partitions = 1 };
        await CreateAsync("a b");
        byte[] batches = (await Site.Partition(Name).Fetch(new(Offset.Zero, 1_000, 0))).Data.Bytes.ToArray();
        await AssertRefusedAsync("never overwrites", http.PutAsJsonAsync($"/v1/topics/{Name}/restore", start, Stop));
        await AssertRefusedAsync("hexadecimal", http.PutAsJsonAsync(url, start with { id = "short" }, Stop));
        await AssertRefusedAsync("INVALID_PARTITIONS", http.PutAsJsonAsync(url, start with { partitions = int.MaxValue }, Stop));
        using HttpResponseMessage begun = await http.PutAsJsonAsync(url, start, Stop);
        string id = $"{(await begun.Content.ReadFromJsonAsync<JsonNode>(Stop))!["topic_id"]}";

        await AssertRefusedAsync("was deleted", AppendAsync($"{Guid.NewGuid()}", 0, batches));
        await AssertRefusedAsync("has reached offset 0, not 1", AppendAsync(id, 1, batches));
        await AssertRefusedAsync("incomplete", AppendAsync(id, 0, batches[..^1]));
        await AssertRefusedAsync("damaged", AppendAsync(id, 0, [.. batches[..^1], 0xFF]));
        await AssertRefusedAsync("incomplete", FinishAsync());
        (await AppendAsync(id, 0, batches)).EnsureSuccessStatusCode();
        (await AppendAsync(id, 0, batches)).EnsureSuccessStatusCode();
        (await FinishAsync()).EnsureSuccessStatusCode();
        (await FinishAsync()).EnsureSuccessStatusCode();
        await AssertRefusedAsync("never overwrites", AppendAsync(id, 0, batches));

        Assert.Equal("0:a 1:b", await Site.ReadAsync(Copy));

        Task<HttpResponseMessage> AppendAsync(string topicId, long from, byte[] body) =>
            http.PostAsync($"{url}/partitions/0?topic_id={topicId}&from={from}", new ByteArrayContent(body), Stop);

        Task<HttpResponseMessage> FinishAsync() =>
            http.PostAsJsonAsync($"{url}:finish?topic_id={id}", new { starts = (long[])[0], ends = (long[])[2] }, Stop);
    }

    [Theory]
    [InlineData("", "one of --data, --topic and --path")]
    [InlineData("--topic a --path /a", "one of --data, --topic and --path")]
    [InlineData("--data a --as b", "--as needs")]
    [InlineData("--topic a --accept-damage", "needs --data")]
    [InlineData("--topic __znodes --as a", "internal topic")]
    [InlineData("--path /a --as b", "not a valid path")]
    public async Task WrongFlags_AreExplained(string flags, string expected)
    {
        ToolResult result = await Site.TryAsync($"backups restore {Archive} {flags}");

        Assert.Equal(ExitCodes.Usage, result.Code);
        Assert.Contains(expected, result.Error);
    }

    private static async Task AssertRefusedAsync(string expected, Task<HttpResponseMessage> request)
    {
        using HttpResponseMessage response = await request;
        Assert.Contains(expected, await response.Content.ReadAsStringAsync(Stop));
        Assert.InRange((int)response.StatusCode, 400, 499);
    }

    private async Task CreateAsync(string batches, string flags = "")
    {
        await Site.RunAsync($"topics create {Name} {flags}");
        await Site.WriteAsync(Name, batches);
    }

    // No test can time a backup between a decision and its markers. The archive loses its checksum, which the first release lacked too.
    private async Task AddToArchiveAsync(TransactionImage newest)
    {
        using var builder = new RecordBatchBuilder();
        builder.Append(0, TransactionRecords.Key(Name), TransactionRecords.Value(newest));
        using RecordData batch = builder.Build();
        await using var reader = new TarReader(new MemoryStream(await File.ReadAllBytesAsync(Archive, Stop)));
        await using var writer = new TarWriter(File.Create(Archive));
        while (await reader.GetNextEntryAsync(copyData: true, Stop) is { } entry)
        {
            if (entry.Name == "restore.json")
            {
                await WriteAsync($"logs/{TransactionHosting.TransactionStateId}/0/999.log", new MemoryStream(batch.Bytes.ToArray()));
            }
            await WriteAsync(entry.Name, entry.DataStream);
        }

        Task WriteAsync(string name, Stream? content) =>
            writer.WriteEntryAsync(new PaxTarEntry(TarEntryType.RegularFile, name) { DataStream = content }, Stop);
    }
}
