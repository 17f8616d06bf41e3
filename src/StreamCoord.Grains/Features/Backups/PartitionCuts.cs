using StreamCoord.Topics;

namespace StreamCoord.Grains.Backups;

/// <summary>The offset ranges of all partitions of all topics. Immutable.</summary>
/// <param name="All">The partitions, sorted by name.</param>
/// <param name="Failed">A partition that could not be queried, with its error message; null if none failed.</param>
internal sealed record PartitionCuts(IReadOnlyList<PartitionCut> All, (TopicPartition Partition, string? Message)? Failed)
{
    /// <summary>Returns the reason these ranges cannot be backed up, or null if they can.</summary>
    /// <param name="before">
    /// The ranges read before the backup's zxid. A topic that has disappeared since may still exist in the tree at that zxid.
    /// </param>
    public string? FindProblem(PartitionCuts before)
    {
        if (Failed is { } failed)
        {
            return $"The end offset of {failed.Partition} could not be read: {failed.Message}";
        }
        return
            before
                .All.ExceptBy(All.Select(cut => cut.TopicId), cut => cut.TopicId)
                .FirstOrDefault(cut => !JournalTopics.Contains(cut.Partition.Topic))
                is { } gone
            ? $"Topic '{gone.Partition.Topic}' was being deleted."
            : null;
    }
}
