using System.Text;
using Confluent.Kafka;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Client;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests;

/// <summary>Imports, copies and conditions lose no record, and put no key into a second partition.</summary>
public sealed class MovedRecordTests
{
    private static readonly long LastMonthMs = DateTimeOffset.UtcNow.AddDays(-30).ToUnixTimeMilliseconds();

    [Fact]
    public async Task RecordsThatRetentionWouldDelete_AreRefused_WithTheSetting()
    {
        await using Site site = await Site.StartAsync();
        await site.RunAsync("topics create archive --partitions 2 --config retention.ms=-1");
        await site.RunAsync("topics create week");
        string old = $$"""{"key":"k","value":"old","timestamp":{{LastMonthMs}}}""";
        await site.RunAsync("produce archive -p 0", "new");
        await site.RunAsync("produce archive -p 1 --json", old);

        Assert.Matches("Line 1: .*retention.ms=604800000", await site.RefusalOfAsync("produce week --json", old));
        Assert.Matches("Offset 0 of archive.1: .*retention.ms=604800000", await site.RefusalOfAsync("topics copy archive week"));
        Assert.Equal("", await site.RunAsync("consume week --exit"));

        await site.RunAsync("topics copy archive week --text new");
        await site.RunAsync("topics alter week --config retention.ms=-1");
        await site.RunAsync("topics copy archive week --text old");
        Assert.Equal("new\nold\n", await site.RunAsync("consume week --exit"));

        foreach (string keeping in (string[])["cleanup.policy=compact", "message.timestamp.type=LogAppendTime"])
        {
            await site.RunAsync($"topics create {keeping[..7]} --config {keeping}");
            await site.RunAsync($"produce {keeping[..7]} --json", old);
        }
    }

    [Fact]
    public async Task ATopicWithAKeyIndex_HasNoRetention_UnlessItOrTheClusterSetsOne()
    {
        await using Site site = await Site.StartAsync(new() { Settings = { ["Log:MaintenanceIntervalMs"] = "100" } });
        await site.RunAsync("topics create events --config streamcoord.key.index=true");
        await site.RunAsync("topics create limited --config streamcoord.key.index=true --config retention.ms=604800000");
        await using Producer producer = site.Server.Client.CreateProducer();

        // The second deletion is in a later round of maintenance, so the first round has passed both topics.
        foreach (string topic in (string[])["events", "limited", "limited"])
        {
            OutgoingRecord record = OutgoingRecord.Of("42", "opened") with { TimestampMs = LastMonthMs };
            await producer.ProduceAsync(topic, record, TestContext.Current.CancellationToken);
            await Poll.ForAsync(() => site.TryAsync("get limited 42"), result => result.Code == ExitCodes.Refused);
        }

        Assert.Equal("opened", (await site.RunAsync("get events 42")).Trim());
        using var http = new HttpClient { BaseAddress = site.Server.HttpAddress };
        string described = await http.GetStringAsync(new Uri("/topics/events", UriKind.Relative), TestContext.Current.CancellationToken);
        Assert.Contains("\"retention.ms\":\"-1\"", described);
        await site.RunAsync("cluster config --set log.retention.ms=1000000000 --yes");
        await Poll.ForAsync(() => site.TryAsync("get events 42"), result => result.Code == ExitCodes.Refused);
    }

    [Fact]
    public async Task AKeyThatTheToolHasCreated_IsNotAbsentForLibrdkafka_WhoseOwnKeysWork()
    {
        await using Site site = await Site.StartAsync();
        await site.RunAsync("topics create accounts --partitions 6 --config streamcoord.key.index=true");
        using IProducer<string, string> kafka = new ProducerBuilder<string, string>(
            new ProducerConfig { BootstrapServers = site.Kafka }
        ).Build();

        for (int number = 0; number < 8; number++)
        {
            await site.RunAsync($"produce accounts --key tool-{number} --if-absent", "first");
            ProduceException<string, string> refusal = await Assert.ThrowsAsync<ProduceException<string, string>>(() =>
                CreateAsync($"tool-{number}")
            );
            Assert.Equal(Confluent.Kafka.ErrorCode.PolicyViolation, refusal.Error.Code);
            Assert.Equal("first", (await site.RunAsync($"get accounts tool-{number}")).Trim());

            await CreateAsync($"kafka-{number}");
            Assert.Contains("kafka", await site.RunAsync($"get accounts kafka-{number}"));
            await site.RefusalOfAsync($"produce accounts --key kafka-{number} --if-absent -p {number % 6}", "second");
        }

        Task CreateAsync(string key) =>
            kafka.ProduceAsync(
                "accounts",
                new Message<string, string>
                {
                    Key = key,
                    Value = "kafka",
                    Headers = new() { { "streamcoord.if", [.. "key-absent"u8] } },
                },
                TestContext.Current.CancellationToken
            );
    }

    [Theory]
    [InlineData("topics export source")]
    [InlineData("consume source --exit -o json")]
    public async Task AnImport_PlacesKeysAsACopyDoes(string save)
    {
        await using Site site = await Site.StartAsync();
        string[] keys = [.. Enumerable.Range(0, 8).Select(number => $"key-{number}")];
        await site.RunAsync("topics create source --partitions 3");
        await site.RunAsync("produce source -p 2 -K :", string.Join('\n', keys.Select(key => $"{key}:value")));
        string saved = await site.RunAsync(save);

        foreach (int count in (int[])[2, 3, 6])
        {
            await site.RunAsync($"topics create into-{count} --partitions {count}");
            await site.RunAsync($"produce into-{count} --json", saved);
            Assert.Equal(
                keys.Select(key => $"{key}@{(count == 3 ? 2 : KeyPartitioners.Murmur2.Choose(Encoding.UTF8.GetBytes(key), count))}"),
                (await site.TryAsync($"consume into-{count} --exit --format %k@%p\\n")).Done().Lines.Order(StringComparer.Ordinal)
            );
        }
    }
}
