using System.Net;
using System.Text.Json.Nodes;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Cli.Tests;
using StreamCoord.Partitions;
using StreamCoord.TestSupport;
using StreamCoord.Topics;
using StreamCoord.ZNodes;
using static StreamCoord.Schemas.Tests.Serving.RegistryServer;

namespace StreamCoord.Schemas.Tests.Serving;

/// <summary>Tries to lose the registry's topic and its ids.</summary>
public sealed class ProtectionTests
{
    private const string Topic = "_schemas";

    [Fact]
    public async Task TheTopic_IsProtectedInEveryApi()
    {
        await using RegistryServer registry = await StartAsync();
        await registry.RegisterAsync("a", RecordOf("a"), "{'id':1}");

        await AssertKafkaRefusesAsync(registry);
        await AssertHttpRefusesAsync(registry);
        await AssertGrainsRefuseAsync(registry);
        await AssertZNodesAreIgnoredAsync(registry);

        await registry.ExpectAsync("GET /v1/topics/_schemas/partitions/0/records?offset=0", "{'records':[{'offset':0}]}");
        await registry.RegisterAsync("b", RecordOf("b"), "{'id':2}");
    }

    [Fact]
    public async Task AnotherRegistrysTopic_CanBeDeleted()
    {
        await using RegistryServer registry = await StartAsync();
        (await Tool.RunAsync(["topics", "create", Topic, "--config", "cleanup.policy=compact", "--url", registry.Url])).Done();
        using (IProducer<string, string> producer = new ProducerBuilder<string, string>(ConfigOf(registry)).Build())
        {
            await producer.ProduceAsync(Topic, new() { Key = """{"keytype":"NOOP","magic":0}""" }, TestContext.Current.CancellationToken);
        }
        await registry.RegisterAsync("a", RecordOf("a"), 42205);

        Assert.Equal(ErrorCode.None, (await TopicOf(registry).Delete()).Error);
    }

    [Fact]
    public async Task ATopicOfAnEarlierVersion_IsProtected_AndItsIdsContinueInAnotherTopic()
    {
        using var directory = new TemporaryDirectory();
        await using (RegistryServer earlier = await StartAsync(directory.Path))
        {
            await earlier.RegisterAsync("a", RecordOf("a"), "{'id':1}");
            await earlier.RegisterAsync("b", RecordOf("b"), "{'id':2}");
            await earlier.RegisterAsync(":.c:a", RecordOf("a"), "{'id':1}");
            Assert.True(
                (await TreeOf(earlier).RequestAsync(ZNodeCaller.Service, new DeleteTreeOperation("/streamcoord/schemas", 10))).IsOk
            );
        }
        await using (RegistryServer upgraded = await StartAsync(directory.Path))
        {
            await Poll.UntilAsync(async () =>
                await TreeOf(upgraded).RequestAsync(ZNodeCaller.Service, new GetChildrenOperation("/streamcoord/schemas"))
                    is { Names.Count: 2 }
            );
            Assert.Equal(ErrorCode.PolicyViolation, (await TopicOf(upgraded).Delete()).Error);
        }
        await using RegistryServer moved = await StartAsync(directory.Path, ("Schemas:Topic", "schemas-2"));

        Assert.Equal(ErrorCode.None, (await TopicOf(moved).Delete()).Error);
        await moved.RegisterAsync("c", RecordOf("c"), "{'id':3}");
        await moved.RegisterAsync(":.c:c", RecordOf("c"), "{'id':2}");
        await moved.RegisterAsync(":.d:c", RecordOf("c"), "{'id':1}");
    }

    private static ClientConfig ConfigOf(RegistryServer registry) => new() { BootstrapServers = registry.Server.BootstrapServers };

    private static ICoordination TreeOf(RegistryServer registry) => registry.Server.Services.GetRequiredService<ICoordination>();

    private static ITopicGrain TopicOf(RegistryServer registry) =>
        registry.Server.Services.GetRequiredService<IGrainFactory>().GetGrain<ITopicGrain>(Topic);

