using StreamCoord.Conformance.Tests.Kafka.Librdkafka;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Conformance.Tests.Kafka.Apache;

/// <summary>Tests the scripts in Kafka's bin/. Some of them exit with 0 after an error, so each change is read back.</summary>
public sealed class KafkaToolTests(SharedSilo shared, KafkaPrograms kafka) : NeedsKafka
{
    [Fact]
    public async Task Topics_CreatesGrowsDescribesAndDeletes()
    {
        string topic = shared.NewName();

        await RunAsync($"kafka-topics --create --topic {topic} --partitions 2 --config retention.ms=7200000");
        await RunAsync($"kafka-topics --alter --topic {topic} --partitions 3");

        string[] described = await RunAsync($"kafka-topics --describe --topic {topic}");
        Assert.Matches($"^Topic: {topic} TopicId: \\S{{22}} PartitionCount: 3 ReplicationFactor: 1 .*retention.ms=7200000", described[0]);
        Assert.Equal(Enumerable.Range(0, 3).Select(i => $"Topic: {topic} Partition: {i}"), FirstWords(4, described[1..]));
        Assert.All(described[1..], line => Assert.Matches(@"Leader: (\d+) Replicas: \1 Isr: \1", line));

        string kept = await shared.CreateTopicAsync();
        await RunAsync($"kafka-topics --delete --topic {topic}");

        string[] listed = await RunAsync("kafka-topics --list");
        Assert.Contains(kept, listed);
        Assert.DoesNotContain(topic, listed);
    }

    [Fact]
    public async Task ReassignPartitions_ExecutesItsOwnRollbackFile()
    {
        string topic = await shared.CreateTopicAsync();
        using var directory = new TemporaryDirectory();
        string path = directory.Combine("plan.json");
        string tool = $"kafka-reassign-partitions --reassignment-json-file {path}";
        string plan = $$"""{"version":1,"partitions":[{"topic":"{{topic}}","partition":0,"replicas":[1]}]}""";
        await File.WriteAllTextAsync(path, plan, TestContext.Current.CancellationToken);

        string rollback = (await RunAsync($"{tool} --execute")).Single(line => line.StartsWith('{'));
        await File.WriteAllTextAsync(path, rollback, TestContext.Current.CancellationToken);
        await RunAsync($"{tool} --execute");

        Assert.Contains($"Reassignment of partition {topic}-0 is completed.", await RunAsync($"{tool} --verify"));
    }

    [Fact]
    public async Task Configs_AddsAndDeletesTheSettingsOfATopic()
    {
        string topic = await shared.CreateTopicAsync(configs: new() { ["retention.ms"] = "7200000" });

        await RunAsync($"kafka-configs --topic {topic} --alter --add-config cleanup.policy=[compact,delete] --delete-config retention.ms");

        string[] described = await RunAsync($"kafka-configs --topic {topic} --describe");
        Assert.Equal(["cleanup.policy=compact,delete"], FirstWords(1, described[1..]));
    }

    [Fact]
    public async Task Configs_ChangesALogLevel()
    {
        const string Loggers = "kafka-configs --entity-type broker-loggers --entity-name 1";
        const string Logger = "StreamCoord.Grains.Mirrors";

        await RunAsync($"{Loggers} --alter --add-config {Logger}=DEBUG");
        Assert.Contains($"{Logger}.MirrorKeeper=DEBUG", FirstWords(1, await RunAsync($"{Loggers} --describe")));

        await RunAsync($"{Loggers} --alter --delete-config {Logger}");
        Assert.Contains($"{Logger}.MirrorKeeper=INFO", FirstWords(1, await RunAsync($"{Loggers} --describe")));
    }

    [Fact]
    public async Task ConsoleConsumer_PrintsWhatConsoleProducerRead()
    {
        string topic = await shared.CreateTopicAsync();

        await RunAsync(
            $"kafka-console-producer --topic {topic} --reader-property parse.key=true --reader-property parse.headers=true",
            "color:red\tapple\tone",
            "color:green,size:2\tpear\ttwo"
        );

        Assert.Equal(
            ["color:red apple one", "color:green,size:2 pear two"],
            await RunAsync(
                $"kafka-console-consumer --topic {topic} --from-beginning --max-messages 2 "
                    + "--formatter-property print.key=true --formatter-property print.headers=true"
            )
        );
    }

    [Fact]
    public async Task ConsumerGroups_ShowsTheLag_ResetsAndDeletes()
    {
        string name = await shared.CreateTopicAsync();
        await shared.ProduceAsync(name, 0, 10);
        await kafka.JavaAsync("take-four", shared.Servers, name, "consumer");

        Assert.Contains($"{name} {name} 0 4 10 6", FirstWords(6, await RunAsync($"kafka-consumer-groups --describe --group {name}")));
        Assert.Contains(name, await RunAsync("kafka-consumer-groups --list"));

        await RunAsync($"kafka-consumer-groups --reset-offsets --group {name} --topic {name} --shift-by -3 --execute");
        Assert.Equal(["1 2 3 4"], await kafka.JavaAsync("take-four", shared.Servers, name, "consumer"));

        await RunAsync($"kafka-consumer-groups --delete --group {name}");
        Assert.DoesNotContain(name, await RunAsync("kafka-consumer-groups --list"));
    }

