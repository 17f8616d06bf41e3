using System.Collections.Concurrent;
using System.Globalization;
using StreamCoord.Client;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.Shares;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Kafka;
using StreamCoord.Topics;

namespace StreamCoord.Cluster.Tests.Load;

/// <summary>
/// Works off a topic whose values are numbers, keyed by their last digit. One share group has C# workers that also retry, reject and quit.
/// Another has librdkafka. Thread-safe.
/// </summary>
internal sealed class QueueWorkers(TestCluster cluster, StreamCoordClient client, string topic)
{
    private const string Group = "workers";
    private const string Letters = "dlq.workers";

    private readonly ConcurrentDictionary<string, bool> _completed = new();
    private readonly ConcurrentDictionary<string, bool> _confirmed = new();
    private readonly ConcurrentDictionary<string, bool> _letters = new();
    private readonly ConcurrentDictionary<string, bool> _native = new();
    private readonly int[] _newestOfKey = new int[10];

    public int ConfirmedCount => _confirmed.Count;

    public bool HasFinished(string value) => (_completed.ContainsKey(value) || _letters.ContainsKey(value)) && _native.ContainsKey(value);

    public async Task PrepareAsync()
    {
        await cluster.CreateTopicAsync(Letters, 1, (TopicConfigs.AcceptsDeadLetters, "true"));
        await client.Groups.AlterConfigsAsync(
            "native",
            [new(ShareConfigs.OffsetReset, "earliest"), new(ShareConfigs.LockDurationMs, "15000")]
        );
        await client.Groups.AlterConfigsAsync(
            Group,
            [
                new(ShareConfigs.KeyOrder, "true"),
                new(ShareConfigs.DeadLetterTopic, Letters),
                new(ShareConfigs.CopiesRecords, "true"),
                new(ShareConfigs.LockDurationMs, "15000"),
            ]
        );
    }

    public IEnumerable<Task> Start(CancellationToken enough)
    {
        int seed = TestSeed.Next();
        Task[] all =
        [
            .. Enumerable.Range(0, 5).Select(i => WorkAsync(new Random(seed + i), enough)),
            ReadLettersAsync(enough),
            WorkNativelyAsync(enough),
        ];
        return all.Select(async work =>
        {
            try
            {
                await work;
            }
            catch (OperationCanceledException) when (enough.IsCancellationRequested)
            {
                // Cancelled by the test.
            }
        });
    }

    private async Task WorkAsync(Random random, CancellationToken enough)
    {
        while (true)
        {
            await foreach (QueueJob job in client.Queue(topic).ConsumeAsync(Group, null, enough))
            {
                string value = job.Record.ValueText!;
                int number = int.Parse(value, CultureInfo.InvariantCulture);
                Assert.False(_confirmed.ContainsKey(value), $"{value} was delivered after its completion.");
                Assert.InRange(Interlocked.Exchange(ref _newestOfKey[number % 10], number), 0, number);
                int fate = random.Next(40);
                if (fate == 0)
                {
                    break;
                }
                await (
                    fate == 1 ? job.RejectAsync(null, enough)
                    : fate == 2 ? job.RetryAsync(TimeSpan.FromMilliseconds(20), null, enough)
                    : CompleteAsync(job, enough)
                );
            }
        }
    }

    private async Task CompleteAsync(QueueJob job, CancellationToken enough)
    {
        _completed[job.Record.ValueText!] = true;
        if (await job.CompleteAsync(enough))
        {
            _confirmed[job.Record.ValueText!] = true;
        }
    }

    private async Task ReadLettersAsync(CancellationToken enough)
    {
        await using Consumer consumer = client.CreateConsumer(
            new()
            {
                GroupId = Letters,
                Topics = [Letters],
                OffsetReset = OffsetReset.Earliest,
            }
        );
        await foreach (ConsumedRecord letter in consumer.ReadAsync(enough))
        {
            _letters[letter.ValueText!] = true;
        }
    }

    private async Task WorkNativelyAsync(CancellationToken enough)
    {
        using var consumer = new ShareConsumer(string.Join(',', cluster.Nodes.Select(node => node.Kafka)), "native", topic);
        await consumer.RunAsync(
            (value, _) =>
            {
                _native[value] = true;
                return AcknowledgeType.Accept;
            },
            enough
        );
    }
}
