using System.Collections.Immutable;
using System.Text;

namespace StreamCoord.Groups.Consumer;

/// <summary>The topic metadata that groups need.</summary>
/// <param name="Name">The topic name.</param>
/// <param name="TopicId">The topic id.</param>
/// <param name="PartitionCount">How many partitions it has, 1 or more.</param>
public sealed record ImageTopic(string Name, TopicId TopicId, int PartitionCount);

/// <summary>An immutable snapshot of all topics. Each change creates an image with a higher version.</summary>
public sealed class TopicImage
{
    private const ulong HashSeed = 14_695_981_039_346_656_037;
    private const ulong HashFactor = 1_099_511_628_211;

    private readonly ImmutableDictionary<string, ImageTopic> _byName;
    private readonly ImmutableDictionary<TopicId, ImageTopic> _byId;

    private TopicImage(long version, ImmutableDictionary<string, ImageTopic> byName, ImmutableDictionary<TopicId, ImageTopic> byId) =>
        (Version, _byName, _byId) = (version, byName, byId);

    /// <summary>No topics.</summary>
    public static TopicImage Empty { get; } =
        new(0, ImmutableDictionary<string, ImageTopic>.Empty, ImmutableDictionary<TopicId, ImageTopic>.Empty);

    /// <summary>Starts at 0 and increments with each change.</summary>
    public long Version { get; }

    // Null if no ACLs apply.
    private ITopicPermissions? Permissions { get; init; }

    /// <summary>The names of all topics, in no order.</summary>
    public IEnumerable<string> Names => _byName.Keys;

    /// <summary>The topic of that name, or null.</summary>
    public ImageTopic? Find(string name) => _byName.GetValueOrDefault(name);

    /// <summary>The topic with that id, or null.</summary>
    public ImageTopic? Find(TopicId topicId) => _byId.GetValueOrDefault(topicId);

    /// <summary>
    /// Returns an image with the topic updated, or removed if <paramref name="topic"/> is null. Returns this image if nothing changes.
    /// </summary>
    public TopicImage With(string name, ImageTopic? topic)
    {
        ImageTopic? before = Find(name);
        if (before == topic)
        {
            return this;
        }
        // A topic that has returned under another name may be listed under that one already.
        ImmutableDictionary<TopicId, ImageTopic> byId =
            before is null || Find(before.TopicId) != before ? _byId : _byId.Remove(before.TopicId);
        return topic is null
            ? new TopicImage(Version + 1, _byName.Remove(name), byId)
            : new TopicImage(Version + 1, _byName.SetItem(name, topic), byId.SetItem(topic.TopicId, topic));
    }

    /// <summary>Converts topic ids to names, omitting deleted topics.</summary>
    public IEnumerable<TopicPartition> NamesOf(PartitionSet partitions)
    {
        foreach (TopicIdPartition partition in partitions)
        {
            if (Find(partition.TopicId) is { } topic)
            {
                yield return new TopicPartition(topic.Name, partition.Partition);
            }
        }
    }

    /// <summary>Converts topic names to ids, omitting unknown topics.</summary>
    public PartitionSet IdsOf(IEnumerable<TopicPartition> partitions) =>
        PartitionSet.From(
            partitions
                .Where(partition => Find(partition.Topic) is not null)
                .Select(partition => new TopicIdPartition(Find(partition.Topic)!.TopicId, partition.Partition))
        );

    /// <summary>Returns the same topics, of which a client sees those that it may describe.</summary>
    internal TopicImage Under(ITopicPermissions permissions) => new(Version, _byName, _byId) { Permissions = permissions };

    /// <summary>Whether a client may see a topic. No ACLs apply to a null client.</summary>
    internal bool Shows(string topic, Subscriber? client) => client is null || Permissions?.MayDescribe(client, topic) != false;

    /// <summary>Whether neither the topics nor the permissions have changed since an earlier image.</summary>
    internal bool IsSameAs(TopicImage? earlier) => earlier?.Version == Version && ReferenceEquals(earlier.Permissions, Permissions);

    /// <summary>Hashes the names, ids and partition counts of the topics that exist; 0 if none does. The value is stored.</summary>
    internal long Hash(IEnumerable<string> distinctNames)
    {
        ulong sum = 0;
        foreach (string name in distinctNames)
        {
            // A sum makes the hash independent of order.
            sum = unchecked(sum + (Find(name) is { } topic ? Hash(topic) : 0));
        }
        return unchecked((long)sum);
    }

    private static ulong Hash(ImageTopic topic)
    {
        ulong hash = HashSeed;
        Span<byte> id = stackalloc byte[16];
        topic.TopicId.Value.TryWriteBytes(id);
        Mix(ref hash, id);
        Mix(ref hash, BitConverter.GetBytes(topic.PartitionCount));
        Mix(ref hash, Encoding.UTF8.GetBytes(topic.Name));
        return hash;
    }

    // FNV-1a.
    private static void Mix(ref ulong hash, ReadOnlySpan<byte> bytes)
    {
        foreach (byte one in bytes)
        {
            hash = unchecked((hash ^ one) * HashFactor);
        }
    }
}
