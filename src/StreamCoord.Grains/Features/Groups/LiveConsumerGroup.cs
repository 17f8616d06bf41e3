using StreamCoord.Grains.Coordinators;
using StreamCoord.Groups.Consumer;
using StreamCoord.Groups.Storage;

namespace StreamCoord.Grains.Groups;

/// <summary>
/// A KIP-848 consumer group in one coordinator term. Writes its changes in order, so that responses can wait until the state they report is
/// durable. Called only by its <see cref="LiveGroup"/>.
/// </summary>
internal sealed class LiveConsumerGroup(
    ConsumerGroup group,
    StoredGroup stored,
    Func<IReadOnlyList<CoordinatorRecord>, Action<Offset>, Task<ErrorCode>> append
)
{
    private Task<ErrorCode> _newestWrite = Task.FromResult(ErrorCode.None);

    public ConsumerGroup Group => group;

    /// <summary>Writes pending changes. Completes when they and all earlier writes are durable, or with the write error.</summary>
    public Task<ErrorCode> WriteChangesAsync()
    {
        IReadOnlyList<ConsumerGroupChange> changes = group.TakeChanges();
        return changes.Count == 0 ? _newestWrite : WriteAsync([], changes, [], null);
    }

    /// <summary>Writes the upgrade from a classic group.</summary>
    /// <param name="made">The changes that create the consumer group.</param>
    /// <param name="apply">Removes the classic group from the view.</param>
    public Task<ErrorCode> WriteUpgradeAsync(IReadOnlyList<ConsumerGroupChange> made, Action apply) =>
        WriteAsync([new CoordinatorRecord(GroupRecords.MetadataKey(group.GroupId), null)], [.. made, .. group.TakeChanges()], [], apply);

    /// <summary>Writes pending changes and the downgrade to a classic group.</summary>
    /// <param name="classic">The classic group's metadata record.</param>
    /// <param name="apply">Adds the classic group to the view.</param>
    public Task<ErrorCode> WriteDowngradeAsync(CoordinatorRecord classic, Action apply) =>
        WriteAsync([], [.. group.TakeChanges(), .. group.ToDeletions()], [classic], apply);

    /// <summary>Writes tombstones for the group, but keeps its offsets.</summary>
    public Task<ErrorCode> WriteDeletionAsync() => WriteAsync([], [.. group.ToDeletions()], [], null);

    /// <summary>Encodes changes as records.</summary>
    public static IEnumerable<CoordinatorRecord> Records(string groupId, IEnumerable<ConsumerGroupChange> changes) =>
        changes.Select(change => new CoordinatorRecord(ConsumerGroupRecords.Key(groupId, change), ConsumerGroupRecords.Value(change)));

    private Task<ErrorCode> WriteAsync(
        IReadOnlyList<CoordinatorRecord> before,
        IReadOnlyList<ConsumerGroupChange> changes,
        IReadOnlyList<CoordinatorRecord> behind,
        Action? alsoApply
    )
    {
        return _newestWrite = append([.. before, .. Records(group.GroupId, changes), .. behind], _ =>
        {
            stored.Apply(changes);
            alsoApply?.Invoke();
        });
    }
}
