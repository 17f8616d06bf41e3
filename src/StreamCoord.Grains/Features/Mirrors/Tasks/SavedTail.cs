using StreamCoord.Grains.Security;
using StreamCoord.Mirrors;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Mirrors;

/// <summary>
/// Copies the records that a truncation will remove to the same partition of another topic, which is as private as the first. Aborted
/// records are left out. After a crash, some may be saved twice.
/// </summary>
internal sealed class SavedTail(MirroredLog local, IGrainFactory grains, ReturningAcls acls)
{
    public const string Suffix = ".unmirrored";

    private const int BatchBytes = 1024 * 1024;

    private static readonly Dictionary<string, string> Configs = new(CopiedConfigs.KeepEverything)
    {
        [TopicConfigs.FlushMessages] = "1",
        [TopicConfigs.MaxMessageBytes] = $"{int.MaxValue}",
        [TopicConfigs.MessageTimestampType] = "CreateTime",
        [TopicConfigs.MessageTimestampAfterMaxMs] = $"{long.MaxValue}",
        [TopicConfigs.MessageTimestampBeforeMaxMs] = $"{long.MaxValue}",
    };

    public string Topic { get; } = local.Name.Topic[..Math.Min(local.Name.Topic.Length, TopicName.LengthMax - Suffix.Length)] + Suffix;

    public long Count { get; private set; }

    /// <summary>Saves the records from an offset to the high watermark. They are committed on completion.</summary>
    public async Task SaveAsync(Offset from, int partitionCount, CancellationToken stop)
    {
        using var saved = new RecordBatchBuilder();
        while (from < local.Log.HighWatermark)
        {
            stop.ThrowIfCancellationRequested();
            // Beyond an open transaction, the outcomes are unknown, so everything is saved.
            IsolationLevel isolation = from < local.Log.LastStableOffset ? IsolationLevel.ReadCommitted : IsolationLevel.ReadUncommitted;
            FetchReply read = await local.Log.Reads.ReadAsync(from, BatchBytes, isolation);
            using RecordData data = read.Data;
            MirrorException.ThrowIfFailed(
                data.Bytes.IsEmpty ? ErrorCode.CorruptMessage : read.Error,
                read.Message ?? $"Offset {from} cannot be read."
            );
            foreach (CommittedRecords batch in CommittedRecords.Of(read, from))
            {
                batch.Records.ForEach(record => saved.AppendCopy(record.TimestampMs, record));
                from = batch.Next;
                await (saved.SizeBytes >= BatchBytes ? AppendAsync(saved, partitionCount) : Task.CompletedTask);
            }
        }
        await (saved.RecordCount > 0 ? AppendAsync(saved, partitionCount) : Task.CompletedTask);
    }

    private async Task AppendAsync(RecordBatchBuilder saved, int partitionCount)
    {
        if (Count == 0)
        {
            await acls.CreateAsync(acls.Plan(local.Name.Topic, former: null, Topic));
            ITopicGrain topic = grains.GetGrain<ITopicGrain>(Topic);
            // These records were acknowledged, and this becomes their only place. The default may have fewer replicas.
            short? replicationFactor = local.Term.ReplicationFactor > 1 ? (short)local.Term.ReplicationFactor : null;
            TopicReply reply = await topic.Create(new(partitionCount, replicationFactor, Configs, ValidateOnly: false));
            reply = reply.Error == ErrorCode.TopicAlreadyExists ? await topic.Describe() : reply;
            reply =
                reply.Topic?.Partitions.Count < partitionCount
                    ? await new TopicHandle(grains, reply.Topic).SetPartitionCountAsync(partitionCount)
                    : reply;
            MirrorException.ThrowIfFailed(reply.Error, reply.Message);
        }
        Count += saved.RecordCount;
        // Not disposed, because a call that has timed out may still use it.
        AppendReply appended = await grains
            .GetGrain<IPartitionGrain>((local.Name with { Topic = Topic }).ToString())
            .Append(new(saved.Build(), RequiredAcks.All) { Conditions = ConditionHandling.Ignored });
        MirrorException.ThrowIfFailed(appended.Error, appended.Message);
    }
}
