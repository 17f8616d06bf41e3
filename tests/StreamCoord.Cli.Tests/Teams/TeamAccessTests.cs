using System.Text.Json.Nodes;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StreamCoord.Client;
using StreamCoord.Grains;
using StreamCoord.TestSupport;
using StreamCoord.ZNodes;
using KafkaError = Confluent.Kafka.ErrorCode;

#pragma warning disable xUnit1051 // Apps make these calls without a token.

namespace StreamCoord.Cli.Tests.Teams;

/// <summary>A team's members use what it owns, and are refused what another team owns, over every protocol.</summary>
public sealed class TeamAccessTests(TeamSite site) : IClassFixture<TeamSite>
{
    [Fact]
    public async Task AMember_SeesItsOwnProblems_AndNoOthers()
    {
        string[] teams = [await site.AddTeamAsync("--max-stored 10"), await site.AddTeamAsync("--max-stored 10")];
        await Task.WhenAll(teams.Select(team => site.RunAsync(team, $"produce {team}.full", "more than ten bytes")));
        await Poll.ForAsync(() => site.TryAsync(null, "problems"), all => teams.All(all.Out.Contains));

        string seen = (await site.TryAsync(teams[0], "problems")).Out;

        Assert.Equal([true, false], teams.Select(seen.Contains));
    }

    [Fact]
    public async Task OverHttp_AMemberManagesItsOwn_AndIsRefusedTheOthers()
    {
        (string shop, string bank) = await AddTwoAsync();
        string schema = site.Data.Combine($"{shop}.avsc");
        await File.WriteAllTextAsync(schema, "\"string\"");
        string[] lines =
        [
            $"topics create {shop}.more",
            $"produce {shop}.more",
            $"topics alter {shop}.more --partitions 2 --config retention.ms=999999999 --yes",
            $"consume {shop}.orders --from-beginning --exit",
            $"consume {shop}.orders -g {shop}.billing --from-beginning -n 1",
            $"groups describe {shop}.billing",
            $"schemas register {shop}.orders-value -f {schema}",
            $"schemas get {shop}.orders-value",
            $"queues create {shop}.jobs --topic {shop}.orders",
            $"znodes get /{shop}/config",
            $"znodes set /{shop}/config changed",
            $"znodes create /{shop}/more",
            $"topics delete {shop}.more --yes",
            $"teams describe {shop}",
        ];

        foreach (string line in lines)
        {
            await site.RefuseAsync(
                bank,
                line,
                line.StartsWith("znodes", StringComparison.Ordinal) ? $"belongs to the team {shop}" : ", which needs ",
                "x"
            );
            await site.RunAsync(shop, line, "x");
        }

        Assert.Equal($"{bank}.orders\n", await site.RunAsync(bank, "topics list"));
        Assert.DoesNotContain(shop, await site.RunAsync(bank, "teams list"));
        await site.RefuseAsync(bank, $"produce {shop}.orders", $"topic '{shop}.orders', which needs Write", "x");
        await site.RefuseAsync(shop, $"teams set {shop} --max-partitions 1000", "the cluster, which needs Alter");
        await site.RefuseAsync(shop, "topics create unowned", "which needs Create");
    }

    [Fact]
    public async Task OverKafka_AMemberUsesItsTransactionsAndGroups_AndIsRefusedTheOthers()
    {
        (string shop, string bank) = await AddTwoAsync();
        TimeSpan limit = RealTime.Limit(seconds: 60);
        using IProducer<Null, string> own = Producer(shop, $"{shop}.writer");
        own.InitTransactions(limit);
        own.BeginTransaction();
        await own.ProduceAsync($"{shop}.orders", new() { Value = "second" });
        own.CommitTransaction(limit);

        Assert.Equal("secret", Read(shop, $"{shop}.billing", $"{shop}.orders"));
        Assert.Equal(
            KafkaError.TopicAuthorizationFailed,
            Assert.Throws<ConsumeException>(() => Read(bank, $"{bank}.audit", $"{shop}.orders")).Error.Code
        );
        using IProducer<Null, string> other = Producer(bank, null);
        var refused = await Assert.ThrowsAnyAsync<KafkaException>(() => other.ProduceAsync($"{shop}.orders", new() { Value = "x" }));
        Assert.Equal(KafkaError.TopicAuthorizationFailed, refused.Error.Code);
        using IAdminClient admin = new DependentAdminClientBuilder(other.Handle).Build();
        var creation = await Assert.ThrowsAsync<CreateTopicsException>(() => admin.CreateTopicsAsync([new() { Name = $"{shop}.more" }]));
        Assert.Equal("Authorization failed: the ACLs do not allow the operation Create.", creation.Results[0].Error.Reason);
        using IProducer<Null, string> fencing = Producer(bank, $"{shop}.writer");
        Assert.Equal(
            KafkaError.TransactionalIdAuthorizationFailed,
            Assert.ThrowsAny<KafkaException>(() => fencing.InitTransactions(limit)).Error.Code
        );

        IProducer<Null, string> Producer(string user, string? id) =>
            new ProducerBuilder<Null, string>(new ProducerConfig(site.KafkaOf(user)) { TransactionalId = id })
                .SetLogHandler((_, _) => { })
                .Build();

        string Read(string user, string group, string topic)
        {
            var config = new ConsumerConfig(site.KafkaOf(user))
            {
                GroupId = group,
                AutoOffsetReset = Confluent.Kafka.AutoOffsetReset.Earliest,
                EnableAutoCommit = false,
            };
            using IConsumer<Ignore, string> consumer = new ConsumerBuilder<Ignore, string>(config).Build();
            consumer.Subscribe(topic);
            ConsumeResult<Ignore, string> record = consumer.Consume(limit);
            consumer.Commit(record);
            return record.Message.Value;
        }
    }

