using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Partitions;
using StreamCoord.Grains.Replicas;
using StreamCoord.Log;
using StreamCoord.Tables;

namespace StreamCoord.Grains.Tables;

/// <summary>Tells this silo's replicas which records their topic's table still needs. An old answer only keeps more. Thread-safe.</summary>
internal sealed class TableHolds(ReplicaRegistry replicas, TableNodes nodes, TableOptions options, Attempts attempts) : IRecordHolders
{
    public async Task<RecordHolds> FindAsync(TopicId topicId, int partition)
    {
        if (replicas.TryFind(topicId, partition) is not { Settings.HasTable: true })
        {
            return RecordHolds.None;
        }
        long from = 0;
        await attempts.TryAsync(async () => from = (await nodes.ReadAsync(topicId)).State?.OffsetOf(partition) ?? 0);
        return new([new RecordHold(new Offset(Math.Max(from, 0)), options.RetentionWaitBytes) { IsPassive = true }]);
    }
}
