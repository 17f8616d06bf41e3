using System.Globalization;
using StreamCoord.ZNodes;

namespace StreamCoord.TestSupport.Histories;

/// <summary>A write takes effect once and whole, or not at all. A read shows everything up to the newest zxid of its session.</summary>
internal static class DataCheck
{
    private const int SequenceDigits = 10;

    public static IEnumerable<string> Run(TreeFacts facts) =>
        [.. FindWrongValues(facts), .. FindWrongVersions(facts), .. FindStaleReads(facts), .. FindWrongSequenceNumbers(facts)];

    private static IEnumerable<string> FindWrongValues(TreeFacts facts)
    {
        Dictionary<string, (Call Call, Step Step)> writes = facts
            .Calls.SelectMany(call => call.Steps.Where(step => step.Value is not null), (call, step) => (call, step))
            .ToDictionary(each => each.step.Value!);
        foreach (Sighting read in facts.Sightings)
        {
            if (read.Result is not { Value: { } value, Stat: { } stat })
            {
                continue;
            }
            if (
                !writes.TryGetValue(value, out (Call Call, Step Step) write)
                || write.Call.StartMs > read.Reply.AtMs
                || read.Path[..^(write.Step.IsSequential ? SequenceDigits : 0)] != write.Step.Path
            )
            {
                yield return $"{read.Reply} and the value '{value}', which no client had written there.";
            }
            else if (write.Call.Reply is { IsOk: false } refusal)
            {
                yield return $"{refusal}, but {read.Reply.Call} shows its value.";
            }
            else if (facts.FindZxid(write.Call) is var zxid && zxid != stat.Mzxid)
            {
                yield return $"{write.Call} took effect at zxid {zxid}, but {read.Reply.Call} shows its value with zxid {stat.Mzxid}.";
            }
        }
    }

    private static IEnumerable<string> FindWrongVersions(TreeFacts facts)
    {
        (Sighting Sighting, ZNodeStat Stat)[] all =
        [
            .. facts.Sightings.Where(each => each.Result is not null).Select(each => (each, each.Result!.Stat!.Value)),
        ];
        foreach ((Sighting write, ZNodeStat stat) in all.Where(each => each.Sighting.Step.Kind == StepKind.SetData))
        {
            if (write.Step.Version != Step.AnyVersion && stat.Version != write.Step.Version + 1)
            {
                yield return $"{write.Reply.Call} expected version {write.Step.Version}, and wrote version {stat.Version}.";
            }
        }
        foreach (var znode in all.OrderBy(each => each.Stat.Mzxid).GroupBy(each => (each.Sighting.Path, each.Stat.Czxid)))
        {
            foreach ((var earlier, var later) in znode.Zip(znode.Skip(1)))
            {
                if (Math.Sign(later.Stat.Version - earlier.Stat.Version) != Math.Sign(later.Stat.Mzxid.CompareTo(earlier.Stat.Mzxid)))
                {
                    yield return $"{znode.Key.Path} has version {earlier.Stat.Version} at zxid {earlier.Stat.Mzxid}, "
                        + $"and version {later.Stat.Version} at zxid {later.Stat.Mzxid}.";
                }
            }
        }
    }

    // The steps of a multi share a zxid, so this also finds a session that sees only some of them.
    private static IEnumerable<string> FindStaleReads(TreeFacts facts)
    {
        foreach (Sighting read in facts.Sightings.Where(each => !each.Reply.Call.IsWrite))
        {
            if (read.Result?.Stat is not { } stat)
            {
                continue;
            }
            foreach (Change change in facts.ChangesOf(read.Path).Where(each => each.Zxid <= read.Floor))
            {
                if (change.Zxid > (change.Type == WatchEventType.ChildrenChanged ? stat.Pzxid : stat.Mzxid))
                {
                    yield return $"{read.Reply.Call} misses {change}, although its session had seen zxid {read.Floor}.";
                }
            }
        }
    }

    private static IEnumerable<string> FindWrongSequenceNumbers(TreeFacts facts)
    {
        HashSet<string> prefixes =
        [
            .. facts.Calls.SelectMany(call => call.Steps).Where(step => step.IsSequential).Select(step => step.Path),
        ];
        IEnumerable<Change> created = facts.Changes.Where(each =>
            each is { Type: WatchEventType.Created, Path.Length: > SequenceDigits } && prefixes.Contains(each.Path[..^SequenceDigits])
        );
        return from siblings in created.GroupBy(each => TreeFacts.ParentOf(each.Path))
            from pair in siblings.Zip(siblings.Skip(1))
            where pair.First.Zxid < pair.Second.Zxid && NumberOf(pair.First) >= NumberOf(pair.Second)
            select $"Sequence numbers do not rise: {pair.First}, and then {pair.Second}.";

        static int NumberOf(Change change) => int.Parse(change.Path.AsSpan()[^SequenceDigits..], CultureInfo.InvariantCulture);
    }
}
