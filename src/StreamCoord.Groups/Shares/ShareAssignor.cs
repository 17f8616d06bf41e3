namespace StreamCoord.Groups.Shares;

/// <summary>
/// Spreads a topic's partitions over the members that read it. Java's client cannot acknowledge records of a partition that has left its
/// assignment, so members keep all that the balance allows. Pure.
/// </summary>
internal static class ShareAssignor
{
    /// <summary>Gives each partition equally many members, so that every member has one, and no member two more than another.</summary>
    /// <param name="members">The partitions of each member, which are changed in place. Earlier members get the spare ones.</param>
    /// <param name="partitionCount">The topic's partitions.</param>
    public static void Balance(IReadOnlyList<HashSet<int>> members, int partitionCount)
    {
        int sharing = (members.Count + partitionCount - 1) / partitionCount;
        (int share, int spare) = Math.DivRem(sharing * partitionCount, members.Count);
        ILookup<int, HashSet<int>> before = members
            .SelectMany(member => member, (member, partition) => (member, partition))
            .ToLookup(each => each.partition, each => each.member);
        int[] readers = new int[partitionCount];
        for (int partition = 0; partition < partitionCount; partition++)
        {
            readers[partition] = Math.Min(sharing, before[partition].Count());
            foreach (HashSet<int> member in before[partition].OrderBy(member => member.Count).Skip(sharing).ToArray())
            {
                member.Remove(partition);
            }
        }
        foreach ((int rank, HashSet<int> member) in members.OrderByDescending(member => member.Count).ToArray().Index())
        {
            foreach (int partition in member.Order().Skip(rank < spare ? share + 1 : share).ToArray())
            {
                member.Remove(partition);
                readers[partition]--;
            }
        }
        for (int partition = 0; partition < partitionCount; partition++)
        {
            for (; readers[partition] < sharing; readers[partition]++)
            {
                members.Where(member => !member.Contains(partition)).MinBy(member => member.Count)!.Add(partition);
            }
        }
    }
}
