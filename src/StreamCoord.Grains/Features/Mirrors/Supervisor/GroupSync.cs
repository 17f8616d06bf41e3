using StreamCoord.Groups;
using StreamCoord.Mirrors;
using StreamCoord.Protocol.Kafka.Client;

namespace StreamCoord.Grains.Mirrors;

/// <summary>
/// Makes the offsets here equal to those of the source's groups. A group has moved once it has had members or commits here. It is then left
/// alone until it is deleted here. Requires the mirror's turn.
/// </summary>
/// <remarks>
/// A commit here shows as a difference from what was copied. That is kept in memory, and for groups at rest also as a stored fingerprint.
/// A group that moves is at rest at the source, so it is recognized after a restart. For any other group, the source decides.
/// </remarks>
internal sealed class GroupSync(MirrorStore store, MirrorTasks tasks, MirrorServices services)
{
    // Their fingerprints must fit into the mirror's znode.
    private const int SettledMax = 10_000;

    // Offsets that do not change are committed again this often in their retention time, so they outlive a lost source by most of it.
    private const int RenewalsPerRetention = 10;

    private readonly Dictionary<string, Copy> _copies = [];

    /// <summary>The source's groups that read mirrored topics, as last seen.</summary>
    public IReadOnlyList<RemoteGroup> Known { get; private set; } = [];

    public QueueSync Queues { get; } = new(store, services);

    public IEnumerable<string> Warnings =>
        _copies.Where(each => each.Value.Repeats > 0).Select(each => CopiedOffsets.DescribeRepeats(each.Key, each.Value.Repeats));

    /// <summary>Returns the problems. Without <paramref name="configs"/>, only offsets are copied.</summary>
    public async Task<List<string>> CopyAsync(IEnumerable<RemoteGroup> groups, IReadOnlyDictionary<string, RemoteConfig[]>? configs = null)
    {
        HashSet<long> earlier = [.. Known.Select(Followed).Select(CopiedOffsets.Fingerprint)];
        Known = [.. groups.Where(group => group.ReadsAny(store.Topics.ContainsKey)).DistinctBy(group => group.Id)];
        if (Known.Count == 0)
        {
            await (configs is null ? Task.CompletedTask : Queues.CopyAsync([], configs));
            return [];
        }
        ListGroupsReply listed = await services.Grains.GetGrain<IGroupCatalogueGrain>(0).List();
        MirrorException.ThrowIfFailed(listed.Error, listed.Message);
        ILookup<string, GroupState> local = listed.Groups.ToLookup(group => group.GroupId, group => group.State);
        HashSet<string> moved =
        [
            .. store.Mirror.MovedGroups.Where(local.Contains),
            .. Known.Select(group => group.Id).Where(id => local[id].Any(state => state is not (GroupState.Empty or GroupState.Dead))),
        ];
        Dictionary<long, RemoteGroup> following = Known
            .Where(group => !moved.Contains(group.Id))
            .Select(Followed)
            .ToDictionary(CopiedOffsets.Fingerprint);
        Forget(id => moved.Contains(id) || !local.Contains(id));
        long[]? settled = store.Mirror.SettledGroups?.Where(following.ContainsKey).ToArray();
        Array.ForEach(settled ?? [], fingerprint => _copies.TryAdd(following[fingerprint].Id, new Copy(following[fingerprint].Offsets)));
        // A fingerprint must be gone before its group's offsets change.
        await SaveAsync(moved, settled);

        // Before the offsets, so that a queue is never a group that retention ignores.
        await (configs is null ? Task.CompletedTask : Queues.CopyAsync(following.Values, configs));
        List<(string Topic, string Group)> setBack = [];
        List<string> problems = await services.Attempts.TryEachAsync(
            following.Values,
            group => $"Group '{group.Id}'",
            async group => moved.UnionWith(await TryCopyAsync(group, setBack) ? [] : [group.Id])
        );
        Forget(moved.Contains);
        earlier.UnionWith(settled ?? []);
        IEnumerable<long> atRest = following.Where(each => earlier.Contains(each.Key) && IsSettled(each.Value)).Select(each => each.Key);
        await SaveAsync(moved, settled is null && problems.Count > 0 ? null : [.. atRest.Take(SettledMax)]);
        return [.. problems, .. await NoteAsync(setBack.ToLookup(each => each.Topic, each => each.Group), isComplete: problems is [])];
    }

    /// <summary>
    /// Moves the offsets beyond the ends of a truncated topic back to those ends, or their groups would skip the records that are copied
    /// next. Returns a warning for each group that it cannot move.
    /// </summary>
    public async Task<List<string>> RewindAsync(IReadOnlyDictionary<TopicPartition, Offset> ends)
    {
        // Otherwise the change would count as a client's commit.
        Forget(_ => false);
        ListGroupsReply listed = await services.Grains.GetGrain<IGroupCatalogueGrain>(0).List();
        MirrorException.ThrowIfFailed(listed.Error, listed.Message);
        return await services.Attempts.TryEachAsync(
            listed.Groups,
            group => $"Group '{group.GroupId}' may skip records until you reset its offsets",
            async listing =>
            {
                var local = new LocalGroup(listing.GroupId, listing.Type == GroupType.Share, services.Grains);
                OffsetToCommit[] moves =
                [
                    .. from each in await local.ReadAsync()
                    where ends.ContainsKey(each.Key) && each.Value.Offset > ends[each.Key]
                    select new OffsetToCommit(each.Key, ends[each.Key], LeaderEpoch.Unknown, Metadata: null),
                ];
                await (moves is [] ? Task.CompletedTask : local.WriteAsync(moves));
            }
        );
    }

