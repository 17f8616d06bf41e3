using StreamCoord.Grains.Coordinators;
using StreamCoord.Groups.Storage;
using StreamCoord.Groups.Streams;

namespace StreamCoord.Grains.Groups;

/// <summary>
/// A streams group in one coordinator term. Writes its changes in order, so that responses can wait until the state they report is durable.
/// Called only by its <see cref="LiveGroup"/>.
/// </summary>
internal sealed class LiveStreamsGroup(
    StreamsGroup group,
    StoredGroup stored,
    Func<IReadOnlyList<CoordinatorRecord>, Action<Offset>, Task<ErrorCode>> append
)
{
    private Task<ErrorCode> _newestWrite = Task.FromResult(ErrorCode.None);

    public StreamsGroup Group => group;

    /// <summary>Encodes changes as records.</summary>
    public static IEnumerable<CoordinatorRecord> Records(string groupId, IEnumerable<StreamsGroupChange> changes) =>
        changes.Select(change => new CoordinatorRecord(StreamsGroupRecords.Key(groupId, change), StreamsGroupRecords.Value(change)));

    /// <summary>Writes pending changes. Completes when they and all earlier writes are durable, or with the write error.</summary>
    public Task<ErrorCode> WriteChangesAsync() => group.TakeChanges() is [_, ..] changes ? WriteAsync(changes) : _newestWrite;

    /// <summary>Writes the first changes, in one batch with the tombstones of the empty group that had the id. Keeps the offsets.</summary>
    public Task<ErrorCode> WriteCreationAsync()
    {
        IReadOnlyList<StreamsGroupChange> changes = [.. stored.ToStreamsDeletions(), .. group.TakeChanges()];
        return _newestWrite = append([new(GroupRecords.MetadataKey(group.GroupId), null), .. Records(group.GroupId, changes)], _ =>
        {
            stored.Metadata = null;
            stored.Apply(changes);
        });
    }

    /// <summary>Writes tombstones for the group, but keeps its offsets.</summary>
    public Task<ErrorCode> WriteDeletionAsync() => WriteAsync(group.ToDeletions());

    private Task<ErrorCode> WriteAsync(IReadOnlyList<StreamsGroupChange> changes) =>
        _newestWrite = append([.. Records(group.GroupId, changes)], _ => stored.Apply(changes));
}