    [Fact]
    public async Task OverZooKeeper_AMemberUsesItsSubtree_AndIsRefusedTheOthers()
    {
        (string shop, string bank) = await AddTwoAsync();

        string printed = await site.KazooAsync(
            bank,
            $"""
            for top in ['/{bank}', '/{shop}']:
                for call in [zk.get, lambda path: zk.set(path, b'x'), lambda path: zk.create(path + '2'), zk.delete]:
                    try: call(top + '/config'); print('ok', end=' ')
                    except Exception as refusal: print(type(refusal).__name__, end=' ')
            """
        );

        Assert.Equal("ok ok ok ok NoAuthError NoAuthError NoAuthError NoAuthError ", printed);
    }

    [Fact]
    public async Task OverGrains_AMemberUsesItsOwn_AndIsRefusedTheOthers()
    {
        (string shop, string bank) = await AddTwoAsync();
        using IHost app = await site.ConnectAsync(bank);
        IClusterClient grains = app.Services.GetRequiredService<IClusterClient>();

        await grains.GetGrain<ITopic>($"{bank}.orders").Produce(new("a", "b"));
        await grains.GetPartition($"{bank}.orders", 0).Commit($"{bank}.audit", 1);
        Assert.Equal("secret", (await grains.GetGrain<IZNode>($"/{bank}/config").Get()).Text);

        Func<Task>[] calls =
        [
            () => grains.GetGrain<ITopic>($"{shop}.orders").Produce(new("a", "b")),
            () => grains.GetPartition($"{shop}.orders", 0).Consume(0),
            () => grains.GetPartition($"{bank}.orders", 0).Commit($"{shop}.billing", 1),
        ];
        foreach (Func<Task> call in calls)
        {
            Assert.Contains($"do not allow User:{bank}", (await Assert.ThrowsAnyAsync<StreamCoordException>(call)).Message);
        }
        IZNode foreign = grains.GetGrain<IZNode>($"/{shop}/config");
        Assert.Equal(ZNodeError.NoAuth, (await Assert.ThrowsAsync<ZNodeException>(() => foreign.Get())).Error);
        Assert.Equal(ZNodeError.NoAuth, (await Assert.ThrowsAsync<ZNodeException>(() => foreign.Set("x"))).Error);
        await app.StopAsync();
    }

    [Fact]
    public async Task ASubtree_IsReservedForItsTeam_AndNotKeptByAMemberWhoLeaves()
    {
        (string shop, string bank) = (await site.AddTeamAsync(), await site.AddTeamAsync());
        await site.RunAsync(bank, $"znodes create -p /{bank}/a");
        await site.RunAsync(bank, $"znodes deleteall /{bank}");
        string deletion = await site.FindUndoAsync($"/{bank}");

        await site.RefuseAsync(bank, $"znodes create /{shop}", $"belongs to the team {shop}");
        await site.RefuseAsync(bank, $"undo {deletion} --as /{shop}", $"belongs to the team {shop}");
        await site.RunAsync(shop, $"znodes import /{shop}/imported", "{}");

        await site.RefuseAsync(bank, $"znodes get /{shop}/imported", $"belongs to the team {shop}");
        await site.RunAsync(null, $"roles revoke {shop} {shop}");
        await site.RefuseAsync(shop, $"znodes get /{shop}/imported", $"belongs to the team {shop}");
    }

