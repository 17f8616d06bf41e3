using System.Reflection;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Events;
using StreamCoord.Groups;
using StreamCoord.Shares;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Undo;

/// <summary>Undoes changes of offsets and deletions of znodes.</summary>
public sealed class HistoryUndoTests(UndoSite fixture) : IClassFixture<UndoSite>
{
    private Site Site => fixture.Site;

    [Theory]
    [InlineData("reset", "groups reset-offsets reset --to-latest --execute")]
    [InlineData("deleted", "groups delete deleted")]
    public async Task Offsets_Return_ButReplaceNewerOnesOnlyOnRequest(string name, string mistake)
    {
        await Site.RunAsync($"topics create {name}");
        await Site.WriteAsync(name, "a b c");
        await Site.CommitAsync(name, name, 1);
        await Site.RunAsync(mistake);
        await Site.UndoAsync(name);
        Assert.Equal(1, await Site.OffsetAsync(name, name));

        await Site.RunAsync(mistake);
        string id = await Site.FindUndoAsync(name);
        await Site.CommitAsync(name, name, 2);

        Assert.Contains("--overwrite", await Site.RefusalOfAsync($"undo {id} --yes"), StringComparison.Ordinal);
        Assert.Equal(2, await Site.OffsetAsync(name, name));
        await Site.RunAsync($"undo {id} --overwrite");
        Assert.Equal(1, await Site.OffsetAsync(name, name));
        Assert.DoesNotContain(id, await Site.ListUndoAsync(name));
    }

