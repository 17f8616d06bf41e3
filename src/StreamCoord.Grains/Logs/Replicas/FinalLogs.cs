using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Cluster;
using StreamCoord.Log;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Lets a silo that was stopped cleanly be a witness while it is down: it leaves the ends of its logs in the cluster's store. Otherwise, a
/// cluster that was stopped silo by silo could not start without the last two (ADR 0031). One per silo; thread-safe after loading.
/// </summary>
/// <param name="table">The store's table; null for a standalone silo.</param>
internal sealed partial class FinalLogs(IFinalLogTable? table)
{
    /// <summary>The last silo to stop has no quorum to write to.</summary>
    private static readonly TimeSpan SaveLimit = TimeSpan.FromSeconds(1);

    private ILookup<(TopicId, int), LogEnd> _loaded = Array.Empty<LogEnd>().ToLookup(_ => default((TopicId, int)));

    /// <summary>Returns a partition's logs as they were when their silos stopped, including this one.</summary>
    public IEnumerable<LogEnd> Of(TopicId topicId, int partition) => _loaded[(topicId, partition)];

    /// <summary>Reads all silos' logs, and deletes this one's from the store. Call it before any log grows.</summary>
    public async Task LoadAsync(ReplicaId self)
    {
        if (table is null)
        {
            return;
        }
        IReadOnlyList<(ReplicaId Replica, byte[] Ends)> silos = await table.ReadAsync();
        _loaded = (
            from silo in silos
            from topic in TopicMarks.Parse(silo.Ends)
            from end in topic.Partitions
            select (Key: (topic.TopicId, end.Partition), End: new LogEnd(silo.Replica, end.Epoch, end.Offset, Offset.Zero))
        ).ToLookup(each => each.Key, each => each.End);
        await table.ClaimAsync(self);
    }

    /// <summary>Stores the ends of the logs that have fewer than two running witnesses besides this silo. Call it at shutdown.</summary>
    public async Task SaveAsync(IEnumerable<PartitionReplica> replicas, ReplicaContext context)
    {
        // An unverified log must not vouch for itself.
        TopicMarks[] topics =
        [
            .. replicas
                .Where(replica => IsNeeded(replica, context) && replica.IsVerified)
                .GroupBy(
                    replica => replica.TopicId,
                    replica => new PartitionMark(replica.Partition, replica.Log.EndOffset, replica.Log.EpochBefore(replica.Log.EndOffset))
                )
                .Select(topic => new TopicMarks(topic.Key, "", [.. topic])),
        ];
        try
        {
            if (table is not null && topics.Length > 0)
            {
                Task saving = table.WriteAsync(context.Self, TopicMarks.ToBytes(topics));
                saving.Ignore();
                await saving.WaitAsync(SaveLimit, context.Clock.Time);
            }
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            LogNotSaved(context.Logger, failure.Brief());
        }
    }

    private static bool IsNeeded(PartitionReplica replica, ReplicaContext context) =>
        replica.Row is { HasOneCopy: false, InSync: var inSync }
        && inSync.MayLead(context.Self)
        && inSync.Members.Concat(inSync.Eligible).Count(other => other != context.Self && context.Nodes.Alive.Contains(other)) < 2;

    [LoggerMessage(2887, LogLevel.Debug, "The ends of the logs could not be left in the cluster's store: {Reason}")]
    private static partial void LogNotSaved(ILogger logger, string reason);
}
