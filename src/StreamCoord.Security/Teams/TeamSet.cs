namespace StreamCoord.Security;

/// <summary>A snapshot of all teams, indexed by what they own. No two may overlap. Immutable.</summary>
public sealed class TeamSet
{
    // Sorted. No prefix begins another, so only the last one at or before a name can begin that name.
    private readonly string[] _prefixes;
    private readonly Team[] _owners;

    /// <summary>Builds the index.</summary>
    public TeamSet(IEnumerable<Team> teams)
    {
        All = [.. teams.OrderBy(team => team.Name, StringComparer.Ordinal)];
        _prefixes = [.. All.SelectMany(team => team.TopicPrefixes)];
        _owners = [.. All.SelectMany(team => team.TopicPrefixes, (team, _) => team)];
        Array.Sort(_prefixes, _owners, StringComparer.Ordinal);
        LimitsBytes = All.Any(team => team.MaxStoredBytes is not null);
    }

    /// <summary>The empty set.</summary>
    public static TeamSet Empty { get; } = new([]);

    /// <summary>The teams, by name.</summary>
    public IReadOnlyList<Team> All { get; }

    /// <summary>Whether any team has a limit for its stored bytes.</summary>
    public bool LimitsBytes { get; }

    /// <summary>Returns the team of a role's name, or null.</summary>
    public Team? Find(string name) => All.FirstOrDefault(team => team.Name == name);

    /// <summary>Returns the team that owns a topic's name, or null. Allocates nothing.</summary>
    public Team? OfTopic(string topic)
    {
        int found = Array.BinarySearch(_prefixes, topic, StringComparer.Ordinal);
        int last = found >= 0 ? found : ~found - 1;
        return last >= 0 && topic.StartsWith(_prefixes[last], StringComparison.Ordinal) ? _owners[last] : null;
    }

    /// <summary>Returns the team that owns a group's name, or null.</summary>
    public Team? OfGroup(string group) =>
        OfTopic(group) is { } team && group.StartsWith(team.Prefix, StringComparison.Ordinal) ? team : null;

    /// <summary>Returns the team that owns a top-level znode, or null.</summary>
    public Team? OfSubtree(string path) => All.FirstOrDefault(team => team.Subtree == path);

    /// <summary>Returns why a team cannot be added, or replace the one of its name, or null.</summary>
    public string? Check(Team team) =>
        team.Check() ?? All.Where(other => other.Name != team.Name).Select(team.CheckBeside).FirstOrDefault(problem => problem is not null);

    /// <summary>Returns the set in which a name has this team, or none.</summary>
    public TeamSet With(string name, Team? team) => new(All.Where(other => other.Name != name).Concat(team is null ? [] : [team]));
}
