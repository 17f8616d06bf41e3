using System.Formats.Tar;
using Microsoft.Extensions.Hosting;
using StreamCoord.Client.Tests.Clusters;
using StreamCoord.Groups;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Client.Tests;

/// <summary>
/// Kills and restarts a silo while an external producer and group use it. The clients recover automatically, without loss or duplicates.
/// </summary>
public sealed class RestartTests : IAsyncLifetime
{
    private const int Partitions = 3;

    private readonly TemporaryDirectory _directory = new();
    private SiloProcess _silo = null!;
    private IHost _host = null!;
    private string _gateway = "";

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _silo = await SiloProcess.StartAsync(
            _directory.Path,
            [.. OutsideFixture.FastGroups, QuorumAddresses.Pin("Orleans:GatewayEndpoint")]
        );
        _gateway = await ClientHost.GatewayAsync(_directory.Path);
        _host = await ClientHost.StartAsync(_silo, _directory.Path);
    }

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
        await _silo.DisposeAsync();
        _directory.Dispose();
    }

    [Fact]
    public async Task WhatIsSent_IsThereOnce_WhenTheSiloIsKilled()
    {
        await _host.Client().Topics.CreateAsync("loaded", Partitions, cancellationToken: Stop);
        List<Delivery> deliveries = [];
        using var feeding = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        await using Producer producer = _host.Client().CreateProducer(new ProducerOptions { BatchBytes = 4_096 });
        Task feeder = FeedAsync(producer, deliveries, feeding.Token);
        await using Consumer consumer = _host
            .Client()
            .CreateConsumer(
                new ConsumerOptions
                {
                    GroupId = "readers",
                    Topics = ["loaded"],
                    OffsetReset = OffsetReset.Earliest,
                    CommitIntervalMs = 50,
                }
            );
        HashSet<string> read = [];
        Task reader = ReadAsync(consumer, read, feeding.Token);
        await Poll.UntilAsync(() => Settled() >= 500 && ReadCount() >= 250);
        await RestartAsync();
        int enough = Settled() + 500;
        await Poll.UntilAsync(() => Settled() >= enough && ReadCount() >= enough);
        await feeding.CancelAsync();
        await feeder;
        await reader;
        await producer.FlushAsync(Stop);

        Dictionary<(int, long), int> reported = [];
        for (int i = 0; i < deliveries.Count; i++)
        {
            DeliveryReport report = await deliveries[i].WaitAsync(Stop);
            reported.Add((report.Partition.Partition, report.Offset.Value), i);
        }
        await using Consumer all = _host.Client().ReadAll("loaded", Partitions);
        List<ConsumedRecord> log = await all.TakeAsync(deliveries.Count);
        Assert.Equal(
            reported.OrderBy(pair => pair.Key),
            log.ToDictionary(record => (record.Partition.Partition, record.Offset.Value), record => int.Parse(record.ValueText!))
                .OrderBy(pair => pair.Key)
        );
        long end = 0;
        for (int partition = 0; partition < Partitions; partition++)
        {
            end += (await _host.Client().Topics.DescribeAsync(new TopicPartition("loaded", partition), Stop)).LogEndOffset.Value;
        }
        Assert.Equal(deliveries.Count, end);

        int Settled()
        {
            lock (deliveries)
            {
                int low = 0;
                // Deliveries complete roughly in send order. An estimate is sufficient here.
                for (int i = deliveries.Count - 1; i >= 0 && low == 0; i -= 50)
                {
                    low = deliveries[i].IsSettled ? i : 0;
                }
                return low;
            }
        }

        int ReadCount()
        {
            lock (read)
            {
                return read.Count;
            }
        }
    }

    [Fact]
    public async Task InAnOutage_QueuedBatchesFailByTheirOwnTimeout_SoTheProducerCloses()
    {
        await _host.Client().Topics.CreateAsync("queued", Partitions, cancellationToken: Stop);
        Producer producer = _host.Client().CreateProducer(new ProducerOptions { BatchBytes = 1_024, DeliveryTimeoutMs = 500 });
        // On a busy machine, finding the topic can take longer than that timeout.
        await Poll.UntilAsync(async () =>
            await Record.ExceptionAsync(() => producer.SendAsync("queued", OutgoingRecord.Of(null, "finds the topic"), Stop).AsTask())
                is null
        );
        await _silo.KillAsync();
        List<Delivery> deliveries = [];
        for (int i = 0; i < 1_000; i++)
        {
            deliveries.Add(await producer.SendAsync("queued", OutgoingRecord.Of($"{i}", new string('x', 1_000)), Stop));
        }

        await producer.DisposeAsync().AsTask().WaitAsync(RealTime.Limit(seconds: 20), Stop);

        foreach (Delivery delivery in deliveries)
        {
            var failure = await Assert.ThrowsAsync<DeliveryFailedException>(() => delivery.WaitAsync(Stop).AsTask());
            Assert.Equal(ErrorCode.RequestTimedOut, failure.Code);
        }
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ARunningConsumer_ReadsTheRecordsThatReplacedItsLastOnes()
    {
        Topic<int, int> numbers = _host.Client().Topic<int, int>("numbers");
        await _host.Client().Topics.CreateAsync(numbers.Name, 1, cancellationToken: Stop);
        await numbers.ProduceAsync(0, Stop);
        using var earlier = new TemporaryDirectory();
        await SystemTool.RunAsync("cp", "-a", $"{_directory.Path}/.", earlier.Path);
        await numbers.ProduceAsync(1, Stop);
        await using Consumer consumer = _host.Client().ReadAll(numbers.Name);
        await consumer.TakeAsync(2);
        var group = new ConsumerOptions { GroupId = "away", Partitions = [new(numbers.Name, 0)] };
        // This one has read no record whose epoch it could check.
        await using Consumer idle = _host
            .Client()
            .CreateConsumer(new() { Partitions = group.Partitions, OffsetReset = OffsetReset.Latest });
        Task<int> awaited = idle.ReadAsync(numbers, Stop).Select(record => record.Value).FirstAsync(Stop).AsTask();
        await Poll.UntilAsync(() => Task.FromResult(idle.Partitions is [{ HighWatermark.Value: 2 }]));
        LeaderEpoch epoch = (await _host.Client().Topics.DescribeAsync(group.Partitions[0], Stop)).LeaderEpoch;

        await using SiloProcess restored = await ContinueFromAsync(earlier.Path, numbers.Name);

        Assert.Equal(2, (await consumer.ReadAsync(numbers, Stop).FirstAsync(Stop)).Value);
        Assert.Equal(2, await awaited);

        // As after an unclean election, which keeps the group's offset.
        await using Consumer before = _host.Client().CreateConsumer(group);
        await before.CommitAsync([new OffsetToCommit(group.Partitions[0], new(2), epoch, null)], Stop);
        await using Consumer restarted = _host.Client().CreateConsumer(group);
        Assert.Equal(2, (await restarted.ReadAsync(numbers, Stop).FirstAsync(Stop)).Value);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ARunningConsumer_NoticesARestore_AlthoughTheOriginalHasUsedTheNextEpoch()
    {
        Topic<int, int> numbers = _host.Client().Topic<int, int>("numbers");
        await _host.Client().Topics.CreateAsync(numbers.Name, 1, cancellationToken: Stop);
        await numbers.ProduceAsync(0, Stop);
        using var earlier = new TemporaryDirectory();
        using HttpResponseMessage backup = await _silo.Http.PostAsync("/v1/backups", null, Stop);
        await TarFile.ExtractToDirectoryAsync(await backup.Content.ReadAsStreamAsync(Stop), earlier.Path, overwriteFiles: false, Stop);
        await RestartAsync();
        await numbers.ProduceAsync(1, Stop);
        await using Consumer consumer = _host.Client().ReadAll(numbers.Name);
        await consumer.TakeAsync(2);

        await using SiloProcess restored = await ContinueFromAsync(earlier.Path, numbers.Name);

        Assert.Equal(2, (await consumer.ReadAsync(numbers, Stop).FirstAsync(Stop)).Value);
    }

    // Replaces the silo with one on older data, to which 2 and 3 are added.
    private async Task<SiloProcess> ContinueFromAsync(string directory, string topic)
    {
        string clusterId = await ClientHost.ClusterIdAsync(_silo);
        await _silo.KillAsync();
        // On another port, so that the log has grown beyond the consumer's position when it reconnects.
        await using (SiloProcess other = await SiloProcess.StartAsync(directory, $"--StreamCoord:Cluster:ClusterId={clusterId}"))
        {
            using IHost writer = await ClientHost.StartAsync(other, directory);
            await writer.Client().Topic<int, int>(topic).ProduceAsync(2, Stop);
            await writer.Client().Topic<int, int>(topic).ProduceAsync(3, Stop);
            await writer.StopAsync(Stop);
        }
        return await SiloProcess.StartAsync(directory, $"--StreamCoord:Orleans:GatewayEndpoint={_gateway}");
    }

    // Reuses the port so that the client reconnects automatically.
    private async Task RestartAsync()
    {
        await _silo.KillAsync();
        await _silo.DisposeAsync();
        _silo = await SiloProcess.StartAsync(
            _directory.Path,
            [.. OutsideFixture.FastGroups, $"--StreamCoord:Orleans:GatewayEndpoint={_gateway}"]
        );
    }

    private static async Task FeedAsync(Producer producer, List<Delivery> deliveries, CancellationToken stop)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(5));
        for (int i = 0; !stop.IsCancellationRequested; i++)
        {
            Delivery delivery = await producer.SendAsync("loaded", OutgoingRecord.Of($"{i % 100}", $"{i}"), Stop);
            lock (deliveries)
            {
                deliveries.Add(delivery);
            }
            if (i % 20 == 0)
            {
                await pace.WaitForNextTickAsync(Stop);
            }
        }
    }

    private static async Task ReadAsync(Consumer consumer, HashSet<string> read, CancellationToken stop)
    {
        try
        {
            await foreach (ConsumedRecord record in consumer.ReadAsync(stop))
            {
                lock (read)
                {
                    read.Add(record.ValueText!);
                }
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Cancelled by the test.
        }
    }
}
