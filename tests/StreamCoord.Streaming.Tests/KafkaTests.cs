using System.Text;
using Confluent.Kafka;
using StreamCoord.Streaming.Tests.Clusters;
using StreamCoord.TestSupport;

namespace StreamCoord.Streaming.Tests;

/// <summary>Tests Kafka clients that read and write the records of streams.</summary>
public sealed class KafkaTests(TopicsFixture topics)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(Partitioner.Murmur2Random)]
    [InlineData(Partitioner.ConsistentRandom)]
    public async Task ARecordWithTheStreamsKey_ReachesItsSubscribers_WithEitherPartitioner(Partitioner partitioner)
    {
        using IProducer<string, string> producer = new ProducerBuilder<string, string>(
            new ProducerConfig { BootstrapServers = topics.Silo.Kafka, Partitioner = partitioner }
        ).Build();
        (string key, string live, string all, string late) = (NewDisputedKey(), topics.NewName(), topics.NewName(), topics.NewName());
        await topics.App.Subscriber(live).SubscribeAsync(TopicsFixture.Topic, key);

        await producer.ProduceAsync(TopicsFixture.Topic, new Message<string, string> { Key = key, Value = "2 apples" }, Stop);
        await producer.ProduceAsync(TopicsFixture.Topic, new Message<string, string> { Key = key, Value = "3 pears" }, Stop);

        Assert.Equal(["2 apples", "3 pears"], await Received.By(live).TakeAsync(2));
        await topics.App.Subscriber(all).SubscribeAsync(TopicsFixture.Topic, key, fromBeginning: true);
        await topics.App.Subscriber(late).SubscribeAsync(TopicsFixture.Topic, key, Received.By(live).Tokens[1]);
        Assert.Equal(["2 apples", "3 pears"], await Received.By(all).TakeAsync(2));
        Assert.Equal(["3 pears"], await Received.By(late).TakeAsync(1));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    public async Task AKeyInSeveralPartitions_DeliversEachRecordOnce_InTheOrderOfItsPartition(int eventsPerCall)
    {
        string topic = topics.NewName();
        string[] subscribers = [topics.NewName(), topics.NewName()];
        await using AppCluster app = await topics.StartAppAsync(options =>
            (options.Topics[topic], options.EventsPerCall) = (3, eventsPerCall)
        );
        await Task.WhenAll(subscribers.Select(name => app.Subscriber(name).SubscribeAsync(topic, "key")));
        await app.Stream<string>(topic, "key").OnNextAsync("first");
        await using Producer producer = topics.Client.CreateProducer();
        string[][] sent = [.. Enumerable.Range(0, 3).Select(p => Enumerable.Range(0, 100).Select(number => $"{p}:{number}").ToArray())];

        foreach (int[] round in Enumerable.Range(0, 100).Chunk(10))
        {
            await Task.WhenAll(
                from number in round
                from partition in Enumerable.Range(0, 3)
                let record = OutgoingRecord.Of("key", sent[partition][number]) with
                {
                    Partition = partition,
                }
                select producer.ProduceAsync(topic, record, Stop).AsTask()
            );
        }

        foreach (Received received in subscribers.Select(Received.By))
        {
            IReadOnlyList<string> items = await received.TakeAsync(301);
            Assert.All(sent, own => Assert.Equal(own, items.Where(own.Contains)));
            Assert.Empty(received.Errors);
        }
    }

    [Fact]
    public async Task AnEvent_IsARecordThatAnyClientCanRead()
    {
        string topic = topics.NewName();
        await using AppCluster app = await topics.StartAppAsync(options => options.Topics[topic] = 1);
        await app.Stream<string>(topic, "text").OnNextAsync("2 apples");
        await app.Stream<byte[]>(topic, "bytes").OnNextAsync([1, 2]);
        await app.Stream<Order>(topic, "json").OnNextAsync(new Order("apples", 2));
        await app.Stream<string?>(topic, "tombstone").OnNextAsync(null);

        using IConsumer<string, byte[]?> consumer = new ConsumerBuilder<string, byte[]?>(
            new ConsumerConfig
            {
                BootstrapServers = topics.Silo.Kafka,
                GroupId = topics.NewName(),
                AutoOffsetReset = AutoOffsetReset.Earliest,
            }
        ).Build();
        consumer.Assign(new TopicPartitionOffset(topic, 0, 0));
        Message<string, byte[]?>[] records = [.. Enumerable.Range(0, 4).Select(_ => consumer.Consume(Stop).Message)];

        Assert.Equal(["text", "bytes", "json", "tombstone"], records.Select(record => record.Key));
        Assert.Equal(
            ["2 apples"u8.ToArray(), [1, 2], """{"what":"apples","howMany":2}"""u8.ToArray(), null],
            records.Select(record => record.Value)
        );
    }

    [Fact]
    public async Task PartitionsThatNoStreamReads_AreListedAsAProblem_AndAddingPartitionsAsksFirst()
    {
        (string topic, string group) = (topics.NewName(), topics.NewName());
        await using AppCluster app = await topics.StartAppAsync(options => (options.Topics[topic], options.GroupId) = (2, group));
        await app.Stream<string>(topic, "key").OnNextAsync("in its place");

        await AwaitTextAsync($"/v1/topics/{topic}/usage", "an Orleans stream cannot replay its earlier events");
        await topics.Client.Topics.SetPartitionCountAsync(topic, 3, Stop);
        await AwaitTextAsync("/v1/overview", "reads only 2");

        Task AwaitTextAsync(string path, string text) =>
            Poll.ForAsync(
                () => topics.Silo.Http.GetStringAsync(new Uri(path, UriKind.Relative), Stop),
                body => body.Contains(text, StringComparison.Ordinal)
            );
    }

    [Fact]
    public async Task TheGroupOfTheProvider_HasItsLag()
    {
        (string topic, string group) = (topics.NewName(), topics.NewName());
        await using AppCluster app = await topics.StartAppAsync(options => (options.Topics[topic], options.GroupId) = (1, group));
        string subscriber = topics.NewName();
        var delivered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Received.By(subscriber).Before = item => item == "2" ? delivered.Task : Task.CompletedTask;
        await app.Subscriber(subscriber).SubscribeAsync(topic, "key");
        await app.Subscriber("sender").SendAsync(topic, "key", "0", "1", "2", "3", "4");

        await topics.CommittedAsync(group, 2);
        delivered.SetResult();
        await topics.CommittedAsync(group, 5);
    }

    // A key that Java and librdkafka put into different partitions.
    private string NewDisputedKey()
    {
        string key = topics.NewName();
        byte[] bytes = Encoding.UTF8.GetBytes(key);
        return KeyPartitioners.Murmur2.Choose(bytes, 3) != KeyPartitioners.Crc32.Choose(bytes, 3) ? key : NewDisputedKey();
    }

    /// <summary>An application event.</summary>
    private sealed record Order(string What, int HowMany);
}
