using StreamCoord.Events;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.Groups;
using StreamCoord.Groups;
using StreamCoord.Shares;

namespace StreamCoord.Grains.Undo;

/// <summary>A change of a group, and the node whose coordinator has saved it. Immutable.</summary>
internal sealed record ListedChange(SavedChange Change, NodeId Node)
{
    public string Id => $"{SubjectKinds.Group[0]}{Change.Id:n}"[..11];

    /// <summary>For the deletion of a queue, that of the group which keeps track of its dead letters.</summary>
    public ListedChange? Letters { get; init; }
}

/// <summary>Collects the changes of groups that can be undone. Thread-safe.</summary>
internal sealed class GroupHistory(CoordinatorCoverage coverage, IClusterNodes nodes, IGrainFactory grains)
{
    /// <exception cref="IOException">A coordinator is unavailable.</exception>
    public async Task<IReadOnlyList<ListedChange>> ListAsync()
    {
        NodeId[] asked = [.. nodes.Running];
        (SavedChange[] Changes, int[] Searched)[] replies = await Task.WhenAll(asked.Select(node => Of(node).List()));
        if (coverage.FindGap(CoordinatorTopics.ConsumerOffsets, replies.SelectMany(reply => reply.Searched)) is { } gap)
        {
            throw new IOException(gap);
        }
        ListedChange[] saved =
        [
            .. asked.Zip(replies).SelectMany(each => each.Second.Changes.Select(change => new ListedChange(change, each.First))),
        ];
        return [.. JoinLetters(saved)];
    }

    /// <summary>Returns no offsets if the change is gone.</summary>
    public Task<ReplacedOffset[]> ReadAsync(ListedChange listed) => Of(listed.Node).Read(listed.Change.GroupId, listed.Change.Id);

    public Task RemoveAsync(ListedChange listed) => Of(listed.Node).Remove(listed.Change.GroupId, listed.Change.Id);

    // One command deletes a queue and then the reader of its letters.
    private static IEnumerable<ListedChange> JoinLetters(ListedChange[] all)
    {
        ILookup<string, ListedChange> deletions = all.Where(each => each.Change.Action == SavedChange.Deleted)
            .ToLookup(each => each.Change.GroupId);
        ListedChange[] joined = Array.ConvertAll(all, queue =>
            queue.Change.Action != SavedChange.Deleted
                ? queue
                : queue with
                {
                    Letters = deletions[ShareIds.LetterReaderOf(queue.Change.GroupId)]
                        .Where(reader => DistanceMs(reader, queue) < TimeSpan.MillisecondsPerMinute)
                        .MinBy(reader => DistanceMs(reader, queue)),
                }
        );
        return joined.ExceptBy(joined.Select(each => each.Letters?.Id), each => each.Id);

        static long DistanceMs(ListedChange one, ListedChange other) => Math.Abs(one.Change.AtMs - other.Change.AtMs);
    }

    private ISavedChangesGrain Of(NodeId node) => grains.GetGrain<ISavedChangesGrain>(NodeKey.Of(node, ""));
}
