using StreamCoord.Benchmarks.Kafka;
using StreamCoord.Benchmarks.Machine;
using StreamCoord.Benchmarks.Measuring;
using StreamCoord.Log.Storage;

namespace StreamCoord.Benchmarks.Cluster;

/// <summary>A partition with 256 MiB in batches of 64 KiB, which is read from its start in fetches of 1 MiB.</summary>
internal sealed class Backlog
{
    private const int BatchBytes = 64 * 1024;
    private const int BatchCount = 4 * 1024;

    private readonly Contender _server;
    private readonly string _topic;

    public Backlog(Contender server, string topic)
    {
        (_server, _topic) = (server, topic);
        ClusterWorkloads.EnsureTopic(server, topic, partitions: 1);
        using KafkaLink link = Connect();
        link.EnsureReadyTopic(topic);
        link.Produce(new ProduceFrame(topic, ProduceFrame.Batch(BatchBytes)), inFlight: 5, Limit.Requests(BatchCount));
        BareDisk.FlushAll();
    }

    /// <summary>Returns the bytes read.</summary>
    public long Read()
    {
        using KafkaLink link = Connect();
        long totalBytes = 0;
        for (long offset = 0, end = link.EndOffset(_topic); offset < end; )
        {
            link.SendFetch(_topic, offset);
            (offset, int sizeBytes) = link.ReceiveFetch();
            totalBytes += sizeBytes;
        }
        return totalBytes;
    }

    /// <summary>Removes the servers' open segments of this size from the page cache.</summary>
    public void Evict()
    {
        foreach (string descriptor in _server.ProcessIds.SelectMany(id => Directory.GetFiles($"/proc/{id}/fd")))
        {
            if (
                new FileInfo(descriptor).LinkTarget is { } path
                && new FileInfo(path)
                    is { Extension: ".log", Exists: true, Length: > (BatchCount - 64) * BatchBytes and <= BatchCount * BatchBytes }
            )
            {
                using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
                new PhysicalDisk().Evict(file);
            }
        }
    }

    private KafkaLink Connect() => new(_server.Cluster?.EndpointOf(_server.Cluster.Describe(_topic)[0].LeaderId) ?? _server.Kafka!);
}
