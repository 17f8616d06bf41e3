using System.Net;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using StreamCoord.Api.Models;
using StreamCoord.TestSupport;
using StreamCoord.Topics;

namespace StreamCoord.Silo.Tests.Events;

public sealed class AuditTests(AuditedServer silo) : IClassFixture<AuditedServer>
{
    private static readonly TimeSpan Limit = RealTime.Limit(seconds: 20);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private string Cluster => $"/v3/clusters/{silo.Server.ClusterId}";

    [Fact]
    public async Task KafkaChanges_AreListedWithTheirUser()
    {
        using IAdminClient admin = new AdminClientBuilder(silo.Kafka()).Build();
        await admin.CreateTopicsAsync([new() { Name = "life-dry" }], new() { ValidateOnly = true });
        await admin.CreateTopicsAsync([new() { Name = "life", NumPartitions = 1 }]);
        await silo.ChangeAsync("POST", $"{Cluster}/topics/life/records", """{"value":{"type":"STRING","data":"x"}}""");
        await admin.CreatePartitionsAsync([new() { Topic = "life", IncreaseTo = 2 }]);
        await admin.IncrementalAlterConfigsAsync(
            new() { [new() { Type = ResourceType.Topic, Name = "life" }] = [new() { Name = "retention.ms", Value = "9000" }] }
        );
        await admin.DeleteRecordsAsync([new("life", 0, 1)]);
        foreach (int offset in (int[])[5, 6, 2])
        {
            await admin.AlterConsumerGroupOffsetsAsync([new("life", [new("life", 0, offset)])]);
        }
        await admin.DeleteGroupsAsync(["life"]);
        await admin.DeleteTopicsAsync(["life"]);

        Change[] changes = [.. (await silo.ListAsync<Change>("/v1/changes?filter=life")).Reverse()];

        Assert.Equal(
            [
                "Created",
                "Added partitions to",
                "Configured",
                "Deleted records of",
                "Reset the offsets of",
                "Reset the offsets of",
                "Deleted offsets of",
                "Deleted",
                "Deleted",
            ],
            changes.Select(change => change.Action)
        );
        Assert.All(changes, change => Assert.Equal(new Actor("admin", "127.0.0.1", "kafka"), change.Actor));
        Assert.Equal($"{changes[2].Before}\nretention.ms=9000", changes[2].After);
        Assert.Equal(("6", "2"), (changes[5].Before!.Split('=')[1], changes[5].After!.Split('=')[1]));
    }

    [Fact]
    public async Task Changes_SurviveARestart_WithoutCredentials()
    {
        using var directory = new TemporaryDirectory();
        await using (var first = new AuditedServer { DataDirectory = directory.Path })
        {
            await first.InitializeAsync();
            await first.ChangeAsync("PUT", "/v1/users/carol", """{"password":"hunter2"}""");
            await first.ChangeAsync("PATCH", "/v1/quotas", """{"user":"carol","limits":{"producer_byte_rate":7}}""");
            await first.ChangeAsync("POST", "/v1/backups");
            await first.ChangeAsync("POST", "/v1/znodes/kept");
        }
        await using var second = new AuditedServer { DataDirectory = directory.Path };
        await second.InitializeAsync();

        IReadOnlyList<Change> changes = await second.ListAsync<Change>("/v1/changes");

        Assert.Equal(["znode", "cluster", "quota", "user"], changes.Select(change => change.Subject.Kind));
        Assert.Equal(["producer_byte_rate=7", "SCRAM-SHA-256\nSCRAM-SHA-512"], changes.Skip(2).Select(change => change.After));
        Assert.Equal(new Actor("admin", "127.0.0.1", "console"), changes[^1].Actor);
        Assert.Equal("digest:admin", (await second.GetAsync<ZNodeHistory>("/v1/tree/history?path=/kept")).Versions[0].Actor?.User);
    }

