namespace StreamCoord.Client;

/// <summary>How a queue is created.</summary>
public sealed class QueueOptions
{
    /// <summary>The partitions of a new topic; null for the cluster's default.</summary>
    public int? Partitions { get; set; }

    /// <summary>The replicas of new topics; null for the cluster's default.</summary>
    public short? ReplicationFactor { get; set; }

    /// <summary>Group configurations, such as <c>share.delivery.count.limit</c>. They replace the queue's defaults.</summary>
    public IDictionary<string, string> Configs { get; } = new Dictionary<string, string>();
}
