using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Leadership;

namespace StreamCoord.Grains.Replicas;

/// <summary>Hands over a stopping silo's leadership to other replicas. Stateless.</summary>
internal sealed partial class ShutdownHandOver(ReplicaContext context, LeadershipPoller poller, ILogger logger)
{
    private static readonly TimeSpan SuccessorInterval = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan HandOverPatience = TimeSpan.FromSeconds(2);

    /// <summary>The minimum number of partitions per handover round. Rounds grow so that about <c>HandOverRounds</c> are needed.</summary>
    private const int HandOverMin = 16;
    private const int HandOverRounds = 10;

    /// <summary>The cache checks per table read while waiting for successors.</summary>
    private const int LooksPerRead = 20;

    /// <summary>Resigns in rounds. Each round waits for its new leaders or times out.</summary>
    public async Task RunAsync(IEnumerable<PartitionReplica> replicas)
    {
        PartitionReplica[] leading = [.. replicas.Where(replica => replica.IsLeading && !replica.Row.HasOneCopy)];
        // Hand over the tree last, because the other partitions depend on its metadata.
        var left = new Queue<PartitionReplica>(leading.OrderBy(replica => replica.TopicId == TreePartition.TopicId));
        int count = Math.Max(HandOverMin, leading.Length / HandOverRounds);
        while (left.Count > 0)
        {
            // If a round times out, as when all silos stop together, hand over the rest in one round.
            bool isFollowed = await HandOverAsync([.. Enumerable.Range(0, Math.Min(count, left.Count)).Select(_ => left.Dequeue())]);
            count = isFollowed ? count : left.Count;
        }
    }

    private async Task<bool> HandOverAsync(PartitionReplica[] replicas)
    {
        var released = new ConcurrentBag<(NodeId Successor, ReleasedTerm Term)>();
        await Task.WhenAll(
            replicas.Select(async replica =>
            {
                if (await replica.Leadership.ResignAsync(HandOverPatience) is { } resigned)
                {
                    released.Add((resigned.Successor, new ReleasedTerm(replica.TopicId, replica.Partition, resigned.Epoch)));
                }
            })
        );
        await Task.WhenAll(
            released.GroupBy(each => each.Successor).Select(group => TryReleaseAsync(group.Key, [.. group.Select(each => each.Term)]))
        );
        return await SeeSuccessorsAsync([.. released.Select(each => each.Term)]);
    }

    // Waits until the new leaders are known. Also polls the table, because a stopping silo gets no announcements. Remaining shutdown work,
    // such as writing to the tree, would otherwise be routed to this silo and hang.
    private async Task<bool> SeeSuccessorsAsync(ReleasedTerm[] terms)
    {
        long untilMs = context.Clock.NowMs + (long)HandOverPatience.TotalMilliseconds;
        for (
            int look = 1;
            terms.Any(term => context.Rows.Find(term.TopicId, term.Partition) is { } row && row.LeaderEpoch <= term.Epoch);
            look++
        )
        {
            if (context.Clock.NowMs >= untilMs)
            {
                return false;
            }
            await Task.Delay(SuccessorInterval, context.Clock.Time);
            if (look % LooksPerRead == 0)
            {
                await poller.TryReadOnceAsync();
            }
        }
        return true;
    }

    private async Task TryReleaseAsync(NodeId successor, ReleasedTerm[] terms)
    {
        try
        {
            await context.Peers.ReleaseAsync(successor, terms);
            LogHandedOver(logger, terms.Length, successor);
        }
#pragma warning disable CA1031 // The successor then waits for the lease to expire, as after a crash.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            LogNotHandedOver(logger, terms.Length, successor, failure.Message);
        }
    }

    [LoggerMessage(2833, LogLevel.Information, "{Count} partitions were handed over to node {Node}.")]
    private static partial void LogHandedOver(ILogger logger, int count, NodeId node);

    [LoggerMessage(
        2834,
        LogLevel.Warning,
        "{Count} partitions could not be handed over to node {Node}, which takes over after the lease expires: {Reason}"
    )]
    private static partial void LogNotHandedOver(ILogger logger, int count, NodeId node, string reason);
}
