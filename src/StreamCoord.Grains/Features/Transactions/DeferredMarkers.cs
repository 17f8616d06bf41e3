using System.Text.Json;
using System.Text.Json.Serialization;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Topics;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Transactions;

/// <summary>Keeps the markers that a deleted topic cannot take in the tree, and writes them before it returns. Thread-safe.</summary>
/// <remarks>
/// Only a producer's first marker counts, because its later transactions have no records there. Their markers must not overtake it.
/// </remarks>
internal sealed class DeferredMarkers(
    DeletedTopicCache cache,
    DeletedTopicStore deleted,
    TopicStore store,
    LeadershipCache rows,
    IClusterNodes nodes,
    IGrainFactory grains
) : INamedTopicState
{
    private const string Kind = "marker";

    public bool IsOffline(LeadershipRow row) => !row.InSync.Members.Concat(row.InSync.Eligible).Any(nodes.Alive.Contains);

    /// <summary>Returns true if the producer has a deferred marker, which is this one if it had none and deferring is wanted.</summary>
    public async Task<bool> CoversAsync(TopicId topicId, ProducerMarker marker, bool defers)
    {
        if (cache.Find(topicId) is not { IsKept: true } known || await deleted.FindLatestAsync(known.Id) is not { IsKept: true } topic)
        {
            return false;
        }
        string name = $"{Kind}-{marker.ProducerId}";
        return await deleted.IsAttachedAsync(topic, name) || (defers && await TryDeferAsync(topic, name, marker));
    }

    /// <summary>Returns why a topic cannot return now, or null.</summary>
    public async Task<string?> FindObstacleAsync(DeletedTopic topic) =>
        rows.RowsOf(topic.TopicId).FirstOrDefault(IsOffline) is { } row && await deleted.ReadAttachedAsync(topic, Kind).AnyAsync()
            ? $"Partition {row.Partition} of the deleted topic '{topic.Name}' is offline, so its transactions cannot be ended. "
                + $"Start node {string.Join(" or ", row.Replicas)}, and try again."
            : null;

    public Task SaveAsync(DeletedTopic topic) => Task.CompletedTask;

    public async Task RestoreAsync(DeletedTopic topic)
    {
        await foreach (ReadOnlyMemory<byte> json in deleted.ReadAttachedAsync(topic, Kind))
        {
            ProducerMarker marker = JsonSerializer.Deserialize(json.Span, DeferredMarkerJson.Default.ProducerMarker);
            await Task.WhenAll(Enumerable.Range(0, topic.PartitionCount).Select(partition => WriteAsync(topic, partition, marker)));
        }
    }

    private async Task<bool> TryDeferAsync(DeletedTopic topic, string name, ProducerMarker marker)
    {
        // Until the name is free, some leader may still accept the producer's next transaction.
        bool isHidden = await store.ReadAsync(topic.Name) is not { } stored || DeletedTopic.IdOf(stored.Czxid) != topic.Id;
        if (!isHidden || topic.State != DeletionState.Kept)
        {
            return false;
        }
        return await deleted.TryAttachOnceAsync(
            topic,
            name,
            JsonSerializer.SerializeToUtf8Bytes(marker, DeferredMarkerJson.Default.ProducerMarker)
        );
    }

    private async Task WriteAsync(DeletedTopic topic, int partition, ProducerMarker marker)
    {
        LeadershipRow row = rows.Find(topic.TopicId, partition) ?? throw new IOException($"Partition {partition} has no known leader.");
        MarkerReply reply = await grains
            .GetGrain<INodeDeletionsGrain>(NodeKey.Of(row.LeaderNode ?? row.InSync.Members[0].Node, ""))
            .WriteDeferredMarker(topic.Id, partition, marker);
        // Either refusal shows that a later marker has ended the transaction.
        if (reply.Error is not (ErrorCode.InvalidProducerEpoch or ErrorCode.TransactionCoordinatorFenced))
        {
            OperationRefusedException.ThrowIfFailed(reply.Error, reply.Message);
        }
    }
}

/// <summary>The JSON of deferred markers.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(ProducerMarker))]
internal sealed partial class DeferredMarkerJson : JsonSerializerContext;
