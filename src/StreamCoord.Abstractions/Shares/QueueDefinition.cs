namespace StreamCoord.Shares;

/// <summary>A queue to create: a share group that loses no job, its topic, and a topic for its dead letters.</summary>
/// <param name="Name">The name of the share group.</param>
/// <param name="Topic">The topic with the jobs. It is created if it is missing.</param>
public sealed record QueueDefinition(string Name, string Topic)
{
    /// <summary>The partitions of a new topic; null for the cluster's default.</summary>
    public int? Partitions { get; init; }

    /// <summary>The replicas of new topics; null for the cluster's default.</summary>
    public short? ReplicationFactor { get; init; }

    /// <summary>Group configurations that add to those of a queue, or replace them.</summary>
    public IReadOnlyDictionary<string, string> Configs { get; init; } = new Dictionary<string, string>();

    /// <summary>Whether a share group that exists becomes this queue. It keeps its progress, and its own configurations.</summary>
    public bool Adopts { get; init; }

    /// <summary>The topic for the dead letters: the one in <see cref="Configs"/>, or <c>dlq.</c> and the queue's name.</summary>
    public string DeadLetterTopic =>
        Configs.GetValueOrDefault(ShareConfigs.DeadLetterTopic)?.Trim()
        ?? $"dlq.{string.Concat(Name.Select(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' ? letter : '-'))}";
}
