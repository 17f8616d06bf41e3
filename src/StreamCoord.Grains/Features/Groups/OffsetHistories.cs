using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.Leadership;
using StreamCoord.Groups.Offsets;
using StreamCoord.Partitions;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Groups;

/// <summary>
/// A partition that gives up history uses its offsets again. Most consumers do not notice that, so their coordinator does
/// (ADR 0064). One per silo; thread-safe.
/// </summary>
/// <remarks>This silo's rows can lag. That can repeat records, but skips none, because the next commit is checked again.</remarks>
internal sealed class OffsetHistories(LeadershipCache rows, IGrainFactory grains, TimeProvider time)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>Sets the <see cref="CommittedOffset.StoredIn"/> of a commit, unless it is an earlier one that returns.</summary>
    /// <remarks>The epoch that a commit names cannot replace it, because a client can repeat an old one with newer offsets.</remarks>
    public CommittedOffset Stamp(TopicPartition partition, CommittedOffset committed) =>
        committed with
        {
            StoredIn = committed.StoredIn ?? FindEpoch(partition, committed),
        };

    /// <summary>
    /// Lists a group's offsets, in some partitions or in all, that were stored before a loss of history. It leaves out those that an open
    /// transaction may replace, because a correction would override that transaction. Reads only memory.
    /// </summary>
    public IReadOnlyList<KeyValuePair<TopicPartition, CommittedOffset>> FindOutdated(
        StoredGroup group,
        IEnumerable<TopicPartition>? partitions = null
    )
    {
        List<KeyValuePair<TopicPartition, CommittedOffset>> outdated = [];
        lock (group.Gate)
        {
            foreach (TopicPartition partition in partitions ?? group.Offsets.Partitions)
            {
                if (
                    group.Offsets.Find(partition) is { } committed
                    && IsOutdated(partition, committed)
                    && !group.Offsets.IsUnstable(partition)
                )
                {
                    outdated.Add(new(partition, committed));
                }
            }
        }
        return outdated;
    }

    /// <summary>True if an open transaction has an offset in one of these partitions from before a loss of history.</summary>
    public bool HasOutdatedTransaction(StoredGroup group, IEnumerable<TopicPartition> partitions)
    {
        lock (group.Gate)
        {
            return group.Offsets.HasPending
                && partitions.Any(partition => group.Offsets.FindPending(partition).Any(pending => IsOutdated(partition, pending)));
        }
    }

    /// <summary>Limits an outdated offset to the end of the kept history. Returns null if the partition's leader cannot tell.</summary>
    public async Task<CommittedOffset?> TryRewindAsync(TopicPartition partition, CommittedOffset outdated)
    {
        // Read first, so that a further loss during the call makes the result outdated again.
        LeaderEpoch? current = FindEpoch(partition, outdated);
        EpochEndReply kept = await CoordinatorCalls.RunAsync(
            () =>
                grains
                    .GetGrain<IPartitionGrain>(partition.ToString())
                    .FindEpochEnd(UncleanEpochs.LastOf(outdated.StoredIn!.Value), LeaderEpoch.Unknown)
                    .WaitAsync(Patience, time),
            (error, message) => new(error, message, LeaderEpoch.Unknown, Offset.None)
        );
        return kept is { Error: ErrorCode.None, EndOffset.Value: >= 0 }
            ? outdated with
            {
                Offset = Offset.Min(outdated.Offset, kept.EndOffset),
                StoredIn = current,
            }
            : null;
    }

    private bool IsOutdated(TopicPartition partition, CommittedOffset committed) =>
        committed.StoredIn is { } storedIn && FindEpoch(partition, committed) is { } current && UncleanEpochs.IsBetween(storedIn, current);

    private LeaderEpoch? FindEpoch(TopicPartition partition, CommittedOffset committed) =>
        committed.TopicId is { } topicId ? rows.FindNamed(topicId, partition)?.LeaderEpoch : null;
}
