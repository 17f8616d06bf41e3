using StreamCoord.Events;
using StreamCoord.Figures;
using StreamCoord.Grains.Jobs;
using StreamCoord.Problems;

namespace StreamCoord.Grains.Figures;

/// <summary>Finds the processors and stream providers that miss records, because their topic has grown. Pure.</summary>
internal sealed class KeyedReaderProblems : IProblemSource
{
    private static readonly ProblemKind Unread = new("partitions-unread", SubjectKinds.Group, "Its application misses records.");

    // After a restart with the new count, a partition without new records can still have the old one.
    public IEnumerable<ClusterProblem> FindProblems(ClusterSnapshot snapshot) =>
        from reader in snapshot.Groups.Values
        from topic in reader.Readings.GroupBy(each => each.Partition.Topic, each => each.Reading.PartitionCount)
        let count = snapshot.Topics.GetValueOrDefault(topic.Key)?.Topic.Partitions.Count
        where count > topic.Max()
        let message = $"Topic '{topic.Key}' has grown to {count} partitions, but '{reader.Name}' reads only {topic.Max()}. "
            + "Restart a stream provider with the new count, or a processor under a new application id. Delete a group that is retired."
        select Unread.Of(reader.Name, message) with
        {
            Topic = topic.Key,
        };
}