    [Fact]
    public async Task AnExistingSubtree_IsRefused_UntilTheNamedCommandHandsItOver()
    {
        (string shop, string bank) = (await site.AddTeamAsync(), await site.AddTeamAsync());
        await site.RunAsync(bank, $"znodes create -p /old{shop}/a secret");
        string line = $"teams set {shop} --subtree /old{shop}";

        await site.RunAsync(null, (await site.TryAsync(null, line)).Error.Split("run: streamcoord ")[1].Split('\n')[0]);
        await site.RunAsync(null, line);

        Assert.Contains("secret", await site.RunAsync(shop, $"znodes get /old{shop}/a"));
        await site.RefuseAsync(bank, $"znodes get /old{shop}/a", $"belongs to the team {shop}");
        await site.RefuseAsync(null, $"teams set {bank} --subtree /old{shop}", $"belongs to the team '{shop}'");
        await site.RefuseAsync(null, $"teams set {bank} --subtree /config", "The service uses /config");
        await site.RefuseAsync(null, $"teams set {bank} --prefix {shop}.eu", $"of the team '{shop}'");
    }

    [Fact]
    public async Task AQueuesDeadLetters_StayInItsTeam_AndStoreNoAcl()
    {
        (string shop, string bank) = await AddTwoAsync();
        await site.RunAsync(shop, $"queues create {shop}.jobs --topic {shop}.orders");
        await site.RunAsync(bank, $"queues create {bank}.jobs --topic {bank}.orders");
        string job = await Poll.ForAsync(
            () => site.RunAsync(shop, $"queues take {shop}.jobs {shop}.orders"),
            taken => taken.Contains('\t')
        );
        string letters = $"consume dlq.{shop}.jobs --from-beginning --exit";

        await site.RunAsync(shop, $"queues reject {shop}.jobs {job.Split('\t')[0]}");

        await Poll.UntilAsync(async () => (await site.RunAsync(shop, letters)).Contains("secret"));
        await site.RefuseAsync(bank, letters, "which needs");
        await site.RefuseAsync(
            bank,
            $"queues config {bank}.jobs --set errors.deadletterqueue.topic.name=dlq.{shop}.jobs --yes",
            $"belongs to the team '{shop}'"
        );
        Assert.DoesNotContain(shop, await site.RunAsync(null, "acls list"));
    }

    [Fact]
    public async Task ADeletedTeam_KeepsItsData_AndGetsItBack()
    {
        (string shop, _) = await AddTwoAsync();
        string consume = $"consume {shop}.orders --from-beginning --exit";

        await site.RunAsync(null, $"teams delete {shop}");

        await site.RefuseAsync(shop, consume, "which needs");
        await site.RefuseAsync(shop, $"znodes get /{shop}/config", "belongs to the team");
        await site.RefuseAsync(null, $"teams delete {shop}", $"There is no team '{shop}'");
        await site.RunAsync(null, $"teams set {shop} --prefix {shop}. --subtree /{shop}");
        await site.RunAsync(null, $"teams set {shop}");
        Assert.Equal("secret\n", await site.RunAsync(shop, consume));
        Assert.Contains("secret", await site.RunAsync(shop, $"znodes get /{shop}/config"));
        string changes = await Poll.ForAsync(
            () => site.RunAsync(null, $"changes --kind team --filter {shop} --output json"),
            list => list.Split("\"action\"").Length > 3
        );
        Assert.Equal(
            ["Created", "Deleted", "Created"],
            JsonNode.Parse(changes)!["items"]!.AsArray().Select(change => (string?)change!["action"])
        );
    }

    [Fact]
    public async Task ATeamsTopic_ReturnsToIt_FromAnUndoAndFromABackup()
    {
        (string shop, string bank) = await AddTwoAsync();
        string archive = site.Data.Combine($"{shop}.tar");
        await site.RunAsync(null, $"cluster backup {archive}");
        await site.RunAsync(shop, $"topics delete {shop}.orders --yes");
        string deletion = await site.FindUndoAsync($"{shop}.orders");

        await site.RefuseAsync(bank, $"undo {deletion} --as {bank}.taken", "There is no change");
        await site.RunAsync(shop, $"undo {deletion}");
        await site.RunAsync(null, $"backups restore {archive} --topic {shop}.orders --as {shop}.restored");

        Assert.Equal(
            "secret\nsecret\n",
            await site.RunAsync(shop, $"consume {shop}.orders {shop}.restored --from-beginning --exit --format %s\\n")
        );
        Assert.DoesNotContain(shop, await site.RunAsync(null, "acls list"));
    }

    // Each has a record in the topic 'orders' and the znode 'config'.
    private async Task<(string, string)> AddTwoAsync()
    {
        string[] teams = await Task.WhenAll(site.AddTeamAsync(), site.AddTeamAsync());
        foreach (string team in teams)
        {
            await site.RunAsync(team, $"produce {team}.orders", "secret");
            await site.RunAsync(team, $"znodes create -p /{team}/config secret");
        }
        return (teams[0], teams[1]);
    }
}
