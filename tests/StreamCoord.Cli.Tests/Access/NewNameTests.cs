using System.Net;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Cli.Tests.Consumers;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Cli.Tests.Undo;
using StreamCoord.Client;
using StreamCoord.Partitions;
using StreamCoord.TestSupport;
using static StreamCoord.Cli.Tests.Access.UserRequests;

namespace StreamCoord.Cli.Tests.Access;

/// <summary>
/// Every way in which the service gives records a new name, for a topic that alice may use and bob may not, in a cluster where a name
/// without ACLs is open. Add a new way here.
/// </summary>
public sealed class NewNameTests(NewNameTests.Server server) : IClassFixture<NewNameTests.Server>, IAsyncLifetime
{
    private readonly TemporaryDirectory _files = new();
    private readonly string _group = $"g{Guid.NewGuid():n}";

    public enum Way
    {
        Undo,
        UndoAs,
        RestoreAs,
        QueueLetters,
        ConsumerLetters,
        ConsumerRedrive,
        Table,
        TableWithoutDots,
        TableOfErrors,
        TableUndoneAs,
    }

    public static TheoryData<Way> Ways => [.. Enum.GetValues<Way>()];

    private Site Site => server.Site;

    private string Topic => $"{_group}.orders";

    private string Letters => $"dlq.{_group}";

    public async ValueTask InitializeAsync()
    {
        await Site.RunAsync($"topics create {Topic}");
        await Site.WriteAsync(Topic, "bad-secret");
    }

    public ValueTask DisposeAsync()
    {
        _files.Dispose();
        return default;
    }

    [Theory, MemberData(nameof(Ways))]
    public async Task TheCopy_IsAsPrivateAsTheOriginal(Way way)
    {
        await AllowAsync("alice", Topic);

        await AssertPrivateAsync(await RenameAsync(way));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task TheRecordsThatAResyncSaves_AreAsPrivateAsTheOriginal()
    {
        await AllowAsync("alice", Topic);
        await using Site spare = await Site.StartAsync();
        await spare.RunAsync($"mirror create {_group} --kafka {Site.Kafka} --topic {Topic}");
        await spare.RunAsync($"mirror sync {_group} {MirrorTest.Patient}");
        await spare.RunAsync($"mirror failover {_group} {MirrorTest.Patient} --yes");
        await Site.WriteAsync(Topic, "lost");

        await Site.RunAsync($"mirror create {_group} --kafka {spare.Kafka} --topic {Topic}");
        await Site.RunAsync($"mirror resync {_group} {MirrorTest.Patient} --yes");

        await AssertPrivateAsync(RecordsOf($"{Topic}.unmirrored"));
    }

    [Fact]
    public async Task AclsThatADeadLetterTopicHas_StayAsTheyAre()
    {
        await AllowAsync("alice", Topic);
        await AllowAsync("bob", Letters);

        string path = await RenameAsync(Way.QueueLetters);

        Assert.Equal(HttpStatusCode.OK, (await Site.AskAsync("bob", path)).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await Site.AskAsync("alice", path)).Status);
    }

    [Theory, InlineData(Way.QueueLetters), InlineData(Way.ConsumerLetters), InlineData(Way.ConsumerRedrive)]
    public async Task AnAclForManyTopics_DoesNotLiftADenialOfTheOriginal(Way way)
    {
        foreach (string prefix in new[] { Letters, $"redrive.{_group}" })
        {
            await Site.RunAsync($"acls add --principal User:* --operation all --topic {prefix} --prefixed");
        }
        await AllowAsync("alice", Topic);
        await Site.RunAsync($"acls add --principal bob --operation read --topic {Topic} --deny");

        await AssertPrivateAsync(await RenameAsync(way));
    }

