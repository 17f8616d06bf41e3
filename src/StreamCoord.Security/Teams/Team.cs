using StreamCoord.Topics;

namespace StreamCoord.Security;

/// <summary>A role that owns the names with a prefix, within limits (ADR 0091). Immutable.</summary>
/// <param name="Name">The role's name, without <see cref="Role.Prefix"/>.</param>
/// <param name="Prefix">How the names of its topics, groups, transactional ids and subjects begin.</param>
public sealed record Team(string Name, string Prefix)
{
    // A derived name that is too long for a topic is cut at its end, and must keep the prefix.
    private const int PrefixLengthMax = 100;

    /// <summary>The topics with a group's dead letters are named after the group, with one of these before it.</summary>
    private static readonly string[] LetterPrefixes = ["dlq.", "redrive."];

    private static readonly AclResourceType[] OtherTypes =
    [
        AclResourceType.Group,
        AclResourceType.TransactionalId,
        AclResourceType.Subject,
    ];

    /// <summary>Its top-level znode; null for none.</summary>
    public string? Subtree { get; init; }

    /// <summary>The most partitions of all its topics; null for no limit.</summary>
    public int? MaxPartitions { get; init; }

    /// <summary>The longest <c>retention.ms</c> of a topic; null for no limit.</summary>
    public long? MaxRetentionMs { get; init; }

    /// <summary>The size of its leaders' logs at which records are refused; null for no limit.</summary>
    public long? MaxStoredBytes { get; init; }

    /// <summary>The role, as ACLs name it.</summary>
    public string Principal => Role.Prefix + Name;

    /// <summary>How the names of its topics begin, including those with its groups' dead letters.</summary>
    public IEnumerable<string> TopicPrefixes => LetterPrefixes.Select(letters => letters + Prefix).Prepend(Prefix);

    /// <summary>What its members may do with what it owns.</summary>
    public AclRule Rule => new(Principal, AclRule.AnyHost, AclOperation.All, AclEffect.Allow);

    /// <summary>The permissions of its members.</summary>
    public IEnumerable<AclBinding> Acls =>
        TopicPrefixes
            .Select(prefix => new AclPattern(AclResourceType.Topic, prefix, AclPatternType.Prefixed))
            .Concat(OtherTypes.Select(type => new AclPattern(type, Prefix, AclPatternType.Prefixed)))
            .Concat(Subtree is null ? [] : [new AclPattern(AclResourceType.Subtree, Subtree, AclPatternType.Literal)])
            .Select(pattern => new AclBinding(pattern, Rule));

    /// <summary>Returns why the definition is invalid by itself, or null.</summary>
    public string? Check() =>
        Role.Check(Name) is { } problem ? problem
        : Role.Ready.ContainsKey(Principal) ? $"'{Name}' is a built-in role. Choose another name for the team."
        : Prefix.Length > PrefixLengthMax || TopicName.Check(Prefix) is not null || !char.IsAsciiLetterOrDigit(Prefix[0])
            ? $"A team's prefix has 1 to {PrefixLengthMax} of the characters a-z, A-Z, 0-9, '.', '_' and '-'. "
                + "It begins with a letter or a digit."
        : Array.Find(LetterPrefixes, letters => Overlap(letters, Prefix)) is { } taken
            ? $"The prefix '{Prefix}' overlaps '{taken}', which begins the topics with dead letters. Choose another."
        : Subtree is not null && (Subtree is not ['/', _, ..] || Subtree.LastIndexOf('/') > 0)
            ? $"'{Subtree}' is not a top-level znode. Name one such as /shop."
        : MaxPartitions < 0 || MaxRetentionMs < 0 || MaxStoredBytes < 0 ? "A team's limit must not be negative. Leave it out for no limit."
        : null;

    /// <summary>Returns what this team and another would both own, as a refusal, or null.</summary>
    public string? CheckBeside(Team other) =>
        Overlap(Prefix, other.Prefix) ? $"The prefix '{Prefix}' overlaps '{other.Prefix}' of the team '{other.Name}'. Choose another."
        : Subtree is not null && Subtree == other.Subtree ? $"The subtree {Subtree} belongs to the team '{other.Name}'. Choose another."
        : null;

    /// <summary>Returns why the team's topics cannot get more partitions, or null.</summary>
    public string? CheckPartitions(long present, int added) =>
        present + added > MaxPartitions
            ? $"The team '{Name}' has {present} of at most {MaxPartitions} partitions, so it cannot add {added}. "
                + "Delete topics, or ask an administrator to raise the limit."
            : null;

    /// <summary>Returns why one of its topics cannot get a configuration, or null. One that is above the limit may stay there.</summary>
    /// <param name="topic">The topic's name.</param>
    /// <param name="present">Its configs with the broker's defaults; null for a new topic.</param>
    /// <param name="wanted">The same afterwards.</param>
    public string? CheckRetention(string topic, IReadOnlyDictionary<string, string>? present, IReadOnlyDictionary<string, string> wanted)
    {
        long wantedMs = FindRetentionMs(wanted);
        // Dead letters wait for a person, however long that takes.
        return
            wantedMs > MaxRetentionMs
            && topic.StartsWith(Prefix, StringComparison.Ordinal)
            && (present is null || wantedMs > FindRetentionMs(present))
            ? $"Topic '{topic}' would keep records {(wantedMs == long.MaxValue ? "forever" : $"for {wantedMs} ms")}, "
                + $"which is longer than the team '{Name}' may. Set its {TopicConfigs.RetentionMs} to at most {MaxRetentionMs}."
            : null;
    }

    // A topic that is only compacted holds state, which has no age.
    private static long FindRetentionMs(IReadOnlyDictionary<string, string> configs)
    {
        IReadOnlyList<string> policies = TopicConfigDefinition.SplitWords(TopicConfigs.Value(configs, TopicConfigs.CleanupPolicy));
        return !policies.Contains("delete") ? (policies.Contains("compact") ? 0 : long.MaxValue)
            : TopicConfigs.Number(configs, TopicConfigs.RetentionMs) is >= 0 and var retentionMs ? retentionMs
            : long.MaxValue;
    }

    // Topics whose names differ only in '.' and '_' collide, so one team could take the other's names.
    private static bool Overlap(string left, string right) =>
        TopicName.Fold(left).Zip(TopicName.Fold(right)).All(pair => pair.First == pair.Second);
}
