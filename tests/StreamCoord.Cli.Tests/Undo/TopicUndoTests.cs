using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Backups;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Cli.Tests.Tables;
using StreamCoord.Cli.Tests.Tiering;
using StreamCoord.Client;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.TestSupport;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Cli.Tests.Undo;

public sealed class TopicUndoTests(UndoSite fixture) : IClassFixture<UndoSite>
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private Site Site => fixture.Site;

    [Theory]
    [InlineData("by-tool", "topics delete by-tool")]
    [InlineData("by-znode", "znodes create /admin/delete_topics/by-znode")]
    public async Task ADeletedTopic_Returns_WithItsRecordsConfigsAndOffsets(string topic, string deletion)
    {
        await Site.RunAsync($"topics create {topic} -c retention.ms=123456789");
        await Site.WriteAsync(topic, "a b c");
        await Site.CommitAsync(topic + "-readers", topic, 2);

        await Site.RunAsync(deletion);

        await Poll.ForAsync(() => Site.OffsetAsync(topic + "-readers", topic), offset => offset == -1);
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, (await Site.Partition(topic).Describe()).Error);
        await Site.FindUndoAsync(topic);
        Assert.Matches($"Deleted topic {topic} .*127.0.0.1", await Site.RunAsync("undo"));
        Assert.Equal($"Restored topic {topic}.\n", await Site.UndoAsync(topic));
        await Site.WriteAsync(topic, "d");
        Assert.Equal("0:a 1:b 2:c 3:d", await Site.ReadAsync(topic));
        Assert.Equal(2, await Site.OffsetAsync(topic + "-readers", topic));
        Assert.Contains("123456789", await Site.RunAsync($"topics describe {topic}"), StringComparison.Ordinal);
        Assert.Empty(await Site.ListUndoAsync(topic));
    }

    [Fact]
    public async Task ATopicWhoseNameIsTaken_ReturnsUnderAnother_WithTheTransactionThatEndedMeanwhile()
    {
        await Site.RunAsync("topics create taken");
        await Site.CommitAsync("takers", "taken", 1);
        await using Producer producer = Site.Server.Client.CreateProducer(new() { TransactionalId = "taken" });
        await using ProducerTransaction transaction = await producer.BeginTransactionAsync(Stop);
        await producer.ProduceAsync("taken", OutgoingRecord.Of(null, "old"), Stop);
        await Site.RunAsync("topics delete taken");
        await Site.RunAsync("topics create taken");
        await Site.WriteAsync("taken", "new");
        await Site.CommitAsync("takers", "taken", 0);
        await transaction.CommitAsync(Stop);

        Assert.Contains(
            "exists already",
            await Site.RefusalOfAsync($"undo {await Site.FindUndoAsync("taken")} --as taken"),
            StringComparison.Ordinal
        );
        Assert.Equal("Restored topic taken-restored.\n", await Site.UndoAsync("taken"));

        await Poll.ForAsync(() => Site.ReadAsync("taken-restored"), read => read == "0:old");
        Assert.Equal("0:new", await Site.ReadAsync("taken"));
        Assert.Equal((0, 1), (await Site.OffsetAsync("takers", "taken"), await Site.OffsetAsync("takers", "taken-restored")));
    }

    [Theory]
    [InlineData("input", true)]
    [InlineData("stuck-input", false)]
    public async Task ADeletion_WaitsForTheOffsetsOfATransaction_OrAbortsIt(string topic, bool commits)
    {
        await Site.RunAsync($"topics create {topic}");
        await Site.WriteAsync(topic, "a b c");
        await Site.CommitAsync(topic, topic, 1);
        await using Producer producer = Site.Server.Client.CreateProducer(new() { TransactionalId = topic });
        await using ProducerTransaction transaction = await producer.BeginTransactionAsync(Stop);
        await transaction.SendOffsetsAsync(new(topic), [new(new(topic, 0), new(3), LeaderEpoch.Unknown, "")], Stop);

        Task deleting = Site.RunAsync($"topics delete {topic}");
        await Site.FindUndoAsync(topic);
        await (commits ? transaction.CommitAsync(Stop) : Task.CompletedTask);
        await deleting;

        string plan = await Site.UndoAsync(topic, "--dry-run");
        Assert.Contains("up to 3 record(s)", plan, StringComparison.Ordinal);
        Assert.DoesNotContain("was still open", plan, StringComparison.Ordinal);
        if (!commits)
        {
            await Assert.ThrowsAnyAsync<StreamCoordException>(async () => await transaction.CommitAsync(Stop));
        }
        await Site.UndoAsync(topic);
        Assert.Equal(commits ? 3 : 1, await Site.OffsetAsync(topic, topic));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ADirectoryWithoutTheMarkersOfANewCluster_HasUndoAndTheGuards()
    {
        using var data = new TemporaryDirectory();
        await using (Site first = await TableSite.StartAsync(data.Path))
        {
            await first.RunAsync("topics create input -c streamcoord.undo.ms=86400000");
            ICoordination tree = first.Server.Services.GetRequiredService<ICoordination>();
            foreach (string marker in (string[])["/streamcoord/guarded-from-start", "/streamcoord/undo-from-start"])
            {
                Assert.True((await tree.RequestAsync(ZNodeCaller.Service, new DeleteOperation(marker, -1))).IsOk);
            }
        }
        await using Site site = await TableSite.StartAsync(data.Path);
        await using Producer producer = site.Server.Client.CreateProducer(new() { TransactionalId = "app" });
        await producer.InitTransactionsAsync(Stop);
        ProducerTransaction transaction = await producer.BeginTransactionAsync(Stop);
        await transaction.SendOffsetsAsync(new("app"), [new(new("input", 0), Offset.Zero, LeaderEpoch.Unknown, null)], Stop);

        await site.RunAsync("topics delete input");

        Assert.DoesNotContain("was still open", await site.UndoAsync("input", "--dry-run"), StringComparison.Ordinal);
        await Assert.ThrowsAnyAsync<StreamCoordException>(async () => await transaction.CommitAsync(Stop));
    }

    [Fact]
    public async Task ACompactedTopic_KeepsItsTombstones_AfterItsReturn()
    {
        const string Configs = "-c cleanup.policy=compact -c delete.retention.ms=0 -c segment.bytes=100 -c min.cleanable.dirty.ratio=0";
        string[] topics = ["returned-keys", "other-keys"];
        foreach (string topic in topics)
        {
            await Site.RunAsync($"topics create {topic} {Configs}");
            await Site.WriteAsync(topic, "a");
            using var builder = new RecordBatchBuilder();
            builder.Append(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), "a"u8, NullableBytes.Null);
            Assert.Null((await Site.Partition(topic).Append(new(builder.Build(), RequiredAcks.All))).Message);
        }
        await Site.RunAsync("topics delete returned-keys");
        await Site.UndoAsync("returned-keys");

        await Poll.UntilAsync(async () =>
        {
            await CompactAsync();
            return (await Site.ReadAsync("other-keys")).Split(' ') is not (["0:a", ..] or ["1:", ..]);
        });
        await CompactAsync();

        Assert.StartsWith("1: ", await Site.ReadAsync("returned-keys"), StringComparison.Ordinal);

        async Task CompactAsync()
        {
            foreach (string topic in topics)
            {
                await Site.WriteAsync(topic, "b");
                await Site.Partition(topic).Maintain();
            }
        }
    }

    [Theory]
    [InlineData("purged", 86_400_000)]
    [InlineData("expired", 1)]
    [InlineData("never-kept", 0)]
    public async Task APurgedTopic_LeavesNoFiles_AndSparesItsSuccessor(string topic, int undoMs)
    {
        await Site.RunAsync($"topics create {topic} -c streamcoord.undo.ms={undoMs}");
        await Site.WriteAsync(topic, "old");
        string log = Path.Combine(
            Site.Server.DataDirectory,
            "logs",
            $"{(await Site.Group<ITopicGrain>(topic).Describe()).Topic!.TopicId}",
            "0"
        );
        Assert.True(Directory.Exists(log));
        await Site.RunAsync($"topics delete {topic} --yes");
        await Site.RunAsync($"topics create {topic}");
        await Site.WriteAsync(topic, "new");

        await (undoMs > 1 ? Site.UndoAsync(topic, "--purge --yes") : Task.CompletedTask);

        await Poll.UntilAsync(() => !Directory.Exists(log));
        Assert.Empty(await Site.ListUndoAsync(topic));
        Assert.Equal("0:new", await Site.ReadAsync(topic));
    }

    [Theory]
    [InlineData("jobs", "jobs")]
    [InlineData("tasks", "tasks-old")]
    public async Task AQueue_Continues_WhereItWas(string topic, string name)
    {
        await Site.RunAsync($"topics create {topic}");
        await Site.RunAsync($"queues create {topic}-workers --topic {topic}");
        await Site.WriteAsync(topic, "first second");
        await Site.RunAsync($"queues cancel {topic}-workers {topic}:0:0 --yes");
        await Site.RunAsync($"topics delete {topic}");
        await Site.RunAsync($"queues describe {topic}-workers");

        await Site.UndoAsync(topic, $"--as {name}");

        string taken = await Site.RunAsync($"queues take {topic}-workers {name}");
        Assert.Equal(
            (false, true),
            (taken.Contains("first", StringComparison.Ordinal), taken.Contains("second", StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task ABackup_DoesNotStoreTheNextTopicsRecords_UnderTheIdOfAKeptOne()
    {
        await Site.RunAsync("topics create copied");
        await Site.WriteAsync("copied", "old");
        await using IBackup backup = (await Site.Server.Services.GetRequiredService<IBackups>().BeginAsync()).Backup!;
        await Site.RunAsync("topics delete copied");
        await Site.RunAsync("topics create copied");
        await Site.WriteAsync("copied", "new");

        BackupFailedException failure = await Assert.ThrowsAsync<BackupFailedException>(() => backup.WriteAsync(Stream.Null, Stop));

        Assert.StartsWith("Topic 'copied' was deleted", failure.Message, StringComparison.Ordinal);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task TheTierAndTheTable_Return_AlsoAfterARestart()
    {
        using TemporaryDirectory tier = new(),
            data = new();
        await using (Site before = await UndoSite.StartAsync(tier.Path, data.Path))
        {
            await before.RunAsync($"topics create cold {TieredSite.NothingLocal} -c streamcoord.table=append");
            await before.WriteAsync("cold", "a b");
            await Poll.ForAsync(() => before.RunAsync("tables list"), list => list.Contains("running", StringComparison.Ordinal));
            await Poll.ForAsync(() => before.QueryAsync("cold"), rows => rows == "0:a 1:b");
            await TieredSite.AwaitLocalStartAsync(before, "cold", 2);
            await before.RunAsync("topics delete cold");
        }
        await using Site site = await UndoSite.StartAsync(tier.Path, data.Path);
        await site.RunAsync("tier unexplained --delete --yes");

        await site.UndoAsync("cold", "--as warm");

        await site.WriteAsync("warm", "c");
        Assert.Equal("0:a 1:b 2:c", await site.ReadAsync("warm"));
        await Poll.ForAsync(() => site.QueryAsync("warm"), rows => rows == "0:a 1:b 2:c");
        await site.RunAsync("topics delete warm");
        await site.UndoAsync("warm");
        await site.WriteAsync("warm", "d");
        await Poll.ForAsync(() => site.QueryAsync("warm"), rows => rows == "0:a 1:b 2:c 3:d");
        await TieredSite.AwaitLocalStartAsync(site, "warm", 4);
    }
}