    [Theory]
    [InlineData("marked-group", "groups delete marked-group", "marked-group")]
    [InlineData("marked-topic", "topics delete marked-topic-input", "marked-topic-input")]
    public async Task TheOffsetOfAProcessor_Returns_WithItsMark(string group, string mistake, string subject)
    {
        await Site.RunAsync($"topics create {group}-input --partitions 1");
        var offset = new OffsetToCommit(new($"{group}-input", 0), Offset.Zero, LeaderEpoch.Unknown, null);
        // Only processors and stream providers can set the mark.
        PropertyInfo mark = typeof(OffsetToCommit).GetProperty("Reading", BindingFlags.Instance | BindingFlags.NonPublic)!;
        mark.SetValue(offset, Activator.CreateInstance(mark.PropertyType, 1, Offset.None));
        await Site.Group<IConsumerGroupGrain>(group).CommitOffsets(new(-1, "", null, -1, [offset]));
        await Site.RunAsync(mistake);

        await Site.UndoAsync(subject);

        // The mark that keeps the offset from expiring also has the number of partitions.
        await Site.RunAsync($"topics alter {group}-input --partitions 2 --yes");
        await Poll.ForAsync(
            () => Site.TryAsync("problems"),
            result => result.Out.Contains($"'{group}' reads only 1", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Offsets_ThatFillSeveralEvents_ReturnTogether_ButNeverToAnotherTopic()
    {
        string topic = new('w', 240);
        await Site.RunAsync($"topics create {topic} --partitions 100");
        IConsumerGroupGrain group = Site.Group<IConsumerGroupGrain>("wide");
        await group.CommitOffsets(
            new(
                -1,
                "",
                null,
                -1,
                [.. Enumerable.Range(0, 100).Select(i => new OffsetToCommit(new(topic, i), new(i), LeaderEpoch.Unknown, null))]
            )
        );
        await Site.RunAsync("groups delete wide");

        await Site.UndoAsync("wide");

        Assert.Equal(100, (await group.FetchOffsets(null)).Offsets.Count(each => each.Offset.Value == each.Partition.Partition));
        await Site.RunAsync("groups delete wide");
        await Site.RunAsync($"topics delete {topic}");
        await Site.RunAsync($"topics create {topic}");
        await Poll.ForAsync(
            async () => await Site.TryAsync($"undo {await Site.FindUndoAsync("wide")} --dry-run"),
            result => result.Error.Contains("Undo its deletion first", StringComparison.Ordinal)
        );
        await Site.UndoAsync(topic, "--as narrow");
        await Poll.ForAsync(() => Site.TryAsync("topics list --long"), result => result.Out.Contains("narrow", StringComparison.Ordinal));
        await Site.UndoAsync("wide");
        Assert.Equal((-1, 0), (await Site.OffsetAsync("wide", topic), await Site.OffsetAsync("wide", "narrow")));
    }

    [Theory]
    [InlineData("ahead", 9)]
    [InlineData("back", 0)]
    public async Task AReset_ThatCameAsOneCommitForEachPartition_IsUndoneWhole(string name, long to)
    {
        await Site.RunAsync($"topics create {name} --partitions 12");
        IConsumerGroupGrain group = Site.Group<IConsumerGroupGrain>(name);
        OffsetToCommit[] former = [.. Enumerable.Range(1, 11).Select(i => new OffsetToCommit(new(name, i), new(5), new(0), $"note {i}"))];
        await group.CommitOffsets(new(-1, "", null, -1, former));
        await Task.Run(
            async () =>
            {
                Origin.Current = new("alice", "127.0.0.1", "PLAINTEXT");
                for (int i = 0; i < 12; i++)
                {
                    await group.CommitOffsets(new(-1, "", null, -1, [new(new(name, i), new(to), LeaderEpoch.Unknown, null)]));
                }
            },
            TestContext.Current.CancellationToken
        );

        await Site.RunAsync($"undo {Assert.Single(await Site.ListUndoAsync(name))}");

        // Partition 0 had no offset.
        Assert.Equal(
            former.Select(each => (each.Partition, each.Offset, each.Metadata)),
            (await group.FetchOffsets(null))
                .Offsets.OrderBy(each => each.Partition.Partition)
                .Select(each => (each.Partition, each.Offset, (string?)each.Metadata))
        );
    }

    [Theory]
    [InlineData("gone", "queues delete gone")]
    [InlineData("rewound", "queues reset rewound rewound-jobs --to earliest")]
    public async Task AQueue_GetsBackItsJobsAndLetters(string queue, string mistake)
    {
        string before = await FillQueueAsync(Site, queue);
        await Site.RunAsync(mistake);

        Assert.Empty(await Site.ListUndoAsync($"{queue}.redrive"));
        string id = await Site.FindUndoAsync(queue);
        await Site.RunAsync($"undo {id}");

        Assert.Equal(before, await DescribeQueueAsync(Site, queue));
        Assert.DoesNotContain(id, await Site.ListUndoAsync(queue));
        Assert.Matches(@"^\S+\t1\tf\tfresh\n$", await Site.RunAsync($"queues take {queue} {queue}-jobs -n 9"));
    }

    [Fact]
    public async Task AQueue_ThatAWorkerHasStartedAgain_IsReplacedOnlyOnRequest()
    {
        string before = await FillQueueAsync(Site, "busy");
        await Site.RunAsync("queues delete busy");
        await Site.RunAsync("queues take busy busy-jobs");
        string id = await Site.FindUndoAsync("busy");

        Assert.Contains("--overwrite", await Site.RefusalOfAsync($"undo {id} --yes"), StringComparison.Ordinal);
        await Site.RunAsync($"undo {id} --overwrite");

        Assert.Equal(before, await DescribeQueueAsync(Site, "busy"));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task OffsetsAndQueues_Return_AlsoAfterARestart()
    {
        using TemporaryDirectory tier = new(),
            data = new();
        string before;
        await using (Site first = await UndoSite.StartAsync(tier.Path, data.Path))
        {
            before = await FillQueueAsync(first, "workers");
            await first.CommitAsync("readers", "workers-jobs", 2);
            await first.RunAsync("queues delete workers");
            await first.RunAsync("groups delete readers");
        }
        await using Site site = await UndoSite.StartAsync(tier.Path, data.Path);

        await site.UndoAsync("workers");
        await site.UndoAsync("readers");

        Assert.Equal(before, await DescribeQueueAsync(site, "workers"));
        FetchedOffset offset = Assert.Single((await site.Group<IConsumerGroupGrain>("readers").FetchOffsets(null)).Offsets);
        Assert.Equal((2, "note"), (offset.Offset.Value, offset.Metadata));
    }

    [Fact]
    public async Task ASubtree_Returns_WithItsDataAndVersions()
    {
        await Site.RunAsync("znodes create /app/db/main replaced -p");
        await Site.RunAsync("znodes delete /app/db/main");
        await Site.RunAsync("znodes create /app/db/main a -p");
        await Site.RunAsync("znodes set /app/db/main b");
        await Site.RunAsync("znodes create /application other");
        string before = await Site.RunAsync("znodes get /app/db/main -s");
        await Site.RunAsync("znodes deleteall /app");

        Assert.Empty(await Site.ListUndoAsync("/app/db"));
        Assert.Contains("3 znode(s)", await Site.UndoAsync("/app", "--dry-run"), StringComparison.Ordinal);
        await Site.UndoAsync("/app");

        Assert.Equal(before, await Site.RunAsync("znodes get /app/db/main -s"));
        Assert.Empty(await Site.ListUndoAsync("/app"));
    }

    [Fact]
    public async Task AZNode_ThatExistsAgain_KeepsItsData_AndNumbersItsChildrenAfterTheReturnedOnes()
    {
        await Site.RunAsync("znodes create /queue old");
        for (int i = 0; i < 3; i++)
        {
            await Site.RunAsync("znodes create /queue/job- a -s");
        }
        await Site.RunAsync("znodes deleteall /queue");
        await Site.RunAsync("znodes create /queue new");

        await Site.UndoAsync("/queue");
        await Site.RunAsync($"undo {Assert.Single(await Site.ListUndoAsync("/queue"))} --as /old-queue");

        Assert.Equal("old", (await Site.RunAsync("znodes get /old-queue")).Trim());
        Assert.Equal("new", (await Site.RunAsync("znodes get /queue")).Trim());
        Assert.Contains("job-0000000003", await Site.RunAsync("znodes create /queue/job- a -s"), StringComparison.Ordinal);
    }

    // Leaves a delayed, a finished, a dead and an unread job.
    private static async Task<string> FillQueueAsync(Site site, string queue)
    {
        await site.RunAsync($"queues create {queue} --topic {queue}-jobs");
        await site.WriteAsync($"{queue}-jobs", "later done broken");
        string[] receipts =
        [
            .. (await site.RunAsync($"queues take {queue} {queue}-jobs -n 3")).Split('\n').Select(line => line.Split('\t')[0]),
        ];
        await site.RunAsync($"queues retry {queue} {receipts[0]} --delay 2d");
        await site.RunAsync($"queues complete {queue} {receipts[1]}");
        await site.RunAsync($"queues reject {queue} {receipts[2]}");
        await site.WriteAsync($"{queue}-jobs", "fresh");
        return await Poll.ForAsync(() => DescribeQueueAsync(site, queue), state => state == "(0, 2, 1) (0, 1, 0)");
    }

    // The start, the depth and the waiting jobs, of the queue and of its dead letters.
    private static async Task<string> DescribeQueueAsync(Site site, string queue)
    {
        ShareProgressReply[] replies =
        [
            await site.Group<IShareGroupGrain>(queue).DescribeProgress(),
            await site.Group<IShareGroupGrain>($"{queue}.redrive").DescribeProgress(),
        ];
        return string.Join(' ', replies.SelectMany(reply => reply.Partitions).Select(each => (each.Start, each.Depth, each.Waiting)));
    }
}