    private static async Task AssertKafkaRefusesAsync(RegistryServer registry)
    {
        using IAdminClient admin = new AdminClientBuilder(ConfigOf(registry)).Build();
        var resource = new ConfigResource { Type = ResourceType.Topic, Name = Topic };
        Error[] errors =
        [
            (await Assert.ThrowsAsync<DeleteTopicsException>(() => admin.DeleteTopicsAsync([Topic]))).Results[0].Error,
            (
                await Assert.ThrowsAsync<CreatePartitionsException>(() =>
                    admin.CreatePartitionsAsync([new() { Topic = Topic, IncreaseTo = 2 }])
                )
            )
                .Results[0]
                .Error,
            (await Assert.ThrowsAsync<AlterConfigsException>(() => admin.AlterConfigsAsync(new() { [resource] = [] }))).Results[0].Error,
        ];
        Assert.All(errors, error => Assert.Equal(Confluent.Kafka.ErrorCode.PolicyViolation, error.Code));
        await Assert.ThrowsAsync<DeleteRecordsException>(() => admin.DeleteRecordsAsync([new(Topic, 0, 1)]));
    }

    private static async Task AssertHttpRefusesAsync(RegistryServer registry)
    {
        ToolResult deletion = await Tool.RunAsync(["topics", "delete", Topic, "--yes", "--url", registry.Url]);
        Assert.Contains("internal topic of the schema registry", deletion.Error, StringComparison.Ordinal);
        using HttpResponseMessage records = await registry.Http.DeleteAsync("/v1/topics/_schemas/partitions/0/records?before=1");
        Assert.Equal(HttpStatusCode.BadRequest, records.StatusCode);

        // The console offers no deletion for an internal topic.
        await Poll.UntilAsync(async () =>
            (await registry.Http.GetStringAsync("/v1/topics?internal=true")).Contains(
                "\"_schemas\",\"is_internal\":true",
                StringComparison.Ordinal
            )
        );
        JsonNode? ordinary = await registry.ExpectAsync("GET /v1/topics", "{}");
        Assert.DoesNotContain(Topic, ordinary!.ToJsonString(), StringComparison.Ordinal);
    }

    private static async Task AssertGrainsRefuseAsync(RegistryServer registry)
    {
        IGrainFactory grains = registry.Server.Services.GetRequiredService<IGrainFactory>();
        Assert.Equal(ErrorCode.PolicyViolation, (await grains.GetGrain<IPartitionGrain>("_schemas/0").DeleteRecords(Offset.None)).Error);
        foreach (string partition in (string[])["__znodes/0", "__consumer_offsets/0", "__streamcoord_events/0"])
        {
            Assert.Equal(
                ErrorCode.InvalidTopicException,
                (await grains.GetGrain<IPartitionGrain>(partition).DeleteRecords(Offset.None)).Error
            );
        }
        ConfigChange[] harmful =
        [
            new("cleanup.policy", "compact,delete"),
            new("cleanup.policy", null),
            new("retention.ms", "1"),
            new("retention.bytes", "1"),
            new("delete.retention.ms", "0"),
            new("flush.messages", null),
            new("streamcoord.znodes.path", "/app"),
        ];
        foreach (ConfigChange change in harmful)
        {
            Assert.Equal(ErrorCode.PolicyViolation, (await TopicOf(registry).AlterConfigs([change], validateOnly: false)).Error);
        }
        ConfigChange[] harmless = [new("retention.ms", "-1"), new("segment.ms", "3600000"), new("min.insync.replicas", "1")];
        Assert.Equal(ErrorCode.None, (await TopicOf(registry).AlterConfigs(harmless, validateOnly: false)).Error);
    }

    private static async Task AssertZNodesAreIgnoredAsync(RegistryServer registry)
    {
        const string Request = "/admin/delete_topics/_schemas";
        ICoordination tree = TreeOf(registry);
        byte[] config = """{"version":1,"config":{"cleanup.policy":"delete"}}"""u8.ToArray();
        Assert.True((await tree.RequestAsync(ZNodeCaller.Anonymous, new SetDataOperation("/config/topics/_schemas", config))).IsOk);
        Assert.True((await tree.RequestAsync(ZNodeCaller.Anonymous, new CreateOperation(Request, null, AclEntry.Open))).IsOk);
        await Poll.UntilAsync(async () => !(await tree.RequestAsync(ZNodeCaller.Anonymous, new ExistsOperation(Request))).IsOk);

        // A change applies the config znode first.
        TopicReply changed = await TopicOf(registry).AlterConfigs([new ConfigChange("segment.ms", "7200000")], validateOnly: false);
        Assert.Equal("compact", changed.Topic!.Configs["cleanup.policy"]);
    }
}
