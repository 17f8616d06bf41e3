using StreamCoord.ZNodes;

namespace StreamCoord.TestSupport.Histories;

/// <summary>
/// A znode stays until it is deleted. An ephemeral one also goes with its session, but never while its client takes itself for connected.
/// </summary>
internal sealed class LifetimeCheck
{
    private readonly TreeFacts _facts;
    private readonly ILookup<string, Call> _deletions;
    private readonly Dictionary<SessionId, SessionHistory> _sessions;
    private readonly Dictionary<SessionId, Call> _closings;

    private LifetimeCheck(TreeFacts facts)
    {
        _facts = facts;
        _sessions = facts.Sessions.ToDictionary(session => session.Id);
        _closings = facts.Calls.Where(call => call.Steps[0].Kind == StepKind.Close).ToDictionary(call => call.Session.Id);
        _deletions = facts
            .Calls.Where(call => call.Reply is not { IsOk: false })
            .SelectMany(call => call.Steps.Where(step => step.Kind == StepKind.Delete), (call, step) => (call, step.Path))
            .ToLookup(each => each.Path, each => each.call);
    }

    public static IEnumerable<string> Run(TreeFacts facts)
    {
        var check = new LifetimeCheck(facts);
        return [.. check.FindVanished(), .. check.FindOutliving()];
    }

    private IEnumerable<string> FindVanished()
    {
        ILookup<string, Sighting> absences = _facts.Sightings.Where(each => each.Result is null).ToLookup(each => each.Path);
        ILookup<string, (Sighting Read, HashSet<string> Names)> lists = _facts
            .Sightings.Where(each => each.Result?.Children is not null)
            .ToLookup(each => each.Path, each => (each, each.Result!.Children!.ToHashSet()));
        IEnumerable<(string Path, ZNodeStat Stat)> znodes = _facts
            .Sightings.Where(each => each.Result is not null)
            .Select(each => (each.Path, Stat: each.Result!.Stat!.Value))
            .DistinctBy(each => (each.Path, each.Stat.Czxid));
        return from znode in znodes
            let name = znode.Path[(znode.Path.LastIndexOf('/') + 1)..]
            from read in absences[znode.Path]
                .Concat(lists[TreeFacts.ParentOf(znode.Path)].Where(list => !list.Names.Contains(name)).Select(list => list.Read))
            where
                znode.Stat.Czxid <= read.Floor && !MayBeDeleted(znode.Path, znode.Stat, read.Reply) && !MayHaveEnded(znode.Stat, read.Reply)
            select $"{read.Reply.Call} lacks {znode.Path}, which was created at zxid {znode.Stat.Czxid}. "
                + (znode.Stat.EphemeralOwner == SessionId.None ? "No client had deleted it." : "Its owner was connected then or later.");
    }

    private IEnumerable<string> FindOutliving() =>
        from read in _facts.Sightings
        let closed = read.Result?.Stat is { } stat ? _closings.GetValueOrDefault(stat.EphemeralOwner)?.Reply : null
        where closed is { IsOk: true } && closed.Zxid <= read.Floor
        select $"{read.Reply.Call} shows {read.Path}, although {closed}.";

    private bool MayBeDeleted(string path, ZNodeStat stat, Reply read) =>
        _deletions[path]
            .Any(call => call.StartMs <= read.AtMs && (_facts.FindZxid(call) is not { } zxid || (stat.Czxid < zxid && zxid <= read.Zxid)));

    private bool MayHaveEnded(ZNodeStat stat, Reply read) =>
        stat.EphemeralOwner != SessionId.None
        && (
            _closings.GetValueOrDefault(stat.EphemeralOwner)?.StartMs <= read.AtMs
            || _sessions.GetValueOrDefault(stat.EphemeralOwner)?.Connections.TrueForAll(each => each.UntilMs <= read.AtMs) != false
        );
}
