using System.Diagnostics;
using Confluent.Kafka;
using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Records;
using StreamCoord.TestSupport;

namespace StreamCoord.Gateway.Kafka.Tests.Fetching.Model;

/// <summary>Compares a silo with <see cref="FetchModel"/>. A fetch that must not wait has no time limit, so a wrong wait hangs.</summary>
[RunsIn(TestTier.Gate)]
public sealed class FetchModelTests(BacklogSilo silo) : IClassFixture<BacklogSilo>
{
    private const short Version = 12;
    private const int Partitions = 6;
    private const int Topics = 4;
    private const int ShortWaitMs = 15;

    private static readonly int FetchesPerTopic = TestSeed.Repetitions(1_250);

    [Theory]
    [InlineData("local")]
    [InlineData("tiered")]
    [RunsIn(TestTier.Soak)]
    public Task RandomFetches_AgreeWithTheModel(string kind)
    {
        var seeds = new Random(TestSeed.Next());
        return Task.WhenAll(
            Enumerable
                .Range(0, Topics)
                .Select(index => CompareAsync($"{kind}-{index}", kind == "tiered", new Random(seeds.Next())))
                .ToList()
        );
    }

    /// <summary>The waits have no timeout, so a missed wake-up hangs. There are more readers than one thread resumes.</summary>
    [Theory]
    [InlineData("flushed")]
    [InlineData("unflushed")]
    public async Task ReadersAtTheTail_MissNoWakeUp_AndSeeWhatWasAcknowledged(string topic)
    {
        var random = new Random(TestSeed.Next());
        await silo.CreateAsync(topic, 201_000, [.. Enumerable.Repeat<(int[], int[])>(([], []), Partitions)], flushes: topic == "flushed");
        KafkaClient[] clients = await Task.WhenAll(Enumerable.Range(0, 43).Select(_ => KafkaClient.ConnectAsync(silo.Kafka)));
        TailReader[] readers = [.. clients[3..].Select((client, index) => new TailReader(client, topic, Partitions, index % 2 == 0))];
        long[] ends = new long[Partitions];
        for (int round = 0; round < TestSeed.Repetitions(200); round++)
        {
            short acks = (short)(random.Next(4) == 0 ? 1 : -1);
            int[] written = [.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => random.Next(Partitions))];
            Array.ForEach(written, partition => ends[partition]++);
            Task waiting = Task.WhenAll(readers[2..].Select(reader => ReadToEndAsync(reader, int.MaxValue)));

            await Task.WhenAll(
                written.Zip(clients, (partition, client) =>
                    client.ProduceAsync(Requests.Produce(topic, Requests.Batch(new string('v', Size(random, 100_000))), acks, partition))
                )
            );

            await Task.WhenAll([waiting, .. readers[..2].Select(reader => ReadToEndAsync(reader, acks == 1 ? int.MaxValue : 0))]);
        }
        await Task.WhenAll(clients.Select(client => client.DisposeAsync().AsTask()));

