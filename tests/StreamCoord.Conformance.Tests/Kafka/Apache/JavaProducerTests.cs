using System.Globalization;
using Confluent.Kafka;
using StreamCoord.Conformance.Tests.Kafka.Librdkafka;

namespace StreamCoord.Conformance.Tests.Kafka.Apache;

/// <summary>Tests Java's producer. The scenarios are in witness/Producing.java.</summary>
public sealed class JavaProducerTests(SharedSilo shared, KafkaPrograms kafka) : NeedsKafka
{
    private static readonly string[] Codecs = ["none", "gzip", "snappy", "lz4", "zstd"];

    [Fact]
    public async Task IdempotentProducers_InEveryCompression_AreReadBackWithKeysTimestampsAndHeaders()
    {
        string topic = await shared.CreateTopicAsync();

        string[] sent = await kafka.JavaAsync("compressions", shared.Servers, topic);

        Assert.Equal(
            [
                "none 0 99 plain",
                "gzip 100 199 compressed",
                "snappy 200 299 compressed",
                "lz4 300 399 compressed",
                "zstd 400 499 compressed",
                "sequences [99, 99, 99, 99, 99]",
            ],
            sent[1..]
        );
        long firstMs = long.Parse(sent[0], CultureInfo.InvariantCulture);
        int[] numbers = [.. Enumerable.Range(0, 500)];
        Assert.Equal(
            numbers.Select(i => $"{i} {ValueOf(i) ?? "null"} key-{i} {firstMs + i} [codec={Codecs[i / 100]},codec=again,absent=null]"),
            await kafka.JavaAsync("dump", shared.Servers, topic, "read_uncommitted")
        );
        using IConsumer<string, string> librdkafka = shared.Consumer(new KafkaPartitionOffset(topic, 0, 0));
        Assert.Equal(numbers.Select(ValueOf), librdkafka.ReadToEnd().Select(result => result.Message.Value));

        static string? ValueOf(int i) => i % 100 == 50 ? null : string.Concat(Enumerable.Repeat(Codecs[i / 100], 100));
    }

    [Fact]
    public async Task AnAbortedTransaction_IsHiddenOnlyFromReadCommitted()
    {
        string topic = await shared.CreateTopicAsync();

        await kafka.JavaAsync("transactions", shared.Servers, topic);

        Assert.Equal(["0 first", "1 second", "6 third"], await ReadAsync(topic, "read_committed"));
        Assert.Equal(["0 first", "1 second", "3 aborted", "4 aborted", "6 third"], await ReadAsync(topic, "read_uncommitted"));
    }

    [Fact]
    public async Task ANewerProducer_FencesTheOlder_AndAbortsItsTransaction()
    {
        string topic = await shared.CreateTopicAsync();

        Assert.Equal(["ProducerFencedException"], await kafka.JavaAsync("fencing", shared.Servers, topic));

        Assert.Equal(["2 newer"], await ReadAsync(topic, "read_committed"));
    }

    [Fact]
    public async Task ANewProducer_CommitsWithASavedIdAndEpoch_AsFlinkDoes()
    {
        string topic = await shared.CreateTopicAsync();

        await kafka.JavaAsync("resuming", shared.Servers, topic);

        Assert.Equal(["0 repeated", "2 resumed"], await ReadAsync(topic, "read_committed"));
    }

    [Fact]
    public async Task OffsetsInATransaction_CountOnlyIfItCommits()
    {
        string topic = await shared.CreateTopicAsync();
        await shared.ProduceAsync(topic, 0, 10);

        Assert.Equal(["3", "3"], await kafka.JavaAsync("offsets-in-transactions", shared.Servers, topic));
    }

    [Fact]
    public async Task AfterARefusedCondition_TheBatchesInFlight_ArriveOnceAndInOrder()
    {
        string topic = await shared.CreateTopicAsync(configs: new() { ["streamcoord.key.index"] = "true" });

        string[] sent = await kafka.JavaAsync("stale-conditions", shared.Servers, topic);

        Assert.Equal(Enumerable.Range(0, 200).Select(i => i % 10 == 0 ? $"PolicyViolationException {i}" : $"{i - i / 10 - 1} {i}"), sent);
        Assert.Equal(sent.Where((_, i) => i % 10 != 0), await ReadAsync(topic, "read_uncommitted"));
    }

    private async Task<string[]> ReadAsync(string topic, string isolation) =>
        FirstWords(2, await kafka.JavaAsync("dump", shared.Servers, topic, isolation));
}
