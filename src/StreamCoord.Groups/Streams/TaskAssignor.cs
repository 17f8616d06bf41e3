using System.Collections.Immutable;

namespace StreamCoord.Groups.Streams;

/// <summary>A member as the assignor sees it.</summary>
/// <param name="ProcessId">Its instance of the application.</param>
/// <param name="Previous">Its previous target.</param>
internal sealed record AssignedMember(string ProcessId, ImmutableSortedSet<StreamsTask> Previous);

/// <summary>
/// Assigns active and standby tasks. A task that moves must restore its state, so tasks stay where their state is, as far as the balance
/// allows. Pure: an instance is one computation.
/// </summary>
/// <remarks>
/// Guarantees: each task is active on one member; the members' counts of active tasks differ by at most one; no process has a task twice.
/// Members and processes are numbered in the order of the input.
/// </remarks>
internal sealed class TaskAssignor
{
    private readonly IReadOnlyList<AssignedMember> _members;
    private readonly int[] _processOf;
    private readonly int[][] _membersOf;
    private readonly Dictionary<StreamsTask, Placement> _tasks;
    private readonly List<StreamsTask>[] _result;

    private TaskAssignor(IReadOnlyList<AssignedMember> members, IEnumerable<StreamsTask> tasks)
    {
        (_members, _processOf) = (members, new int[members.Count]);
        _membersOf = [.. members.Index().GroupBy(each => each.Item.ProcessId, each => each.Index, (_, indexes) => indexes.ToArray())];
        _tasks = tasks.ToDictionary(task => task, task => new Placement(task));
        _result = [.. members.Select(_ => new List<StreamsTask>())];
        foreach ((int process, int[] indexes) in _membersOf.Index())
        {
            foreach (int member in indexes)
            {
                _processOf[member] = process;
            }
        }
        foreach ((int member, AssignedMember each) in members.Index())
        {
            foreach (StreamsTask task in each.Previous)
            {
                List<int>? holders = _tasks.GetValueOrDefault(task.Active)?.PreviousHolders;
                holders?.Insert(task.IsStandby ? holders.Count : 0, member);
            }
        }
    }

    /// <summary>Returns the new target of each member.</summary>
    /// <param name="members">At least one member.</param>
    /// <param name="tasks">The active tasks, by subtopology and partition.</param>
    /// <param name="hasState">Tells which tasks get standbys.</param>
    /// <param name="standbys">How many each of them gets, if there are enough processes.</param>
    public static ImmutableSortedSet<StreamsTask>[] Assign(
        IReadOnlyList<AssignedMember> members,
        IEnumerable<StreamsTask> tasks,
        Func<StreamsTask, bool> hasState,
        int standbys
    )
    {
        var assignor = new TaskAssignor(members, tasks);
        assignor.AssignActive();
        if (Math.Min(standbys, assignor._membersOf.Length - 1) is > 0 and var copies)
        {
            // In the order of their owners, so that the standbys of each owner are spread, and many members can take over from it.
            assignor.AssignStandbys(
                [.. assignor._result.SelectMany(own => own).Where(hasState).Select(task => assignor._tasks[task])],
                copies
            );
        }
        return [.. assignor._result.Select(own => own.ToImmutableSortedSet())];
    }

    private void AssignActive()
    {
        TaskQuota quota = QuotaOf(_tasks.Count);
        foreach ((int member, AssignedMember each) in _members.Index())
        {
            foreach (StreamsTask task in Interleave(each.Previous.Where(_tasks.ContainsKey)))
            {
                TryPlace(_tasks[task], member, quota);
            }
        }
        Placement[] unplaced = [.. _tasks.Values.Where(task => task.Holders.Count == 0)];
        foreach (Placement task in unplaced)
        {
            // The members of a process share its state directory.
            IEnumerable<int> neighbors = task.PreviousHolders.SelectMany(holder => _membersOf[_processOf[holder]]);
            _ = task.PreviousHolders.Concat(neighbors).Any(member => TryPlace(task, member, quota));
        }
        // Among equally loaded members, the processes take turns.
        var lightest = new PriorityQueue<int, (int Count, int Rank, int Member)>(
            _membersOf.SelectMany(indexes => indexes.Select((member, rank) => (member, (quota.CountOf(member), rank, member))))
        );
        foreach (Placement task in unplaced)
        {
            while (task.Holders.Count == 0 && lightest.TryDequeue(out int member, out (int Count, int Rank, int Member) load))
            {
                if (TryPlace(task, member, quota))
                {
                    lightest.Enqueue(member, load with { Count = load.Count + 1 });
                }
            }
        }
    }

    private bool TryPlace(Placement task, int member, TaskQuota quota)
    {
        bool isPlaced = task.Holders.Count == 0 && quota.TryTake(member);
        if (isPlaced)
        {
            Place(task, member);
        }
        return isPlaced;
    }

    // Takes from all subtopologies in proportion, so that a member that keeps only the first tasks keeps its mix of work.
    private static IEnumerable<StreamsTask> Interleave(IEnumerable<StreamsTask> tasks) =>
        tasks
            .GroupBy(task => task.Subtopology, (_, same) => same.ToArray())
            .SelectMany(same => same.Select((task, index) => (Task: task, Position: (index + 0.5) / same.Length)))
            .OrderBy(each => each.Position)
            .Select(each => each.Task);

    private void AssignStandbys(Placement[] stateful, int copies)
    {
        TaskQuota quota = QuotaOf(stateful.Length * copies);
        foreach (Placement task in stateful)
        {
            foreach (int member in task.PreviousHolders)
            {
                if (task.Holders.Count <= copies && !IsIn(_processOf[member], task) && quota.TryTake(member))
                {
                    Place(task, member);
                }
            }
        }
        // The quota does not bind the rest: a task's other copies can leave only one process to choose.
        int[] counts = [.. _members.Select((_, member) => quota.CountOf(member))];
        int[] totals = [.. _membersOf.Select(indexes => indexes.Sum(member => counts[member]))];
        SortedSet<(double Load, int Process)> byLoad = [.. Enumerable.Range(0, totals.Length).Select(LoadOf)];
        foreach (Placement task in stateful)
        {
            while (task.Holders.Count <= copies)
            {
                int process = byLoad.First(each => !IsIn(each.Process, task)).Process;
                int member = task.PreviousHolders.Where(holder => _processOf[holder] == process).DefaultIfEmpty(-1).First();
                member = member >= 0 ? member : _membersOf[process].MinBy(index => counts[index]);
                Place(task, member);
                byLoad.Remove(LoadOf(process));
                (counts[member], totals[process]) = (counts[member] + 1, totals[process] + 1);
                byLoad.Add(LoadOf(process));
            }
        }

        (double, int) LoadOf(int process) => ((double)totals[process] / _membersOf[process].Length, process);
    }

    private TaskQuota QuotaOf(int taskCount) => new(taskCount, _processOf, [.. _membersOf.Select(indexes => indexes.Length)]);

    private bool IsIn(int process, Placement task) => task.Holders.Exists(member => _processOf[member] == process);

    private void Place(Placement task, int member)
    {
        _result[member].Add(task.Holders.Count == 0 ? task.Active : task.Active.Standby);
        task.Holders.Add(member);
    }

    /// <summary>The members that had a task, and those that get it. Each list starts with the active one.</summary>
    private sealed class Placement(StreamsTask active)
    {
        public StreamsTask Active => active;

        public List<int> PreviousHolders { get; } = [];

        public List<int> Holders { get; } = [];
    }
}