        async Task ReadToEndAsync(TailReader reader, int maxWaitMs)
        {
            while (!reader.Positions.SequenceEqual(ends))
            {
                long before = reader.Positions.Sum();
                await reader.FetchAsync(maxWaitMs);
                Assert.True(reader.Positions.Sum() > before, "A fetch has returned no records, although there are some.");
            }
        }
    }

    [Fact]
    public async Task AMinimumAboveWhatOneReadReturns_IsNotWaitedFor()
    {
        await silo.CreateAsync("large", int.MaxValue, [([], [.. Enumerable.Repeat(600_000, 20)])]);
        await using KafkaClient client = await KafkaClient.ConnectAsync(silo.Kafka);

        FetchResponse.PartitionData read = await client
            .FetchAsync(Requests.Fetch("large", 0, maxWaitMs: int.MaxValue, minBytes: 10_000_000, maxBytes: 50_000_000))
            .WaitAsync(RealTime.Limit(seconds: 60), TestContext.Current.CancellationToken);

        Assert.NotEmpty(OffsetsOf(read));
    }

    [Fact]
    public async Task Librdkafka_WithTheLimitsOfFluentBit_ReadsABacklog()
    {
        await silo.CreateAsync("logs", int.MaxValue, [.. Enumerable.Repeat<(int[], int[])>(([], [.. Enumerable.Repeat(100_000, 20)]), 8)]);
        var config = new ConsumerConfig
        {
            BootstrapServers = silo.Kafka,
            GroupId = "fluent-bit",
            EnableAutoCommit = false,
            FetchMaxBytes = 3_999_488,
            ReceiveMessageMaxBytes = 4_000_000,
        };
        using IConsumer<Ignore, Ignore> consumer = new ConsumerBuilder<Ignore, Ignore>(config).Build();
        consumer.Assign(Enumerable.Range(0, 8).Select(partition => new TopicPartitionOffset("logs", partition, 0)));

        int read = await Task.Factory.StartNew(
            () => Enumerable.Range(0, 160).TakeWhile(_ => consumer.Consume(RealTime.Limit(seconds: 60)) is not null).Count(),
            TestContext.Current.CancellationToken,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

        Assert.Equal(160, read);
    }

    // Evenly over the orders of magnitude, so that limits are often below, near and above a batch's size.
    private static int Size(Random random, int max) => (int)Math.Pow(max, random.NextDouble()) - 1;

    private static List<long> OffsetsOf(FetchResponse.PartitionData read)
    {
        Assert.Equal(0, read.ErrorCode);
        List<long> offsets = [];
        var batches = new BatchSequence(read.Records.GetValueOrDefault().Span);
        while (batches.MoveNext(out BatchHeader header, out _))
        {
            offsets.Add(header.BaseOffset.Value);
        }
        return offsets;
    }

    private async Task CompareAsync(string topic, bool isTiered, Random random)
    {
        int[] Sizes() => [.. Enumerable.Range(0, random.Next(40)).Select(_ => Size(random, random.Next(4) == 0 ? 200_000 : 3_000))];
        // A batch must fit into a segment.
        ModelBatch[][] logs = await silo.CreateAsync(
            topic,
            random.Next(201_000, 600_000),
            [
                .. Enumerable
                    .Range(0, Partitions)
                    .Select(partition => (isTiered && partition % 2 == 0 ? [1, .. Sizes()] : (int[])[], Sizes())),
            ]
        );
        var model = new FetchModel(logs);
        await using KafkaClient client = await KafkaClient.ConnectAsync(silo.Kafka);
        (int sessionId, int epoch, List<ModelRead> reads) = (0, 0, []);
        for (int i = 0; i < FetchesPerTopic; i++)
        {
            int[] partitions = [.. Enumerable.Range(0, Partitions)];
            random.Shuffle(partitions);
            ModelRead[] named = [.. partitions.Take(random.Next(1, Partitions + 1)).Select(Draw)];
            bool isIncremental = sessionId != 0 && random.Next(4) > 0;
            int[] forgotten = isIncremental ? [.. partitions.Skip(named.Length).Take(random.Next(4))] : [];
            int[] added = [.. named.Select(read => read.Partition).Except(isIncremental ? reads.Select(read => read.Partition) : [])];
            reads =
            [
                .. (isIncremental ? reads : [])
                    .Where(read => !forgotten.Contains(read.Partition))
                    .Select(read => named.FirstOrDefault(each => each.Partition == read.Partition, read)),
                .. named.Where(read => added.Contains(read.Partition)),
            ];
            (int minBytes, int maxBytes) = (Size(random, 3_000_000), Size(random, 3_000_000) + (random.Next(2) * 50_000));
            bool isAtOnce = model.RespondsAtOnce(reads, minBytes, maxBytes);
            var request = new FetchRequest
            {
                MinBytes = minBytes,
                MaxBytes = maxBytes,
                MaxWaitMs = isAtOnce ? int.MaxValue : ShortWaitMs,
                SessionId = sessionId,
                SessionEpoch = epoch = isIncremental ? epoch + 1 : random.Next(-1, 1),
                Topics = [new() { Topic = topic, Partitions = [.. named.Select(Wanted)] }],
                ForgottenTopicsData = isIncremental ? [new() { Topic = topic, Partitions = forgotten }] : [],
            };
            string fetch = $"Fetch {i} of {topic}, with {minBytes} to {maxBytes} bytes from {string.Join(", ", reads)}";

            long began = Stopwatch.GetTimestamp();
            Task<FetchResponse> asking = client.AskAsync<FetchRequest, FetchResponse>(request, Version);
            await ((Task)asking.WaitAsync(RealTime.Limit(seconds: 60))).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            Assert.True(asking.IsCompleted, $"{fetch} is still waiting.");
            Assert.True(isAtOnce || Stopwatch.GetElapsedTime(began).TotalMilliseconds >= ShortWaitMs, $"{fetch} did not wait.");
            FetchResponse response = await asking;
            FetchResponse.PartitionData[] answers = [.. response.Responses.SelectMany(each => each.Partitions)];
            ILookup<int, long> returned = answers
                .SelectMany(OffsetsOf, (answer, offset) => (answer.PartitionIndex, Offset: offset))
                .ToLookup(each => each.PartitionIndex, each => each.Offset);
            Assert.True(
                model.FindBrokenRule(reads, maxBytes, returned) is null,
                $"{fetch}: {model.FindBrokenRule(reads, maxBytes, returned)}"
            );
            // A session lists only the partitions that have records or are new to it.
            Assert.Equal(
                reads.Select(read => read.Partition).Where(partition => added.Contains(partition) || returned.Contains(partition)),
                answers.Select(answer => answer.PartitionIndex)
            );
            Assert.All(answers, answer => Assert.Equal(logs[answer.PartitionIndex].Length, answer.HighWatermark));
            (sessionId, reads) = (response.SessionId, isIncremental ? FetchModel.Rotate(reads, returned) : reads);
        }

        // Most reads are near the end, where a fetch may have to wait.
        ModelRead Draw(int partition) =>
            new(partition, logs[partition].Length - Size(random, logs[partition].Length + 2), Size(random, 3_000_000));

        static FetchRequest.FetchPartition Wanted(ModelRead read) =>
            new()
            {
                Partition = read.Partition,
                FetchOffset = read.From,
                PartitionMaxBytes = read.MaxBytes,
            };
    }
}
