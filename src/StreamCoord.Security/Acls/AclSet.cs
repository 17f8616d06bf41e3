namespace StreamCoord.Security;

/// <summary>A snapshot of all ACLs, indexed by resource name, and of the users' roles and the teams. Immutable.</summary>
/// <remarks>The rules that follow from teams take part in every decision, but are not among <see cref="All"/>.</remarks>
public sealed class AclSet
{
    private readonly Dictionary<AclPattern, PatternRules> _stored;
    private readonly Dictionary<AclPattern, PatternRules> _rules;
    private readonly Dictionary<AclResourceType, int[]> _prefixLengths;

    /// <summary>Builds the index, ignoring patterns without rules.</summary>
    public AclSet(IEnumerable<KeyValuePair<AclPattern, IReadOnlyList<AclRule>>> rules, TeamSet? teams = null)
        : this(
            teams ?? TeamSet.Empty,
            rules.Where(one => one.Value.Count > 0).ToDictionary(one => one.Key, one => new PatternRules(one.Value))
        ) { }

    private AclSet(TeamSet teams, Dictionary<AclPattern, PatternRules> stored)
    {
        (Teams, _stored) = (teams, stored);
        _rules = Teams.All is [] ? _stored : new(_stored);
        foreach ((AclPattern pattern, AclRule rule) in Teams.All.SelectMany(team => team.Acls))
        {
            _rules[pattern] = new PatternRules([.. _stored.GetValueOrDefault(pattern) ?? Enumerable.Empty<AclRule>(), rule]);
        }
        _prefixLengths = _rules
            .Keys.Where(pattern => pattern.PatternType == AclPatternType.Prefixed)
            .GroupBy(pattern => pattern.ResourceType)
            .ToDictionary(same => same.Key, same => same.Select(pattern => pattern.Name.Length).Distinct().Order().ToArray());
    }

    /// <summary>The empty set.</summary>
    public static AclSet Empty { get; } = new([]);

    /// <summary>The assigned roles by user, both as principals.</summary>
    public IReadOnlyDictionary<string, IReadOnlySet<string>> Roles { get; init; } = new Dictionary<string, IReadOnlySet<string>>();

    /// <summary>The teams.</summary>
    public TeamSet Teams { get; }

    /// <summary>Every stored rule.</summary>
    public IEnumerable<AclBinding> All => _stored.SelectMany(one => one.Value.Select(rule => new AclBinding(one.Key, rule)));

    /// <summary>The rules whose host no client can match.</summary>
    public IReadOnlyList<AclBinding> WithInvalidHost => field ??= [.. All.Where(acl => !acl.Rule.HasValidHost)];

    /// <summary>False if every ACL is for all hosts.</summary>
    public bool NamesHosts => WithHost.Count > 0;

    private IReadOnlyList<AclBinding> WithHost => field ??= [.. All.Where(acl => acl.Rule.Host != AclRule.AnyHost).Take(1)];

    // All roles of the users who have some under the former spelling of their certificate's subject.
    private Dictionary<string, IReadOnlySet<string>> RespelledRoles =>
        field ??= Roles
            .GroupBy(user => DistinguishedNames.Respell(user.Key))
            .Where(same => same.Any(user => user.Key != same.Key))
            .ToDictionary(same => same.Key, IReadOnlySet<string> (same) => same.SelectMany(user => user.Value).ToHashSet());

    /// <summary>Replaces the rules of one pattern. Much cheaper than a new set, because the other patterns keep their indexes.</summary>
    public AclSet With(AclPattern pattern, IReadOnlyList<AclRule> rules)
    {
        if (rules.SequenceEqual(_stored.GetValueOrDefault(pattern) ?? Enumerable.Empty<AclRule>()))
        {
            return this;
        }
        Dictionary<AclPattern, PatternRules> stored = new(_stored) { [pattern] = new(rules) };
        if (rules.Count == 0)
        {
            stored.Remove(pattern);
        }
        return new(Teams, stored) { Roles = Roles };
    }

    /// <summary>Adds a user's assigned roles to those of its token.</summary>
    public Requester RequesterOf(string principal, string host, IReadOnlySet<string>? claimed = null) =>
        new(principal, host, RespelledRoles.GetValueOrDefault(principal) ?? Roles.GetValueOrDefault(principal), claimed);

    /// <summary>Returns the team that a rule follows from, or null.</summary>
    public Team? FindTeam(AclBinding acl) =>
        Teams.All.FirstOrDefault(team => team.Principal == acl.Rule.Principal && team.Acls.Contains(acl));

    /// <summary>The patterns of a type with their rules.</summary>
    public IEnumerable<KeyValuePair<AclPattern, IReadOnlyList<AclRule>>> OfType(AclResourceType type) =>
        _rules.Where(one => one.Key.ResourceType == type).Select(one => KeyValuePair.Create(one.Key, (IReadOnlyList<AclRule>)one.Value));

    /// <summary>The rules that apply to a resource, grouped by pattern.</summary>
    public IEnumerable<IReadOnlyList<AclRule>> For(AclResourceType type, string name) => Find(type, name);

    internal PatternRules? FindOwn(AclResourceType type, string name) =>
        _rules.GetValueOrDefault(new AclPattern(type, name, AclPatternType.Literal));

    internal IEnumerable<PatternRules> Find(AclResourceType type, string name)
    {
        if (FindOwn(type, name) is { } own)
        {
            yield return own;
        }
        if (
            name != AclPattern.Wildcard
            && _rules.TryGetValue(new AclPattern(type, AclPattern.Wildcard, AclPatternType.Literal), out PatternRules? every)
        )
        {
            yield return every;
        }
        foreach (int length in _prefixLengths.GetValueOrDefault(type) ?? [])
        {
            if (
                length <= name.Length
                && _rules.TryGetValue(new AclPattern(type, name[..length], AclPatternType.Prefixed), out PatternRules? prefixed)
            )
            {
                yield return prefixed;
            }
        }
    }
}
