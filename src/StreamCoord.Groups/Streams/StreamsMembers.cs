using System.Collections.Immutable;
using System.Runtime.InteropServices;
using StreamCoord.Groups.Classic;
using StreamCoord.Groups.Consumer;

namespace StreamCoord.Groups.Streams;

/// <summary>A streams group's state and what follows from it. Each operation emits changes and applies them immediately.</summary>
/// <remarks>
/// Owned by its <see cref="StreamsGroup"/>, which validates requests first. Not thread-safe. Invariants: no task is active on two members,
/// no process holds a task twice, and member epoch &lt;= target epoch &lt;= group epoch.
/// </remarks>
internal sealed class StreamsMembers
{
    // The members that hold each task, by the task in its active role.
    private readonly Dictionary<StreamsTask, List<(string MemberId, bool IsStandby)>> _holders = [];
    private List<StreamsGroupChange> _changes = [];

    // The version of the topics that Layout was checked against; -1 after a change of the topology.
    private long _imageVersion = -1;

    // Null after a change that it depends on.
    private EndpointMap? _endpoints;

    public StreamsGroupState State { get; } = new();

    public StaticMembers Statics { get; } = new();

    public MemberTimers Timers { get; } = new();

    public AssignmentReminders Reminders { get; } = new();

    public RebalanceReasons Reasons { get; } = new();

    /// <summary>The topology on the topics of the last <see cref="Observe"/>.</summary>
    public TopologyLayout Layout { get; private set; } = new(new StreamsTopology(0, []), TopicImage.Empty);

    public EndpointMap Endpoints => _endpoints ??= new EndpointMap(State, Layout);

    /// <summary>The number of members that have reached their target.</summary>
    public int ReconciledCount { get; private set; }

    /// <summary>Returns the changes since the last call, in order.</summary>
    public IReadOnlyList<StreamsGroupChange> TakeChanges()
    {
        if (_changes.Count == 0)
        {
            return [];
        }
        List<StreamsGroupChange> taken = _changes;
        _changes = [];
        return taken;
    }

    /// <summary>Brings <see cref="Layout"/> up to date.</summary>
    public void Observe(TopicImage image)
    {
        if (State.Topology is { } topology && _imageVersion != image.Version)
        {
            if (_imageVersion < 0 || image.Hash(topology.Topics) != Layout.TopicsHash)
            {
                (Layout, _endpoints) = (new TopologyLayout(topology, image), null);
            }
            _imageVersion = image.Version;
        }
    }

    /// <summary>Starts a group epoch, which needs a new target assignment.</summary>
    public void Bump(int standbys) => Emit(new StreamsGroupChange.Mark(new(State.Mark.Epoch.Next(), Layout.TopicsHash, standbys)));

    /// <summary>Computes the target assignment of the group's epoch.</summary>
    public void MakeTarget()
    {
        string[] ids = [.. State.Members.Keys.Order(StringComparer.Ordinal)];
        ImmutableSortedSet<StreamsTask>[] targets = TaskAssignor.Assign(
            [.. ids.Select(id => new AssignedMember(State.Members[id].ProcessId, State.TargetOf(id)))],
            Layout.Tasks,
            Layout.HasState,
            State.Mark.Standbys
        );
        foreach ((string memberId, ImmutableSortedSet<StreamsTask> target) in ids.Zip(targets))
        {
            if (!target.SequenceEqual(State.TargetOf(memberId)))
            {
                Emit(new StreamsGroupChange.Target(memberId, target));
            }
        }
        Emit(new StreamsGroupChange.TargetEpoch(State.Mark.Epoch));
    }

    /// <summary>Moves a member one step toward its target. Returns true if its state has changed.</summary>
    public bool Step(string memberId, IReadOnlyList<StreamsTask>? owned)
    {
        TaskProgress before = State.ProgressOf(memberId);
        TaskProgress after = before.Step(State.TargetOf(memberId), State.TargetEpoch, owned, task => IsBlocked(memberId, task));
        if (ReferenceEquals(after, before))
        {
            return false;
        }
        Emit(new StreamsGroupChange.Progress(memberId, after));
        return true;
    }

    public void AddReason(string memberId, string what) =>
        Reasons.Add(memberId, State.Members[memberId].ClientId, State.Members[memberId].ClientHost, what, null);

    /// <summary>Gives a static member's place and target to its new member id, which holds no task yet.</summary>
    public void Replace(string former, string memberId)
    {
        (StreamsMember member, ImmutableSortedSet<StreamsTask> target) = (State.Members[former], State.TargetOf(former));
        Remove(former);
        Emit(new StreamsGroupChange.Member(memberId, member));
        Emit(new StreamsGroupChange.Target(memberId, target));
    }

    public void Remove(string memberId, string reason)
    {
        AddReason(memberId, reason);
        Remove(memberId);
    }

    private void Remove(string memberId)
    {
        Emit(new StreamsGroupChange.Progress(memberId, null));
        Emit(new StreamsGroupChange.Target(memberId, null));
        Emit(new StreamsGroupChange.Member(memberId, null));
        Timers.Remove(memberId);
        Reminders.Remove(memberId);
    }

    public void Emit(StreamsGroupChange change)
    {
        _changes.Add(change);
        Apply(change);
    }

    /// <summary>Applies a change to the state and to what follows from it.</summary>
    public void Apply(StreamsGroupChange change)
    {
        if (change is StreamsGroupChange.Progress progress)
        {
            Move(progress.MemberId, State.ProgressOf(progress.MemberId), progress.Value ?? TaskProgress.New);
        }
        if (change is StreamsGroupChange.Member member)
        {
            Statics.Move(member.MemberId, State.Members.GetValueOrDefault(member.MemberId)?.InstanceId, member.Value?.InstanceId);
        }
        State.Apply(change);
        switch (change)
        {
            case StreamsGroupChange.Topology:
                _imageVersion = -1;
                break;
            case StreamsGroupChange.TargetEpoch:
                ReconciledCount = State.Members.Keys.Sum(memberId => CountReconciled(State.ProgressOf(memberId)));
                break;
            case StreamsGroupChange.Member or StreamsGroupChange.Progress:
                _endpoints = null;
                break;
        }
    }

    // Two threads of one process cannot open the same state directory.
    private bool IsBlocked(string memberId, StreamsTask task) =>
        _holders.TryGetValue(task.Active, out List<(string MemberId, bool IsStandby)>? holders)
        && holders.Exists(holder =>
            holder.MemberId != memberId
            && (!(holder.IsStandby || task.IsStandby) || State.Members[holder.MemberId].ProcessId == State.Members[memberId].ProcessId)
        );

    private void Move(string memberId, TaskProgress before, TaskProgress after)
    {
        ReconciledCount += CountReconciled(after) - CountReconciled(before);
        foreach (StreamsTask task in before.Held)
        {
            if (_holders[task.Active].Remove((memberId, task.IsStandby)) && _holders[task.Active].Count == 0)
            {
                _holders.Remove(task.Active);
            }
        }
        foreach (StreamsTask task in after.Held)
        {
            (CollectionsMarshal.GetValueRefOrAddDefault(_holders, task.Active, out _) ??= []).Add((memberId, task.IsStandby));
        }
    }

    private int CountReconciled(TaskProgress progress) =>
        progress.Epoch > GroupEpoch.Joining && progress.IsReconciledTo(State.TargetEpoch) ? 1 : 0;
}
