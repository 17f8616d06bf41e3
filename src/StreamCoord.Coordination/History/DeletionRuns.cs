using StreamCoord.Coordination.Tree;

namespace StreamCoord.Coordination.History;

/// <summary>A recursive deletion: the tombstones of a znode and its descendants in a range of the log. Immutable.</summary>
/// <param name="Root">The topmost znode.</param>
/// <param name="First">The offset of the first tombstone.</param>
/// <param name="Last">The offset of the last one.</param>
/// <param name="FirstMs">The time of the first tombstone.</param>
/// <param name="Zxid">The transaction of the last one.</param>
public sealed record DeletionRun(string Root, Offset First, Offset Last, long FirstMs, Zxid Zxid)
{
    /// <summary>True if the deletion stopped before its root, as when it was interrupted.</summary>
    public bool IsPartial { get; init; }

    /// <summary>Identifies it, and is higher for a later one.</summary>
    public long Number => (2 * Last.Value) + (IsPartial ? 1 : 0);
}

/// <summary>Finds recursive deletions in the records of the tree's log. No I/O; not thread-safe.</summary>
/// <remarks>
/// ZooKeeper's protocol has no recursive deletion: clients delete one znode after the other. So the deletion of a znode takes in those of
/// its children that came just before. A queue also loses children all the time, but it gains as many, which ends the streak.
/// </remarks>
/// <param name="isListed">Whether a deletion is of interest.</param>
public sealed class DeletionRuns(Func<DeletionRun, bool> isListed)
{
    /// <summary>The longest pause within one deletion.</summary>
    public const int PauseMsMax = 30_000;

    private const int RunsMax = 10_000;

    /// <summary>A streak that has gained so much credit counts even if the parent stays.</summary>
    private const int PartialCountMin = 10;

    // A deleted child adds 1 to a streak's credit, and a created one costs more. The initial credit lets a deletion outlast a few.
    private const int InitialCredit = 8;
    private const int CreationCost = 2;

    private readonly SortedDictionary<long, DeletionRun> _runs = [];

    // The recent deletions of children, by the path of their parent.
    private readonly Dictionary<string, Streak> _streaks = [];

    // The existing znodes that end by themselves, such as those of a lock. Losing only such children is no recursive deletion.
    private readonly HashSet<string> _transient = [];
    private long _sweptMs;

    /// <summary>The deletions so far, newest first.</summary>
    public IEnumerable<DeletionRun> Found => _runs.Values.Reverse();

    /// <summary>Deletions that began until this time may be missing in <see cref="Found"/>, because it is bounded.</summary>
    public long ForgottenMs { get; private set; } = long.MinValue;

    /// <summary>Takes the next record.</summary>
    public void Apply(LoggedRecord record)
    {
        if (record.Zxid is not { } zxid || TreeRecords.NodePathOf(record.Key) is not { Length: > 1 } path)
        {
            return;
        }
        if (record.Value.IsEmpty)
        {
            Deleted(new DeletionRun(path, record.Offset, record.Offset, record.TimestampMs, zxid));
            return;
        }
        NodeImage image = TreeRecordCodec.ReadNode(record.Value, null, out _);
        if (image.Owner != NodeOwner.None)
        {
            _transient.Add(path);
        }
        else if (
            TreeRecordCodec.IsBirth(record.Value, image, zxid)
            && _streaks.TryGetValue(ParentOf(path), out Streak? streak)
            && (streak.Credit -= CreationCost) <= 0
        )
        {
            _streaks.Remove(ParentOf(path));
        }
    }

    private static string ParentOf(string path) => ZNodePath.ParentOf(path).ToString();

    private void Deleted(DeletionRun run)
    {
        long nowMs = run.FirstMs;
        bool isTransient = _transient.Remove(run.Root);
        if (_streaks.Remove(run.Root, out Streak? children) && nowMs - children.LastMs <= PauseMsMax)
        {
            run = run with { First = children.Start.First, FirstMs = children.Start.FirstMs };
            children.Runs.ForEach(number => _runs.Remove(number));
            _runs.Remove(children.Partial);
            List(run);
        }
        else if (isTransient)
        {
            return;
        }
        string parent = ParentOf(run.Root);
        if (!_streaks.TryGetValue(parent, out Streak? streak) || run.FirstMs - streak.LastMs > PauseMsMax)
        {
            _streaks[parent] = streak = new Streak { Start = run };
        }
        streak.Add(run, nowMs);
        if (streak.Credit >= InitialCredit + PartialCountMin && parent != "/")
        {
            DeletionRun partial = streak.Start with { Root = parent, Last = run.Last, Zxid = run.Zxid, IsPartial = true };
            _runs.Remove(streak.Partial);
            streak.Partial = partial.Number;
            List(partial);
        }
        Sweep(nowMs);
    }

    private void List(DeletionRun run)
    {
        if (isListed(run) && _runs.TryAdd(run.Number, run) && _runs.Count > RunsMax)
        {
            _runs.Remove(_runs.Keys.First(), out DeletionRun? oldest);
            ForgottenMs = Math.Max(ForgottenMs, oldest!.FirstMs);
        }
    }

    // A streak may wait for much longer than a pause, while a large subtree beside its children is deleted.
    private void Sweep(long nowMs)
    {
        if (nowMs - _sweptMs > TimeSpan.MillisecondsPerHour)
        {
            foreach (string path in _streaks.Where(each => each.Value.LastMs < _sweptMs).Select(each => each.Key).ToArray())
            {
                _streaks.Remove(path);
            }
            _sweptMs = nowMs;
        }
    }

    private sealed class Streak
    {
        /// <summary>The child whose deletion began first.</summary>
        public required DeletionRun Start { get; set; }

        public long LastMs { get; private set; }

        public long Credit { get; set; } = InitialCredit;

        /// <summary>The numbers of the children's runs, which the parent's would replace.</summary>
        public List<long> Runs { get; } = [];

        /// <summary>The number under which the streak itself is listed, or 0.</summary>
        public long Partial { get; set; }

        public void Add(DeletionRun child, long nowMs)
        {
            (Start, LastMs, Credit) = (child.First < Start.First ? child : Start, nowMs, Credit + 1);
            if (child.First != child.Last)
            {
                Runs.Add(child.Number);
            }
        }
    }
}