    [Fact]
    public async Task ShareGroups_ShowsTheLag_ResetsAndDeletes()
    {
        string name = await shared.CreateTopicAsync();
        await kafka.JavaAsync("acknowledge", shared.Servers, name);
        await shared.ProduceAsync(name, 0, 2);

        Assert.Contains($"{name} {name} 0 3 2", await RunAsync($"kafka-share-groups --describe --group {name}"));
        Assert.Contains(name, await RunAsync("kafka-share-groups --list"));

        await RunAsync($"kafka-share-groups --reset-offsets --group {name} --topic {name} --to-earliest --execute");
        Assert.Equal(
            ["accept", "release", "reject"],
            await RunAsync($"kafka-console-share-consumer --group {name} --topic {name} --max-messages 3")
        );

        await RunAsync($"kafka-share-groups --delete --group {name}");
        Assert.DoesNotContain(name, await RunAsync("kafka-share-groups --list"));
    }

    [Fact]
    public async Task GetOffsets_ShowsWhatDeleteRecordsLeft()
    {
        string topic = await shared.CreateTopicAsync(partitions: 2);
        await shared.ProduceAsync(topic, 0, 21, partitions: 2);
        using var directory = new TemporaryDirectory();
        string file = directory.Combine("offsets.json");
        string json = $$"""{"version":1,"partitions":[{"topic":"{{topic}}","partition":1,"offset":4}]}""";
        await File.WriteAllTextAsync(file, json, TestContext.Current.CancellationToken);

        Assert.Contains($"partition: {topic}-1 low_watermark: 4", await RunAsync($"kafka-delete-records --offset-json-file {file}"));

        Assert.Equal([$"{topic}:0:0", $"{topic}:1:4"], await RunAsync($"kafka-get-offsets --topic {topic} --time earliest"));
        Assert.Equal([$"{topic}:0:11", $"{topic}:1:10"], await RunAsync($"kafka-get-offsets --topic {topic} --time latest"));
    }

    [Fact]
    public async Task Acls_DeniesWrites_UntilTheAclIsRemoved()
    {
        const string Acl = "--deny-principal User:* --operation Write --topic orders";
        using var directory = new TemporaryDirectory();
        string[] options = ["--StreamCoord:Authorization:Enabled=true", "--StreamCoord:Authorization:AllowIfNoAcl=true"];
        // Only a super user can add the first ACL, and no ACL denies it anything.
        string[] asSuperUser = [.. options, "--StreamCoord:Authorization:SuperUsers=User:ANONYMOUS"];
        await using (ITestSilo first = await InProcessSilo.StartAsync(directory.Path, asSuperUser))
        {
            await kafka.ToolAsync(first.Kafka, "kafka-acls --add --allow-principal User:* --operation All --cluster");
        }
        await using ITestSilo silo = await InProcessSilo.StartAsync(directory.Path, options);
        await kafka.ToolAsync(silo.Kafka, "kafka-acls --add --allow-principal User:* --operation All --topic orders");

        await kafka.ToolAsync(silo.Kafka, $"kafka-acls --add {Acl}");

        string[] listed = await kafka.ToolAsync(silo.Kafka, "kafka-acls --list --topic orders");
        Assert.Contains("(principal=User:*, host=*, operation=WRITE, permissionType=DENY)", listed);
        Assert.Equal(["TopicAuthorizationException"], FirstWords(1, await kafka.JavaAsync("send", silo.Kafka, "orders", "denied")));

        await kafka.ToolAsync(silo.Kafka, $"kafka-acls --remove --force {Acl}");

        Assert.Equal(["0"], await kafka.JavaAsync("send", silo.Kafka, "orders", "allowed"));
    }

    [Fact]
    public async Task BrokerApiVersions_NamesTheSilo_AndItsUsableRequests()
    {
        string[] lines = await RunAsync("kafka-broker-api-versions");

        Assert.StartsWith($"{shared.Servers} (id: ", lines[0], StringComparison.Ordinal);
        Assert.All(["Produce(0)", "Fetch(1)", "ConsumerGroupHeartbeat(68)", "ShareFetch(78)"], request =>
            Assert.Contains("[usable: ", Assert.Single(lines, line => line.Split(':')[0] == request), StringComparison.Ordinal)
        );
    }

    private Task<string[]> RunAsync(string command, params string[] input) => kafka.ToolAsync(shared.Servers, command, input);
}
