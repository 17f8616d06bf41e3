using StreamCoord.ZNodes;

namespace StreamCoord.TestSupport.Histories;

/// <summary>One znode as a reply shows it.</summary>
/// <param name="Reply">The reply.</param>
/// <param name="Step">The operation.</param>
/// <param name="Path">The znode, with its sequence number.</param>
/// <param name="Result">Null if the znode does not exist.</param>
/// <param name="Floor">The newest zxid that the session had seen before. The reply must include that transaction.</param>
internal sealed record Sighting(Reply Reply, Step Step, string Path, StepResult? Result, Zxid Floor);

/// <summary>A change that some client has learned of.</summary>
internal readonly record struct Change(string Path, WatchEventType Type, Zxid Zxid)
{
    public override string ToString() => $"{Type} of {Path} at zxid {Zxid}";
}

/// <summary>
/// What follows from a history about the tree. A write without a reply counts once a read shows its value. Changes that no client has
/// noticed are missing, so a check may conclude from a fact, but never from its absence.
/// </summary>
internal sealed class TreeFacts
{
    private readonly Dictionary<string, Sighting> _firstReads = [];
    private readonly ILookup<string, Change> _changes;

    public TreeFacts(IReadOnlyList<SessionHistory> sessions)
    {
        Sessions = sessions;
        Calls = [.. sessions.SelectMany(session => session.Calls)];
        Sightings = [.. sessions.SelectMany(ListSightings)];
        foreach (Sighting sighting in Sightings.Where(each => each.Result?.Value is not null))
        {
            _firstReads.TryAdd(sighting.Result!.Value!, sighting);
        }
        Changes = [.. ListChanges().Distinct().OrderBy(change => change.Zxid)];
        _changes = Changes.ToLookup(change => change.Path);
    }

    public IReadOnlyList<SessionHistory> Sessions { get; }

    public IReadOnlyList<Call> Calls { get; }

    public IReadOnlyList<Sighting> Sightings { get; }

    /// <summary>In the order of their zxids.</summary>
    public IReadOnlyList<Change> Changes { get; }

    public static string ParentOf(string path) => path[..Math.Max(1, path.LastIndexOf('/'))];

    public IEnumerable<Change> ChangesOf(string path) => _changes[path];

    /// <summary>Returns a read that shows the value of a write, or null.</summary>
    public Sighting? FindRead(Step step) => step.Value is { } value ? _firstReads.GetValueOrDefault(value) : null;

    /// <summary>Returns the zxid of a write that is known to have taken effect, or null.</summary>
    public Zxid? FindZxid(Call call) =>
        !call.IsWrite ? null
        : call.Reply is { } reply ? (reply.IsOk ? reply.Zxid : null)
        : call.Steps.Select(FindRead).FirstOrDefault(read => read is not null)?.Result!.Stat!.Value.Mzxid;

    private static IEnumerable<Sighting> ListSightings(SessionHistory session)
    {
        // A client presents only the zxids of replies when it reconnects, so that of an event binds only its own connection.
        (Zxid replied, Zxid notified, int connection) = (Zxid.Zero, Zxid.Zero, 0);
        foreach (Message message in session.Received)
        {
            notified = Zxid.Max(message.Connection == connection ? notified : Zxid.Zero, (message as Notification)?.Zxid ?? Zxid.Zero);
            connection = message.Connection;
            if (message is not Reply reply)
            {
                continue;
            }
            foreach ((Step step, StepResult result) in reply.Call.Steps.Zip(reply.Results).Where(each => each.Second.Stat is not null))
            {
                yield return new Sighting(reply, step, result.Path ?? step.Path, result, Zxid.Max(replied, notified));
            }
            if (reply is { Error: ZNodeError.NoNode, Call: { IsWrite: false, Steps: [var read] } })
            {
                yield return new Sighting(reply, read, read.Path, null, Zxid.Max(replied, notified));
            }
            replied = Zxid.Max(replied, reply.Zxid);
        }
    }

    private static IEnumerable<Change> WithParent(string path, WatchEventType type, Zxid zxid) =>
        type is WatchEventType.Created or WatchEventType.Deleted
            ? [new(path, type, zxid), new(ParentOf(path), WatchEventType.ChildrenChanged, zxid)]
            : [new(path, type, zxid)];

    private static IEnumerable<Change> ListChanges(string path, ZNodeStat stat) =>
        [
            .. WithParent(path, WatchEventType.Created, stat.Czxid),
            .. stat.Version > 0 ? WithParent(path, WatchEventType.DataChanged, stat.Mzxid) : [],
            .. stat.Cversion > 0 ? WithParent(path, WatchEventType.ChildrenChanged, stat.Pzxid) : [],
        ];

    private static IEnumerable<Change> ListChanges(Step step, Zxid zxid) =>
        step switch
        {
            { Kind: StepKind.Create, IsSequential: false } => WithParent(step.Path, WatchEventType.Created, zxid),
            { Kind: StepKind.Delete } => WithParent(step.Path, WatchEventType.Deleted, zxid),
            { Kind: StepKind.SetData } => WithParent(step.Path, WatchEventType.DataChanged, zxid),
            _ => [],
        };

    private IEnumerable<Change> ListChanges() =>
        [
            .. Calls.SelectMany(call => FindZxid(call) is { } zxid ? call.Steps.SelectMany(step => ListChanges(step, zxid)) : []),
            .. Sightings.SelectMany(each => each.Result?.Stat is { } stat ? ListChanges(each.Path, stat) : []),
            .. Sessions
                .SelectMany(session => session.Received.OfType<Notification>())
                .SelectMany(each => each.Zxid is { } zxid ? WithParent(each.Path, each.Type, zxid) : []),
        ];
}
