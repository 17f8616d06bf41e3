using StreamCoord.Benchmarks.Kafka;
using StreamCoord.Benchmarks.Machine;
using StreamCoord.Benchmarks.Measuring;
using StreamCoord.Log.Storage;

namespace StreamCoord.Benchmarks.Disk;

/// <summary>The clients of a <see cref="BulkKind"/>. Each has a partition and a thread, and is as fast as the server allows.</summary>
internal sealed class BulkClients(DiskServer server, DiskLoad load)
{
    public const string Topic = "bulk";

    private const int BacklogBatchBytes = 500_000;
    private const int BacklogBatchCount = 400;
    private const int RetainedBytes = 600_000_000;

    private int Count => load.Bulk == BulkKind.Backfill ? 60 : 4;

    public async Task PrepareAsync()
    {
        string each = $"{RetainedBytes / Count}";
        await server.CreateTopicAsync(
            Topic,
            Count,
            load.Deletes ? [("segment.bytes", each), ("retention.bytes", "1"), ("file.delete.delay.ms", "0")] : []
        );
        if (load.Bulk == BulkKind.Backlog)
        {
            OnEach(partition => Produce(partition, BacklogBatchBytes, acks: -1, Limit.Requests(BacklogBatchCount)));
        }
        BareDisk.FlushAll();
    }

    /// <summary>Returns the bytes moved.</summary>
    public long Run(Limit limit) =>
        load.Bulk switch
        {
            BulkKind.Import => OnEach(partition => Produce(partition, 500_000, acks: 1, limit)),
            BulkKind.Backfill => OnEach(partition => Produce(partition, 900_000, acks: -1, limit)),
            BulkKind.Backlog => ReadRepeatedly(limit),
            _ => 0,
        };

    private long OnEach(Func<int, long> client) =>
        Enumerable
            .Range(0, Count)
            .Select(partition => Task.Factory.StartNew(() => client(partition), TaskCreationOptions.LongRunning))
            .ToArray()
            .Sum(thread => thread.Result);

    private long Produce(int partition, int batchBytes, short acks, Limit limit)
    {
        var frame = new ProduceFrame(Topic, ProduceFrame.Batch(batchBytes, valueBytes: 1_000), [partition], acks);
        for (int attempts = 0; limit.AllowsMore(attempts); attempts++)
        {
            try
            {
                using KafkaLink link = server.ConnectToLeader(Topic, partition);
                return link.Produce(frame, inFlight: 5, limit).Count * frame.PayloadBytes;
            }
            catch (Exception failure) when (failure is InvalidOperationException or IOException or System.Net.Sockets.SocketException)
            {
                Console.Error.WriteLine($"Partition {partition} starts again, and its bytes so far do not count: {failure.Message}");
                Thread.Sleep(500);
            }
        }
        return 0;
    }

    private long ReadRepeatedly(Limit limit)
    {
        long totalBytes = 0;
        while (limit.AllowsMore(totalBytes))
        {
            foreach (FileInfo segment in new DirectoryInfo(server.DataDirectory).EnumerateFiles("*.log", SearchOption.AllDirectories))
            {
                if (segment.Length > BacklogBatchBytes * BacklogBatchCount / 2)
                {
                    using FileStream file = segment.Open(FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
                    new PhysicalDisk().Evict(file);
                }
            }
            totalBytes += OnEach(partition => Read(partition, limit));
        }
        return totalBytes;
    }

    private long Read(int partition, Limit limit)
    {
        using KafkaLink link = server.ConnectToLeader(Topic, partition);
        long totalBytes = 0;
        // All partitions have the same end.
        for (long offset = 0, end = link.EndOffset(Topic); offset < end && limit.AllowsMore(offset); )
        {
            link.SendFetch(Topic, offset, partition);
            (offset, int sizeBytes) = link.ReceiveFetch();
            totalBytes += sizeBytes;
        }
        return totalBytes;
    }
}
