using StreamCoord.Grains.Topics;
using StreamCoord.Log.Space;

namespace StreamCoord.Grains.Undo;

/// <summary>Chooses the kept topics that must give way early. Pure.</summary>
internal static class PurgeRules
{
    public const int KeptMax = 1_000;

    /// <summary>Returns the topic to purge for a disk, or null. The largest goes first, so that the most can still be undone.</summary>
    /// <param name="disk">This silo's disk.</param>
    /// <param name="kept">What each kept topic has on it.</param>
    public static DeletedTopic? ForDisk(DiskUsage disk, IReadOnlyList<(DeletedTopic Topic, long SizeBytes)> kept) =>
        kept.Sum(each => each.SizeBytes) > ToleratedBytes(disk) ? kept.MaxBy(each => each.SizeBytes).Topic : null;

    /// <summary>Whether <see cref="ForDisk"/> would choose a topic of this size as soon as it joined the kept ones.</summary>
    public static bool WouldChoose(DiskUsage disk, long sizeBytes, IReadOnlyList<long> keptBytes) =>
        sizeBytes > 0 && keptBytes.All(other => other <= sizeBytes) && sizeBytes + keptBytes.Sum() > ToleratedBytes(disk);

    /// <summary>
    /// Returns the topics beyond what a silo keeps. They may add a quarter to its limit of partitions. The team that keeps the most gives
    /// up its oldest, so that one team's clean-up does not end another's undo.
    /// </summary>
    /// <param name="kept">The kept topics, with the number of their replicas on this silo.</param>
    /// <param name="partitionsMax">The silo's limit.</param>
    /// <param name="teamOf">Returns a topic's team. The topics without one count as one team.</param>
    public static IEnumerable<DeletedTopic> ForLimits(
        IEnumerable<(DeletedTopic Topic, int ReplicaCount)> kept,
        long partitionsMax,
        Func<string, string?> teamOf
    )
    {
        List<(DeletedTopic Topic, int ReplicaCount, string? Team)> left =
        [
            .. kept.OrderBy(each => each.Topic.DeletedMs).Select(each => (each.Topic, each.ReplicaCount, teamOf(each.Topic.Name))),
        ];
        while (left.Count > KeptMax || left.Sum(each => (long)each.ReplicaCount) > PartitionsKept(partitionsMax))
        {
            Func<int, long> weigh = left.Count > KeptMax ? _ => 1 : replicas => replicas;
            // The latest stays, however large it is.
            if (
                left.SkipLast(1)
                    .Where(each => weigh(each.ReplicaCount) > 0)
                    .GroupBy(each => each.Team)
                    .MaxBy(team => team.Sum(each => weigh(each.ReplicaCount)))
                is not { } largest
            )
            {
                yield break;
            }
            left.Remove(largest.First());
            yield return largest.First().Topic;
        }
    }

    public static long PartitionsKept(long partitionsMax) => partitionsMax / 4;

    // A purge cannot be taken back, so it must make a difference. A disk can be nearly full for months.
    private static long ToleratedBytes(DiskUsage disk) =>
        disk.Level switch
        {
            DiskLevel.Normal => long.MaxValue,
            DiskLevel.Low => disk.FreeBytes / 100,
            _ => disk.MissingBytes / 2,
        };
}
