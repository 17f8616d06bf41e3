using System.Text.Json.Nodes;
using Confluent.Kafka;
using StreamCoord.Conformance.Tests.Kafka.Librdkafka;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;
using Isolation = Confluent.Kafka.IsolationLevel;

namespace StreamCoord.Conformance.Tests.Kafka.Apache;

/// <summary>Tests Kafka Connect in distributed mode, whose group, configurations and offsets are in the silo.</summary>
public sealed class KafkaConnectTests(SharedSilo shared, KafkaPrograms kafka) : NeedsKafka, IDisposable
{
    private const int Lines = 500;

    private readonly TemporaryDirectory _directory = new();
    private readonly HttpClient _http = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _http.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task AnExactlyOnceSource_WritesEachLineOnce_ThoughItsWorkerIsKilledInATransaction()
    {
        KafkaDistribution.Find().Require("connect-runtime");
        string topic = await shared.CreateTopicAsync();
        string[] addresses = QuorumAddresses.Choose(2).Split(',');
        await using KafkaService first = StartWorker(topic, addresses[0]);
        await using KafkaService second = StartWorker(topic, addresses[1]);
        await Task.WhenAll(first.UntilLoggedAsync("Kafka Connect started"), second.UntilLoggedAsync("Kafka Connect started"));
        await AppendAsync(part: 0);
        await first.UntilAsync(() => TryConfigureAsync(addresses[0], topic, "input", boundary: "poll"));
        await first.UntilAsync(() => HasCommittedAsync(topic, Lines));

        // The new task reads another file, so that the old one cannot commit these lines.
        await AppendAsync(part: 1, "more");
        await first.UntilAsync(() => TryConfigureAsync(addresses[0], topic, "more", boundary: "interval"));
        await first.UntilAsync(() => HasWrittenAsync(topic, 2 * Lines));
        JsonNode status = (await _http.GetFromJsonAsync<JsonNode>($"http://{addresses[0]}/connectors/lines/tasks/0/status", Stop))!;
        (KafkaService owner, KafkaService survivor, string address) =
            $"{status["worker_id"]}" == addresses[0] ? (first, second, addresses[1]) : (second, first, addresses[0]);
        await owner.KillAsync();

        // The survivor takes the task, and writes the aborted lines again. Then it resumes the first file at its committed offset.
        await survivor.UntilAsync(() => HasWrittenAsync(topic, 3 * Lines));
        await survivor.UntilAsync(() => TryConfigureAsync(address, topic, "more", boundary: "poll"));
        await survivor.UntilAsync(() => HasCommittedAsync(topic, 2 * Lines));
        await AppendAsync(part: 2);
        await survivor.UntilAsync(() => TryConfigureAsync(address, topic, "input", boundary: "poll"));
        await survivor.UntilAsync(() => HasCommittedAsync(topic, 3 * Lines));

        string[] committed = await kafka.JavaAsync("dump", shared.Servers, topic, "read_committed");
        Assert.Equal(Enumerable.Range(0, 3 * Lines).Select(line => $"{line}"), committed.Select(line => line.Split(' ')[1]));
    }

    private Task AppendAsync(int part, string file = "input") =>
        File.AppendAllLinesAsync(_directory.Combine(file), Enumerable.Range(part * Lines, Lines).Select(line => $"{line}"), Stop);

    private Task<bool> HasCommittedAsync(string topic, int count) => Task.FromResult(Count(topic, Isolation.ReadCommitted) >= count);

    private Task<bool> HasWrittenAsync(string topic, int count) => Task.FromResult(Count(topic, Isolation.ReadUncommitted) >= count);

    private int Count(string topic, Isolation isolation)
    {
        var config = new ConsumerConfig
        {
            BootstrapServers = shared.Servers,
            GroupId = "unused",
            EnableAutoCommit = false,
            EnablePartitionEof = true,
            IsolationLevel = isolation,
        };
        using IConsumer<Ignore, Ignore> consumer = new ConsumerBuilder<Ignore, Ignore>(config).Build();
        consumer.Assign(new KafkaPartitionOffset(topic, 0, 0));
        return consumer.ReadToEnd().Count;
    }

    /// <summary>Fails while the workers rebalance. With the boundary "interval", a transaction stays open for the whole test.</summary>
    private async Task<bool> TryConfigureAsync(string worker, string topic, string file, string boundary)
    {
        Dictionary<string, string> config = new()
        {
            ["connector.class"] = "FileStreamSource",
            ["file"] = _directory.Combine(file),
            ["topic"] = topic,
            ["exactly.once.support"] = "required",
            ["transaction.boundary"] = boundary,
            ["transaction.boundary.interval.ms"] = "600000",
            ["producer.override.transaction.timeout.ms"] = "900000",
        };
        using HttpResponseMessage response = await _http.PutAsJsonAsync($"http://{worker}/connectors/lines/config", config, Stop);
        return response.IsSuccessStatusCode;
    }

    private KafkaService StartWorker(string group, string address)
    {
        string path = Path.Combine(Directory.CreateDirectory(_directory.Combine(shared.NewName())).FullName, "worker.properties");
        string properties = $"""
            bootstrap.servers={shared.Servers}
            listeners=http://{address}
            group.id={group}
            exactly.once.source.support=enabled
            plugin.path={KafkaDistribution.Find().Require("connect-file")}
            plugin.discovery=service_load
            key.converter=org.apache.kafka.connect.storage.StringConverter
            value.converter=org.apache.kafka.connect.storage.StringConverter
            config.storage.topic={group}-configs
            offset.storage.topic={group}-offsets
            status.storage.topic={group}-status
            config.storage.replication.factor=1
            offset.storage.replication.factor=1
            status.storage.replication.factor=1
            scheduled.rebalance.max.delay.ms=0
            """;
        File.WriteAllText(path, properties);
        return new KafkaService("connect-distributed", path);
    }
}
