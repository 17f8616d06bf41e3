using System.Data.Common;
using StreamCoord.Backups;
using StreamCoord.Clocks;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Mirrors;
using StreamCoord.Grains.Partitions;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Topics;
using StreamCoord.Mirrors;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Grains.Backups;

/// <inheritdoc cref="ILedRestoreGrain"/>
/// <remarks>It has no state. The log's end is the progress, and the log refuses an append that does not start there.</remarks>
[NodePlacement, GrainType("led-restore")]
internal sealed class LedRestoreGrain(ReplicaRegistry replicas, ReplicaConfigs configs, TimeProvider time) : Grain, ILedRestoreGrain
{
    private TopicPartition Name =>
        TopicPartition.TryParse(NodeKey.Parse(this.GetPrimaryKeyString()).Key, out TopicPartition name) ? name : default;

    public Task<RestoreRefusal?> Append(TopicId topicId, Offset from, RecordData batches) => RunAsync(topicId, from, target =>
        {
            Offset end = target.Log.EndOffset;
            Memory<byte> missing = batches.Bytes[CountBytesBelow(end, batches.Bytes.Span)..];
            return missing.IsEmpty ? Task.CompletedTask : target.AppendAsync(missing, end);
        });

    public Task<RestoreRefusal?> Seal(TopicId topicId, Offset start, Offset end, long[] committed) => RunAsync(topicId, end, async target =>
        {
            // Raised first, so that the followers receive it with the seal.
            await RecordRemoval.BeginCopyAtAsync(target.Term, start);
            await target.SealAsync(time.Read().NowMs, committed);
        });

    private static int CountBytesBelow(Offset end, ReadOnlySpan<byte> batches)
    {
        var sequence = new BatchSequence(batches);
        int sizeBytes = 0;
        while (sequence.MoveNext(out BatchHeader header, out _) && header.NextOffset <= end)
        {
            sizeBytes = sequence.ConsumedBytes;
        }
        return sizeBytes;
    }

    private async Task<RestoreRefusal?> RunAsync(TopicId topicId, Offset reached, Func<MirroredLog, Task> write)
    {
        try
        {
            return await PartitionFailures.GuardAsync<RestoreRefusal?>(
                Name,
                async () =>
                {
                    await write(await LeadAsync(topicId, reached));
                    return null;
                },
                (error, message) => new(error, message)
            );
        }
        catch (MirrorException refusal)
        {
            // A damaged batch is the caller's fault here.
            return new(refusal.Error == ErrorCode.CorruptMessage ? ErrorCode.InvalidRecord : refusal.Error, refusal.Message);
        }
        catch (Exception failure) when (failure is LeadershipRefusedException or DbException)
        {
            return new(ErrorCode.NotLeaderOrFollower, failure.Message);
        }
    }

    private async Task<MirroredLog> LeadAsync(TopicId topicId, Offset reached)
    {
        if (await replicas.FindAsync(topicId, Name.Partition) is not { MayLead: true } replica)
        {
            throw new MirrorException(ErrorCode.NotLeaderOrFollower, $"Node {replicas.Self} does not lead {Name}. Retry.");
        }
        await configs.EnsureAsync(Name.Topic, replica, isTreeUp: true);
        var target = new MirroredLog(Name, await replica.EnsureTermAsync());
        Offset end = target.Log.EndOffset;
        if (RestoreMark.IdIn(target.Log.Config.Mirror) is null)
        {
            throw new MirrorException(ErrorCode.LeaderNotAvailable, $"The leader of {Name} does not know of a restore. Retry.");
        }
        if (end < reached)
        {
            // The log would fill the gap with empty batches, and so hide the loss.
            throw new MirrorException(ErrorCode.InvalidRequest, $"{Name} has reached offset {end}, not {reached}. Resume from there.");
        }
        // A repeated call skips what the log has, so that must be committed.
        return target.Log.HighWatermark >= end
            ? target
            : throw new MirrorException(ErrorCode.NotEnoughReplicas, $"{Name} is waiting for its replicas. Retry.");
    }
}