    [Fact]
    public async Task TheAppOfAGroup_MayStillWriteItsLetters()
    {
        await AllowAsync("alice", Topic);
        await Site.RunAsync($"acls add --principal User:* --operation write --topic {Topic} --deny");

        await RenameAsync(Way.ConsumerLetters);

        Assert.Contains("alice may Write", (await Site.TryAsync($"explain access alice write topic {Letters}")).Out);
        Assert.Contains("bob may not Write", (await Site.TryAsync($"explain access bob write topic {Letters}")).Out);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task TheLettersOfAnOpenTopic_StayOpen_UntilItGetsAcls()
    {
        string path = await RenameAsync(Way.QueueLetters);
        Assert.Equal(HttpStatusCode.OK, (await Site.AskAsync("bob", path)).Status);

        await AllowAsync("alice", Topic);

        await Poll.UntilAsync(async () => (await Site.AskAsync("bob", path)).Status == HttpStatusCode.Forbidden);
        await AssertPrivateAsync(path);
    }

    private async Task AssertPrivateAsync(string path)
    {
        await Poll.ForAsync(() => Site.AskAsync("alice", path), answer => answer.Status == HttpStatusCode.OK);
        // An alias of a table is not found by those who may not read the topic.
        Assert.Contains((await Site.AskAsync("bob", path)).Status, (HttpStatusCode[])[HttpStatusCode.Forbidden, HttpStatusCode.NotFound]);
    }

    private Task<string> AllowAsync(string user, string topic) =>
        Site.RunAsync($"acls add --principal {user} --operation read --topic {topic}");

    // Returns where the records can then be read.
    private async Task<string> RenameAsync(Way way)
    {
        const string Tables = "/iceberg/v1/namespaces";
        switch (way)
        {
            case Way.Undo:
                await Site.RunAsync($"topics delete {Topic} --yes");
                await Site.RunAsync($"topics create {Topic}");
                await Site.UndoAsync(Topic);
                return RecordsOf($"{Topic}-restored");
            case Way.UndoAs:
                await Site.RunAsync($"topics delete {Topic} --yes");
                await Site.UndoAsync(Topic, $"--as {_group}");
                return RecordsOf(_group);
            case Way.RestoreAs:
                await Site.RunAsync($"cluster backup {_files.Combine("backup.tar")}");
                await Site.RunAsync($"backups restore {_files.Combine("backup.tar")} --topic {Topic} --as {_group}");
                return RecordsOf(_group);
            case Way.QueueLetters:
                await Site.RunAsync($"queues create {_group} --topic {Topic}");
                string job = await Poll.ForAsync(() => Site.RunAsync($"queues take {_group} {Topic}"), taken => taken.Contains('\t'));
                await Site.RunAsync($"queues reject {_group} {job.Split('\t')[0]}");
                await AwaitLetterAsync();
                return RecordsOf(Letters);
            case Way.ConsumerLetters or Way.ConsumerRedrive:
                return await FailInAppAsync(redrives: way == Way.ConsumerRedrive);
            case Way.Table or Way.TableWithoutDots or Way.TableOfErrors:
                await Site.RunAsync($"topics alter {Topic} -c streamcoord.table=append");
                return $"{Tables}/{(way == Way.TableOfErrors ? "errors" : "default")}/tables/"
                    + (way == Way.TableWithoutDots ? Topic.Replace('.', '_') : Topic);
            case Way.TableUndoneAs:
                await AssertPrivateAsync(await RenameAsync(Way.Table));
                await RenameAsync(Way.UndoAs);
                return $"{Tables}/default/tables/{_group}";
            default:
                throw new ArgumentOutOfRangeException(nameof(way));
        }
    }

    private async Task<string> FailInAppAsync(bool redrives)
    {
        await using BillingApp app = await BillingApp.StartAsync(
            services => services.AddSingleton(Site.Server.Client),
            _group,
            Topic,
            options => options.OnFailure = FailurePolicy.DeadLetter
        );
        await AwaitLetterAsync();
        if (!redrives)
        {
            return RecordsOf(Letters);
        }
        await Poll.ForAsync(() => Site.TryAsync($"groups redrive {_group}"), result => result.Out.Contains("Put 1 record back."));
        return RecordsOf($"redrive.{_group}.{Topic}").Replace("offset=0", "offset=earliest");
    }

    // Not with the tool, whose listing of letters would close their topic too.
    private Task<OffsetReply> AwaitLetterAsync() =>
        Poll.ForAsync(() => Site.Partition(Letters).FindOffset(OffsetTimestamps.Latest), end => end.Offset.Value > 0);

    public sealed class Server : IAsyncLifetime
    {
        internal Site Site { get; private set; } = null!;

        public async ValueTask InitializeAsync() =>
            Site = await Site.StartAsync(
                WithUsers(
                    data: null,
                    ("Topics:Defaults", "streamcoord.undo.ms=86400000"),
                    ("Tables:FreshWaitMs", "120000"),
                    ("Groups:ConsumerHeartbeatIntervalMsMin", "50"),
                    ("Groups:ConsumerHeartbeatIntervalMs", "50")
                )
            );

        public ValueTask DisposeAsync() => Site.DisposeAsync();
    }
}
