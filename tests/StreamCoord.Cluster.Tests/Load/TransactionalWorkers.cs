using System.Collections.Concurrent;
using StreamCoord.Client;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.Partitions;
using StreamCoord.Shares;

namespace StreamCoord.Cluster.Tests.Load;

/// <summary>Copies a topic's jobs to another topic, in transactions that also complete them. Each must arrive once. Thread-safe.</summary>
internal sealed class TransactionalWorkers(TestCluster cluster, StreamCoordClient client, string topic)
{
    private const string Group = "copiers";
    private const string Results = "copies";

    private readonly ConcurrentDictionary<string, bool> _copied = new();

    public bool HasFinished(string value) => _copied.ContainsKey(value);

    public async Task PrepareAsync()
    {
        await cluster.CreateTopicAsync(Results, 1);
        QueueOptions options = new()
        {
            Configs =
            {
                [ShareConfigs.LockDurationMs] = "15000",
                [ShareConfigs.BackoffMs] = "10",
                [ShareConfigs.DeliveryLimit] = "10",
            },
        };
        await client.Queue(topic).CreateAsync(Group, options);
    }

    public async Task RunAsync(CancellationToken enough)
    {
        Task[] all = [ReadAsync(enough), .. Enumerable.Range(0, 3).Select(i => WorkAsync($"{Group}-{i}", enough))];
        try
        {
            await await Task.WhenAny(all);
        }
        catch (OperationCanceledException) when (enough.IsCancellationRequested)
        {
            await Task.WhenAll(all).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task WorkAsync(string transactionalId, CancellationToken enough)
    {
        while (true)
        {
            try
            {
                await using Producer producer = client.CreateProducer(new() { TransactionalId = transactionalId });
                await foreach (QueueJob job in client.Queue(topic).ConsumeAsync(Group, null, enough))
                {
                    await using ProducerTransaction transaction = await producer.BeginTransactionAsync(enough);
                    await producer.SendAsync(Results, OutgoingRecord.Of(null, job.Record.ValueText), enough);
                    await transaction.CompleteAsync(job, enough);
                    bool aborts = job.DeliveryCount == 1 && job.Record.Offset.Value % 20 == 0;
                    await (aborts ? transaction.AbortAsync(enough) : transaction.CommitAsync(enough));
                }
            }
            catch (StreamCoordException)
            {
                // The lock or the coordinator was lost. A new producer ends the old one's transaction.
            }
        }
    }

    private async Task ReadAsync(CancellationToken enough)
    {
        await using Consumer consumer = client.CreateConsumer(
            new()
            {
                GroupId = Results,
                Topics = [Results],
                OffsetReset = OffsetReset.Earliest,
                Isolation = IsolationLevel.ReadCommitted,
            }
        );
        Dictionary<string, Offset> offsets = [];
        await foreach (ConsumedRecord copy in consumer.ReadAsync(enough))
        {
            // The consumer itself may read an offset twice.
            Assert.Equal(copy.Offset, offsets[copy.ValueText!] = offsets.GetValueOrDefault(copy.ValueText!, copy.Offset));
            _copied[copy.ValueText!] = true;
        }
    }
}
