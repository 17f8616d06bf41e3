using StreamCoord.Log.Tiering;
using StreamCoord.Partitions;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Tiering;

/// <summary>
/// Finds the records that turning tiering off would delete although a disk has them. A new replica starts after the last upload, and
/// without the tier the log would start there once that replica leads. Stateless.
/// </summary>
internal sealed class UntieringCheck(TierReplicas replicas, IGrainFactory grains, TimeProvider time)
{
    private const int PartitionsNamedMax = 3;

    /// <summary>Returns the reason to refuse the change, or null. Records past the wanted local retention do not count.</summary>
    public async Task<string?> FindLossAsync(TopicDescription topic, IReadOnlyDictionary<string, string> wanted)
    {
        (long keptMs, long keptBytes) = (
            TierConfigs.LocalRetentionMs(wanted),
            TopicConfigs.Number(wanted, TopicConfigs.LocalRetentionBytes)
        );
        List<string> losses = [];
        try
        {
            foreach (
                PartitionAssignment[] chunk in topic
                    .Partitions.Where(each => each.Replicas.Count > 1 && keptMs != 0 && keptBytes != 0)
                    .Chunk(64)
            )
            {
                losses.AddRange((await Task.WhenAll(chunk.Select(each => FindLossAsync(topic, each, keptMs, keptBytes)))).OfType<string>());
            }
        }
        catch (Exception failure) when (failure.IsUnavailable() || failure is IOException)
        {
            throw new OperationRefusedException(
                ErrorCode.RequestTimedOut,
                $"Tiering stays on, because it is unknown which records the disks have. {failure.Brief()} Retry when all replicas are up."
            );
        }
        return losses.Count == 0
            ? null
            : $"Turning tiering off would also delete records that are on a disk, in {losses.Count} partition(s): "
                + $"{string.Join("; ", losses.Take(PartitionsNamedMax))}. To keep them, only stop the uploads with "
                + $"{TopicConfigs.RemoteLogCopyDisable}=true. To give them up, add {TopicConfigs.LocalRetentionMs}=0 to this change.";
    }

    private async Task<string?> FindLossAsync(TopicDescription topic, PartitionAssignment assigned, long keptMs, long keptBytes)
    {
        var partition = new TierPartition(topic.TopicId, assigned.Partition);
        (NodeId Node, LocalPart? Part)[] all = await Task.WhenAll(
            assigned.Replicas.Select(async node => (node, await replicas.FindLocalPartAsync(node, partition)))
        );
        (NodeId Node, LocalPart Part)[] parts = [.. all.Where(each => each.Part is not null).Select(each => (each.Node, each.Part!))];
        if (
            parts.Where(each => keptBytes < 0 || each.Part.SizeBytes < keptBytes).OrderBy(each => each.Part.Start).ToArray()
            is not [.., var shortest]
        )
        {
            return null;
        }
        Offset from = parts.Min(each => each.Part.Start);
        if (from < shortest.Part.Start)
        {
            OffsetReply kept = await grains
                .GetGrain<IPartitionGrain>(new TopicPartition(topic.Name, assigned.Partition).ToString())
                .FindOffset(keptMs < 0 ? OffsetTimestamps.Earliest : Math.Max(0, time.GetUtcNow().ToUnixTimeMilliseconds() - keptMs));
            from =
                kept.Error != ErrorCode.None ? throw new IOException(kept.Message)
                : kept.Offset == Offset.None ? shortest.Part.Start
                : Offset.Max(from, kept.Offset);
        }
        return from < shortest.Part.Start
            ? $"offsets {from} to {shortest.Part.Start + -1} of partition {assigned.Partition}, which node {shortest.Node} lacks"
            : null;
    }
}
