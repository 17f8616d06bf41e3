using System.Security.Cryptography;
using System.Text;

namespace StreamCoord.Shares;

/// <summary>A queue to create: a share group that loses no job, its topic, and a topic for its dead letters.</summary>
/// <param name="Name">The name of the share group.</param>
/// <param name="Topic">The topic with the jobs. It is created if it is missing.</param>
internal sealed record QueueDefinition(string Name, string Topic)
{
    private const int HashBytes = 4;

    /// <summary>The partitions of a new topic; null for the cluster's default.</summary>
    public int? Partitions { get; init; }

    /// <summary>The replicas of new topics; null for the cluster's default.</summary>
    public short? ReplicationFactor { get; init; }

    /// <summary>Group configurations that add to those of a queue, or replace them.</summary>
    public IReadOnlyDictionary<string, string> Configs { get; init; } = new Dictionary<string, string>();

    /// <summary>Whether a share group that exists becomes this queue. It keeps its progress, and its own configurations.</summary>
    public bool Adopts { get; init; }

    /// <summary>
    /// The topic for the dead letters: the one in <see cref="Configs"/>, or <c>dlq.</c> and the queue's name. A name that does not fit a
    /// topic is adapted, and followed by its hash, so that two queues do not share the topic.
    /// </summary>
    public string DeadLetterTopic => Configs.GetValueOrDefault(ShareConfigs.DeadLetterTopic)?.Trim() ?? FitTopic($"dlq.{Name}");

    /// <summary>Turns any text into the name of a topic.</summary>
    internal static string FitTopic(string name)
    {
        if (TopicName.Check(name) is null)
        {
            return name;
        }
        string suffix = $"-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)), 0, HashBytes)}";
        IEnumerable<char> legal = name.Select(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' ? letter : '-');
        return string.Concat(legal.Take(TopicName.LengthMax - suffix.Length)) + suffix;
    }
}