    private RemoteGroup Followed(RemoteGroup group) =>
        group with
        {
            Offsets = [.. group.Offsets.Where(each => StepOf(each.Partition) == MirrorStep.Copying)],
        };

    private MirrorStep? StepOf(TopicPartition partition) => store.Topics.GetValueOrDefault(partition.Topic)?.Step;

    private FollowedPartition Describe(TopicPartition partition) =>
        new(
            tasks.Find(partition) is { Step: MirrorStep.Copying, HasDiverged: false } report ? report.End : null,
            store.Topics[partition.Topic].HasOffsets
        );

    private bool IsSettled(RemoteGroup group) =>
        !group.IsActive
        && _copies.GetValueOrDefault(group.Id) is { } copy
        && group.Offsets.All(each => copy.Offsets.GetValueOrDefault(each.Partition, Offset.None) == each.Offset);

    // Also forgets the offsets in topics whose records are being replaced.
    private void Forget(Func<string, bool> isGone)
    {
        _copies.Keys.Where(isGone).ToList().ForEach(id => _copies.Remove(id));
        foreach (Dictionary<TopicPartition, Offset> offsets in _copies.Values.Select(copy => copy.Offsets))
        {
            offsets
                .Keys.Where(each => StepOf(each) is null or MirrorStep.Stopped or MirrorStep.Truncating)
                .ToList()
                .ForEach(each => offsets.Remove(each));
        }
    }

    // Returns false if the group has moved here.
    private async Task<bool> TryCopyAsync(RemoteGroup group, List<(string Topic, string Group)> setBack)
    {
        // The offsets of processors and stream providers never expire. Kafka's protocol only shows that their groups have no members.
        var local = new LocalGroup(group.Id, group.IsShare, services.Grains) { KeepsOffsets = group.IsStandalone };
        Copy? copy = _copies.GetValueOrDefault(group.Id);
        (TopicPartition, Offset)[] expected =
        [
            .. group.Offsets.Select(each => (each.Partition, copy?.Offsets.GetValueOrDefault(each.Partition, each.Offset) ?? each.Offset)),
        ];
        var offsets = new CopiedOffsets(group, await local.ReadAsync(expected), Describe);
        if (offsets.HasMoved(copy?.Offsets, hasFingerprints: store.Mirror.SettledGroups is not null))
        {
            return false;
        }
        string[] ahead = copy is null ? [.. offsets.FindTopicsAhead()] : [];
        List<OffsetToCommit> wanted = offsets.FindWanted();
        copy ??= new Copy([]);
        bool renews = !group.IsShare && IsDue(copy) && wanted.Count > 0;
        if (wanted.FindAll(each => renews || !offsets.IsStored(each)) is [_, ..] writes)
        {
            // If the write fails, either value may be stored.
            writes.ForEach(each => copy.Offsets.Remove(each.Partition));
            await local.WriteAsync(writes);
        }
        wanted.ForEach(each => copy.Offsets[each.Partition] = each.Offset);
        (copy.RenewedAt, copy.Repeats) = (renews ? services.Time.GetTimestamp() : copy.RenewedAt, offsets.CountRepeats());
        _copies[group.Id] = copy;
        setBack.AddRange(ahead.Select(topic => (topic, group.Id)));
        return true;
    }

    private bool IsDue(Copy copy) =>
        copy.RenewedAt is not { } at
        || services.Time.GetElapsedTime(at).TotalMilliseconds >= services.Groups.OffsetsIdleMs / RenewalsPerRetention;

    private Task SaveAsync(HashSet<string> moved, long[]? settled) =>
        moved.SetEquals(store.Mirror.MovedGroups) && (settled is null || store.Mirror.SettledGroups?.ToHashSet().SetEquals(settled) == true)
            ? Task.CompletedTask
            : store.SaveAsync(store.Mirror with { MovedGroups = [.. moved], SettledGroups = settled });

    private Task<List<string>> NoteAsync(ILookup<string, string> setBack, bool isComplete)
    {
        return services.Attempts.TryEachAsync(
            store.Topics.Values.Where(topic => setBack.Contains(topic.Name) || HasBegun(topic)),
            topic => $"Topic '{topic.Name}'",
            topic =>
                store.SaveAsync(
                    topic.Warn(
                        setBack[topic.Name].Select(id => $"Group '{id}' was ahead of the source when the mirror started, and was set back.")
                    ) with
                    {
                        HasOffsets = true,
                    }
                )
        );

        bool HasBegun(MirroredTopic topic) =>
            isComplete && !topic.HasOffsets && topic.ListPartitions().All(each => Describe(each).End is not null);
    }

    /// <summary>What this activation knows to have copied for a group. Any other offset here is a client's.</summary>
    private sealed class Copy(IEnumerable<OffsetToCommit> offsets)
    {
        public Dictionary<TopicPartition, Offset> Offsets { get; } =
            offsets.DistinctBy(each => each.Partition).ToDictionary(each => each.Partition, each => each.Offset);

        /// <summary>The monotonic time at which all offsets were last written.</summary>
        public long? RenewedAt { get; set; }

        public long Repeats { get; set; }
    }
}