    [Fact]
    public async Task Events_AreShownOnlyWithPermission()
    {
        await silo.ChangeAsync("POST", $"{Cluster}/topics", """{"topic_name":"payroll"}""");
        Assert.Equal(HttpStatusCode.Forbidden, (await silo.SendAsync("GET", "/v1/changes", user: "bob")).Status);
        await AddAclAsync("bob", "ALLOW", "CLUSTER", "kafka-cluster");
        Assert.Empty(await silo.ListAsync<Change>("/v1/changes?kind=topic", "bob"));
        Assert.DoesNotContain(await silo.ListAsync<Subject>("/v1/names?filter=payroll", "bob"), name => name.Kind == "topic");

        await AddAclAsync("bob", "ALLOW", "TOPIC", "payroll");

        Assert.Null(Assert.Single(await silo.ListAsync<Change>("/v1/changes?kind=topic", "bob")).After);
        Assert.Equal(new Subject("topic", "payroll"), (await silo.ListAsync<Subject>("/v1/names?filter=PAYR", "bob"))[0]);
        Assert.Equal("Allow User:bob to Describe from *", (await silo.ListAsync<Change>("/v1/changes?kind=acl"))[0].After);
        Assert.Equal(
            HttpStatusCode.Forbidden,
            (await silo.SendAsync("GET", $"/v1/topics/{JournalTopics.Events}/partitions/0/records")).Status
        );
        Assert.Equal(HttpStatusCode.BadRequest, (await silo.SendAsync("DELETE", $"{Cluster}/topics/{JournalTopics.Events}")).Status);
    }

    [Fact]
    public async Task Denial_IsRecordedOnceWithItsRule()
    {
        await AddAclAsync("alice", "DENY", "TOPIC", "vault");
        using IAdminClient alice = new AdminClientBuilder(silo.Kafka("alice")).Build();
        alice.GetMetadata(Limit);
        alice.GetMetadata("vault", Limit);
        alice.GetMetadata("vault", Limit);

        Explanation why = await silo.GetAsync<Explanation>("/v1/explain/access?user=alice&operation=describe&resource_name=vault");

        Assert.Equal(
            "User:alice may not Describe Topic vault, because of the ACL 'Deny User:alice to Describe from * on Topic vault'.",
            why.Summary
        );
        Assert.Equal($"Denied a request from 127.0.0.1: {why.Summary}", Assert.Single(why.Events).Message);
    }

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public async Task Group_IsExplainedByItsTransactionAndMembers(GroupProtocol protocol)
    {
        string name = $"billing-{protocol}";
        await silo.ChangeAsync("POST", $"{Cluster}/topics", $$"""{"topic_name":"{{name}}","partitions_count":1}""");
        using IProducer<Null, int> producer = new ProducerBuilder<Null, int>(
            new ProducerConfig(silo.Kafka()) { TransactionalId = name }
        ).Build();
        producer.InitTransactions(Limit);
        producer.BeginTransaction();
        await producer.ProduceAsync(name, new() { Value = 1 }, Stop);
        producer.CommitTransaction();
        producer.BeginTransaction();
        await producer.ProduceAsync(name, new() { Value = 2 }, Stop);
        using IConsumer<Null, int> consumer = new ConsumerBuilder<Null, int>(
            new ConsumerConfig(silo.Kafka())
            {
                GroupId = name,
                GroupProtocol = protocol,
                AutoOffsetReset = AutoOffsetReset.Earliest,
            }
        ).Build();
        consumer.Subscribe(name);
        consumer.Commit(consumer.Consume(Limit));

        Assert.Matches($"wait for transaction '{name}'", (await silo.GetAsync<Explanation>($"/v1/explain/groups/{name}")).Summary);
        consumer.Close();

        Explanation why = await silo.AwaitAsync<Explanation>($"/v1/explain/groups/{name}", why =>
            why.Events.Count > 1 && why.Summary.EndsWith("no members.", StringComparison.Ordinal)
        );
        Assert.Matches("rdkafka.* at 127.0.0.1 left", why.Events[0].Message);
        Assert.Matches("rdkafka.* at 127.0.0.1 joined", why.Events[^1].Message);
    }

    private Task<string> AddAclAsync(string user, string permission, string type, string name) =>
        silo.ChangeAsync(
            "POST",
            $"{Cluster}/acls",
            $$"""
            {"resource_type":"{{type}}","resource_name":"{{name}}","pattern_type":"LITERAL",
             "principal":"User:{{user}}","host":"*","operation":"DESCRIBE","permission":"{{permission}}"}
            """
        );
}
