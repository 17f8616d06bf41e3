using System.Collections.Immutable;

namespace StreamCoord.Groups.Streams;

/// <summary>A streams group's durable state, built by applying its changes in order. Not thread-safe.</summary>
internal sealed class StreamsGroupState
{
    private readonly Dictionary<string, StreamsMember> _members = [];
    private readonly Dictionary<string, ImmutableSortedSet<StreamsTask>> _targets = [];
    private readonly Dictionary<string, TaskProgress> _progress = [];
    private StreamsGroupMark? _mark;
    private GroupEpoch? _targetEpoch;

    /// <summary>True if the group exists as a streams group. It then has a topology.</summary>
    public bool Exists => _mark is not null && Topology is not null;

    public StreamsGroupMark Mark => _mark ?? default;

    public GroupEpoch TargetEpoch => _targetEpoch ?? GroupEpoch.Joining;

    public StreamsTopology? Topology { get; private set; }

    /// <summary>The members by id.</summary>
    public IReadOnlyDictionary<string, StreamsMember> Members => _members;

    public ImmutableSortedSet<StreamsTask> TargetOf(string memberId) => _targets.GetValueOrDefault(memberId, []);

    public TaskProgress ProgressOf(string memberId) => _progress.GetValueOrDefault(memberId, TaskProgress.New);

    public void Apply(StreamsGroupChange change)
    {
        switch (change)
        {
            case StreamsGroupChange.Mark mark:
                _mark = mark.Value;
                break;
            case StreamsGroupChange.Topology topology:
                Topology = topology.Value;
                break;
            case StreamsGroupChange.TargetEpoch epoch:
                _targetEpoch = epoch.Value;
                break;
            case StreamsGroupChange.Member member:
                _members.SetOrRemove(member.MemberId, member.Value);
                break;
            case StreamsGroupChange.Target target:
                _targets.SetOrRemove(target.MemberId, target.Value);
                break;
            case StreamsGroupChange.Progress progress:
                _progress.SetOrRemove(progress.MemberId, progress.Value);
                break;
        }
    }

    /// <summary>Returns the changes that recreate this state.</summary>
    public IEnumerable<StreamsGroupChange> ToChanges() =>
        [
            new StreamsGroupChange.Mark(_mark),
            new StreamsGroupChange.Topology(Topology),
            .. _members.Select(pair => new StreamsGroupChange.Member(pair.Key, pair.Value)),
            .. _targets.Select(pair => new StreamsGroupChange.Target(pair.Key, pair.Value)),
            new StreamsGroupChange.TargetEpoch(_targetEpoch),
            .. _progress.Select(pair => new StreamsGroupChange.Progress(pair.Key, pair.Value)),
        ];

    /// <summary>Returns the tombstones that delete this state; none if the group does not exist.</summary>
    public IReadOnlyList<StreamsGroupChange> ToDeletions() =>
        Exists
            ?
            [
                .. _progress.Keys.Select(memberId => new StreamsGroupChange.Progress(memberId, null)),
                .. _targets.Keys.Select(memberId => new StreamsGroupChange.Target(memberId, null)),
                new StreamsGroupChange.TargetEpoch(null),
                .. _members.Keys.Select(memberId => new StreamsGroupChange.Member(memberId, null)),
                new StreamsGroupChange.Topology(null),
                new StreamsGroupChange.Mark(null),
            ]
            : [];
}
