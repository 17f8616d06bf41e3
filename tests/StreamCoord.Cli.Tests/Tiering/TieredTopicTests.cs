using StreamCoord.Cli.Output;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Client;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Tiering;

[RunsIn(TestTier.Soak)]
public sealed class TieredTopicTests(TieredSite tiered, OneSilo plain) : IClassFixture<TieredSite>
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private Site Site => tiered.Site;

    [Fact]
    [RunsIn(TestTier.Gate)]
    public async Task EveryKindOfReader_GetsRecordsThatAreOnlyInTheTier()
    {
        await Site.RunAsync("topics create read");
        await Site.WriteAsync("read", "apple banana");
        await using Producer producer = Site.Server.Client.CreateProducer(
            new() { TransactionalId = "open", TransactionTimeoutMs = 600_000 }
        );
        await using ProducerTransaction transaction = await producer.BeginTransactionAsync(Stop);
        await producer.ProduceAsync("read", OutgoingRecord.Of(null, "aborted"), Stop);
        await Site.WriteAsync("read", "cherry");
        await Site.RunAsync($"topics alter read {TieredSite.NothingLocal}");
        await Poll.ForAsync(() => Site.RunAsync("explain topic read"), text => text.Contains("the transaction that is open from offset 2"));

        await transaction.AbortAsync(Stop);
        await TieredSite.AwaitLocalStartAsync(Site, "read", 5);

        Assert.Equal("0:apple 1:banana 3:cherry", await Site.ReadAsync("read"));
        Assert.Equal("apple\nbanana\n", await Site.RunAsync("consume read --partition 0 --offset 0 -n 2"));
        Assert.Contains("banana", await Site.RunAsync("search read --text nan"));
        Assert.EndsWith("apple\n", await Site.RunAsync("queues take workers read -n 1"));
        await using Consumer consumer = Site.Server.Client.CreateConsumer(
            new()
            {
                GroupId = "app",
                Topics = ["read"],
                OffsetReset = OffsetReset.Earliest,
            }
        );
        Assert.Equal("apple", (await consumer.ReadAsync(Stop).FirstAsync(Stop)).ValueText);
        Assert.Matches(@"read +1 +0 B +3\d\d B +0 B", (await Site.TryAsync("tier status")).Out);
        Assert.Contains("Intact: 2 objects", await Site.RunAsync("tier verify read"));
    }

    [Fact]
    public async Task ADamagedObject_IsNamed_AndADeletedTopicLeavesNoObject()
    {
        string file = Assert.Single(Directory.GetFiles(await UploadAsync("damaged", "a,b")));
        await File.WriteAllBytesAsync(file, [1, .. (await File.ReadAllBytesAsync(file, Stop))[1..]], Stop);

        ToolResult verified = await Site.TryAsync("tier verify");
        Assert.Equal((ExitCodes.Damaged, true), (verified.Code, verified.Out.Contains($"{Path.GetFileName(file)}' is damaged")));
        Assert.Equal(ErrorCode.KafkaStorageError, (await Site.Partition("damaged").Fetch(new(Offset.Zero, 1, 0))).Error);
        Assert.Contains(Path.GetFileName(file), (await Site.TryAsync("tier status")).Out);

        await Site.RunAsync("topics delete damaged --yes");
        await Poll.UntilAsync(() => !File.Exists(file));
    }

    [Fact]
    public async Task AnUnreadableObject_IsNotCalledDamaged()
    {
        string file = Assert.Single(Directory.GetFiles(await UploadAsync("unreadable", "a,b")));
        byte[] content = await File.ReadAllBytesAsync(file, Stop);
        File.Delete(file);
        // Permissions would not stop root, but a link to itself does.
        File.CreateSymbolicLink(file, file);

        Assert.Contains("could not be read", await Site.RefusalOfAsync("tier verify unreadable"));
        Assert.Contains("could not be read", await Site.RefusalOfAsync("tier discard-damaged unreadable --yes"));

        File.Delete(file);
        await File.WriteAllBytesAsync(file, content, Stop);
        Assert.Contains("Intact: 1 object", await Site.RunAsync("tier verify unreadable"));
    }

    [Fact]
    public async Task ADamagedObject_IsUploadedAgain_OrElseCanBeGivenUp_AlsoInACompactedTopic()
    {
        await Site.RunAsync("topics create mended -c remote.storage.enable=true -c segment.ms=1 -c cleanup.policy=compact");
        await Site.WriteAsync("mended", "a,b");
        await Poll.ForAsync(() => Site.RunAsync("tier verify mended"), text => text.Contains("1 object"));
        string folder = await FindFolderAsync("mended");
        File.Delete(Directory.GetFiles(folder).Single());

        ToolResult verified = await Site.TryAsync("tier verify mended");
        Assert.Equal((ExitCodes.Damaged, true), (verified.Code, verified.Out.Contains("uploaded again from a disk")));
        Assert.Contains("mended in the tier: 1 object, sound", (await Site.TryAsync("topics verify mended")).Done().Error);
        await Site.RunAsync("topics alter mended -c local.retention.bytes=0");
        await TieredSite.AwaitLocalStartAsync(Site, "mended", 2);
        Assert.Equal("0:a 1:b", await Site.ReadAsync("mended"));

        await File.WriteAllBytesAsync(Directory.GetFiles(folder).Single(), [1], Stop);
        Assert.Contains("discard-damaged", (await Site.TryAsync("tier verify mended")).Out);
        Assert.Equal(ExitCodes.Damaged, (await Site.TryAsync("topics verify mended")).Code);
        Assert.Contains("no disk has its records", (await Site.TryAsync("tier status mended")).Out);
        Assert.Contains("or add --yes.", await Site.RefusalOfAsync("tier discard-damaged mended"));
        Assert.Contains("given up", await Site.RunAsync("tier discard-damaged mended --yes"));
        Assert.DoesNotContain("no disk has its records", (await Site.TryAsync("tier status mended")).Out);
        await Site.WriteAsync("mended", "c");
        Assert.Equal("2:c", await Site.ReadAsync("mended"));
    }

    [Fact]
    public async Task TheRegistrysTopic_CannotBeTiered()
    {
        using var http = new HttpClient();
        using HttpResponseMessage registered = await http.PostAsJsonAsync(
            new Uri(Site.Server.HttpAddress, "/subjects/s/versions"),
            new { schema = "\"int\"" },
            Stop
        );
        registered.EnsureSuccessStatusCode();

        Assert.Contains("could lose schemas", await Site.RefusalOfAsync($"topics alter _schemas {TieredSite.NothingLocal}"));
    }

    [Fact]
    public async Task AChangeThatDeletesRecords_SaysHowMany_AndAsks()
    {
        await UploadAsync("asked", "a b");
        await Site.RunAsync("topics alter asked -c local.retention.bytes=-2");
        await Site.WriteAsync("asked", "c");

        Assert.Contains("deletes about 3 records of topic 'asked'", await DeclineAsync("topics alter asked -c retention.bytes=0"));
        Assert.Contains(
            "deletes about 2 records",
            await DeclineAsync("topics alter asked -c remote.storage.enable=false -c remote.log.delete.on.disable=true")
        );
        Assert.Contains("Of about 3 records", await DeclineAsync("topics alter asked -c cleanup.policy=compact"));
        await Site.RunAsync("topics alter asked -c cleanup.policy=compact,delete -c min.compaction.lag.ms=86400000 --yes");
        Assert.Contains("none without a key", await DeclineAsync("topics alter asked --delete-config min.compaction.lag.ms"));
        Assert.Contains("deletes about", await DeclineAsync("cluster config 1 --set log.retention.ms=0"));
        Assert.Equal("0:a 1:b 2:c", await Site.ReadAsync("asked"));
        Assert.Contains("sooner, although none is due yet", await DeclineAsync("topics alter asked -c retention.ms=3600000"));
        Assert.Equal("", (await Site.TryAsync("topics alter asked -c retention.ms=-1")).Done().Error);
        Assert.Contains("deletes about 3 records", (await Site.TryAsync("topics alter asked -c retention.ms=0 --yes")).Done().Error);

        async Task<string> DeclineAsync(string line)
        {
            using var errors = new StringWriter();
            var terminal = new Terminal(TextWriter.Null, errors, () => Stream.Null, false, TimeProvider.System) { ReadKey = () => 'n' };
            Assert.Equal(
                ExitCodes.Refused,
                await CommandLine.RunAsync([.. line.Split(' '), "--url", $"{Site.Server.HttpAddress}"], terminal, Stop)
            );
            return errors.ToString();
        }
    }

    [Fact]
    public async Task ACompactedTopic_IsCompactedInTheTier()
    {
        string folder = await UploadAsync("compacted", "a1 b1", "-c cleanup.policy=compact -c min.cleanable.dirty.ratio=0");

        await Site.WriteAsync("compacted", "a2 c1");

        await Poll.UntilAsync(async () => await Site.ReadAsync("compacted") == "1:b1 2:a2 3:c1" && Directory.GetFiles(folder).Length == 1);
    }

    [Fact]
    public async Task Librdkafka_ReadsPastManyObjectsThatCompactionHasEmptied()
    {
        await Site.RunAsync($"topics create emptied {TieredSite.NothingLocal} -c segment.bytes=100 -c min.cleanable.dirty.ratio=0");
        for (int i = 1; i <= 12; i++)
        {
            await Site.WriteAsync("emptied", $"a{i}");
            await TieredSite.AwaitLocalStartAsync(Site, "emptied", i);
        }

        await Site.RunAsync("topics alter emptied -c cleanup.policy=compact --yes");

        await Poll.UntilAsync(async () => await Site.ReadAsync("emptied") == "11:a12");
    }

    [Fact]
    public async Task TurningItOff_NeedsAConfirmation_AndKeepsOnlyLocalRecords()
    {
        string folder = await UploadAsync("off", "a b");
        Assert.Contains("Set local.retention.bytes to -2", await Site.RefusalOfAsync("topics alter off -c remote.log.copy.disable=true"));
        Assert.Contains("must not exceed", await Site.RefusalOfAsync("topics alter off -c local.retention.ms=2 -c retention.ms=1 --yes"));
        Assert.Contains("remote.log.delete.on.disable", await Site.RefusalOfAsync("topics alter off -c remote.storage.enable=false --yes"));
        await Site.RunAsync("topics alter off -c remote.log.copy.disable=true -c local.retention.bytes=-2");
        await Site.WriteAsync("off", "c");
        Assert.Equal("0:a 1:b 2:c", await Site.ReadAsync("off"));

        await Site.RunAsync("topics alter off -c remote.storage.enable=false -c remote.log.delete.on.disable=true --yes");

        await Poll.UntilAsync(() => !Directory.Exists(folder));
        Assert.Equal("2:c", await Site.ReadAsync("off"));
    }

    [Fact]
    public async Task AMirroredTopic_CanBeTiered_ButNotOnASiloWithoutATier()
    {
        Assert.Contains("--tier", (await plain.RunAsync(["topics", "create", "to-tier", "-c", "remote.storage.enable=true"])).Error);
        (await plain.RunAsync(["produce", "to-tier"], "a\n")).Done();
        await Site.RunAsync($"topics create to-tier {TieredSite.NothingLocal}");
        await Site.RunAsync($"mirror create old --kafka {plain.Silo.Kafka} --topic to-tier --exclude _schemas --groups false --acls false");
        await TieredSite.AwaitLocalStartAsync(Site, "to-tier", 1);
        // In a new epoch, the mirror compares the last batch, which is now in the tier.
        await Site.Partition("to-tier").BeginTerm();
        (await plain.RunAsync(["produce", "to-tier"], "b\n")).Done();

        await Site.RunAsync($"mirror promote old {MirrorTest.Patient}");
        await Site.RunAsync("mirror delete old");

        Assert.Equal("0:a 1:b", await Site.ReadAsync("to-tier"));
    }

    // Writes two records, and returns the partition's folder.
    private async Task<string> UploadAsync(string topic, string batches, string configs = "")
    {
        await Site.RunAsync($"topics create {topic} {TieredSite.NothingLocal} {configs}");
        await Site.WriteAsync(topic, batches);
        await TieredSite.AwaitLocalStartAsync(Site, topic, 2);
        return await FindFolderAsync(topic);
    }

    private async Task<string> FindFolderAsync(string topic)
    {
        TopicId id = (await Site.Server.Client.Topics.FindAsync(topic, Stop))!.TopicId;
        return Directory.GetDirectories(tiered.Tier.Path, $"{id}-0", SearchOption.AllDirectories).Single();
    }
}
