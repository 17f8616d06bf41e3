using System.Globalization;
using System.Text.Json;
using StreamCoord.Security;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http;

/// <summary>
/// Writes resources in the Confluent REST Proxy v3 format. One instance per request, because links use the request's base URL.
/// </summary>
internal sealed class ConfluentJson(HttpRequest request, ClusterIdentity cluster)
{
    private readonly string _clusters = $"{request.Scheme}://{request.Host}{request.PathBase}/v3/clusters";

    /// <summary>The cluster's URL.</summary>
    public string Self => $"{_clusters}/{cluster.ClusterId}";

    /// <summary>Returns a topic's URL.</summary>
    public string TopicUrl(string topic) => $"{Self}/topics/{topic}";

    /// <summary>Writes the cluster list, which contains only this cluster.</summary>
    public void WriteClusters(Utf8JsonWriter writer, NodeId controller) =>
        WriteList(writer, "KafkaClusterList", _clusters, () => WriteCluster(writer, controller));

    /// <summary>The cluster.</summary>
    public void WriteCluster(Utf8JsonWriter writer, NodeId controller)
    {
        WriteStart(writer, "KafkaCluster", Self, "");
        WriteLink(writer, "controller", $"{Self}/brokers/{controller}");
        WriteLink(writer, "acls", $"{Self}/acls");
        WriteLink(writer, "brokers", $"{Self}/brokers");
        WriteLink(writer, "broker_configs", $"{Self}/broker-configs");
        WriteLink(writer, "consumer_groups", $"{Self}/consumer-groups");
        WriteLink(writer, "topics", $"{Self}/topics");
        WriteLink(writer, "partition_reassignments", $"{Self}/topics/-/partitions/-/reassignment");
        writer.WriteEndObject();
    }

    /// <summary>The list of topics.</summary>
    public void WriteTopics(
        Utf8JsonWriter writer,
        IReadOnlyList<TopicDescription> topics,
        Func<string, IEnumerable<AclOperation>> operationsOf
    ) => WriteList(writer, "KafkaTopicList", $"{Self}/topics", () =>
        {
            foreach (TopicDescription topic in topics)
            {
                WriteTopic(writer, topic, operationsOf(topic.Name));
            }
        });

    /// <summary>A topic.</summary>
    /// <param name="writer">The JSON writer.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="operations">The caller's authorized operations; empty unless requested.</param>
    public void WriteTopic(Utf8JsonWriter writer, TopicDescription topic, IEnumerable<AclOperation> operations)
    {
        string self = TopicUrl(topic.Name);
        WriteStart(writer, "KafkaTopic", self, $"/topic={topic.Name}");
        writer.WriteString("topic_name", topic.Name);
        writer.WriteBoolean("is_internal", TopicName.IsInternal(topic.Name));
        writer.WriteNumber("replication_factor", topic.ReplicationFactor);
        writer.WriteNumber("partitions_count", topic.Partitions.Count);
        WriteLink(writer, "partitions", $"{self}/partitions");
        WriteLink(writer, "configs", $"{self}/configs");
        WriteLink(writer, "partition_reassignments", $"{self}/partitions/-/reassignment");
        writer.WriteStartArray("authorized_operations");
        foreach (AclOperation operation in operations)
        {
            writer.WriteStringValue(AclWords.Write(operation));
        }
        writer.WriteEndArray();
        writer.WriteEndObject();
    }

    /// <summary>The partitions of a topic.</summary>
    public void WritePartitions(Utf8JsonWriter writer, TopicDescription topic) =>
        WriteList(writer, "KafkaPartitionList", $"{TopicUrl(topic.Name)}/partitions", () =>
        {
            foreach (PartitionAssignment partition in topic.Partitions)
            {
                WritePartition(writer, topic, partition);
            }
        });

    /// <summary>A partition of a topic.</summary>
    public void WritePartition(Utf8JsonWriter writer, TopicDescription topic, PartitionAssignment partition)
    {
        string number = partition.Partition.ToString(CultureInfo.InvariantCulture);
        string self = $"{TopicUrl(topic.Name)}/partitions/{number}";
        WriteStart(writer, "KafkaPartition", self, $"/topic={topic.Name}/partition={number}");
        writer.WriteString("topic_name", topic.Name);
        writer.WriteNumber("partition_id", partition.Partition);
        WriteLink(writer, "leader", $"{self}/replicas/{partition.Leader}");
        WriteLink(writer, "replicas", $"{self}/replicas");
        WriteLink(writer, "reassignment", $"{self}/reassignment");
        writer.WriteEndObject();
    }

    /// <summary>Writes the fields common to all resources and leaves the object open.</summary>
    public void WriteStart(Utf8JsonWriter writer, string kind, string self, string resourcePath)
    {
        writer.WriteStartObject();
        writer.WriteString("kind", kind);
        writer.WriteStartObject("metadata");
        writer.WriteString("self", self);
        writer.WriteString("resource_name", $"crn:///kafka={cluster.ClusterId}{resourcePath}");
        writer.WriteEndObject();
        writer.WriteString("cluster_id", cluster.ClusterId);
    }

    /// <summary>Writes a complete list of resources.</summary>
    public static void WriteList(Utf8JsonWriter writer, string kind, string self, Action writeEntries)
    {
        WriteListStart(writer, kind, self);
        writeEntries();
        WriteListEnd(writer);
    }

    /// <summary>Starts a list and leaves its array open.</summary>
    public static void WriteListStart(Utf8JsonWriter writer, string kind, string self)
    {
        writer.WriteStartObject();
        writer.WriteString("kind", kind);
        writer.WriteStartObject("metadata");
        writer.WriteString("self", self);
        writer.WriteNull("next");
        writer.WriteEndObject();
        writer.WriteStartArray("data");
    }

    /// <summary>Ends a list.</summary>
    public static void WriteListEnd(Utf8JsonWriter writer)
    {
        writer.WriteEndArray();
        writer.WriteEndObject();
    }

    /// <summary>A link to another resource.</summary>
    public static void WriteLink(Utf8JsonWriter writer, string name, string url)
    {
        writer.WriteStartObject(name);
        writer.WriteString("related", url);
        writer.WriteEndObject();
    }
}
