namespace StreamCoord.Groups.Consumer;

/// <summary>
/// The topics that a group's members subscribe to, by name or pattern. Pattern matches are cached per topic image. Not thread-safe.
/// </summary>
internal sealed class SubscribedTopics
{
    private readonly Dictionary<string, int> _names = [];
    private readonly Dictionary<string, CountedPattern> _patterns = [];

    /// <summary>Replaces a member's subscription. The old one is null for a new member, and the new one for a removed member.</summary>
    public void Move(MemberSubscription? before, MemberSubscription? after)
    {
        foreach (string name in after?.TopicNames ?? [])
        {
            _names[name] = _names.GetValueOrDefault(name) + 1;
        }
        foreach (string name in before?.TopicNames ?? [])
        {
            if (--_names[name] == 0)
            {
                _names.Remove(name);
            }
        }
        Add(after?.TopicPattern);
        Remove(before?.TopicPattern);
    }

    /// <summary>True when any member reads the topic.</summary>
    public bool Contains(string topic) =>
        _names.ContainsKey(topic) || _patterns.Values.Any(counted => counted.Pattern?.Matches(topic) ?? false);

    /// <summary>Returns the existing topics that a subscription matches, sorted by name.</summary>
    public IReadOnlyList<ImageTopic> Resolve(MemberSubscription subscription, TopicImage image)
    {
        IEnumerable<string> names = subscription.TopicPattern is { } pattern
            ? subscription.TopicNames.Union(MatchesOf(pattern, image)).Order(StringComparer.Ordinal)
            : subscription.TopicNames;
        return [.. names.Select(image.Find).OfType<ImageTopic>()];
    }

    /// <summary>Hashes the subscribed topics' names, ids and partition counts. Returns 0 if there are none.</summary>
    public long Hash(TopicImage image) => image.Hash(_names.Keys.Union(_patterns.Keys.SelectMany(pattern => MatchesOf(pattern, image))));

    private void Add(string? pattern)
    {
        if (pattern is null)
        {
            return;
        }
        if (!_patterns.TryGetValue(pattern, out CountedPattern? counted))
        {
            // A pattern stored by another build may no longer parse. It then matches nothing.
            TopicPattern.TryParse(pattern, out TopicPattern? parsed);
            _patterns.Add(pattern, counted = new CountedPattern(parsed));
        }
        counted.Members++;
    }

    private void Remove(string? pattern)
    {
        if (pattern is not null && --_patterns[pattern].Members == 0)
        {
            _patterns.Remove(pattern);
        }
    }

    private IReadOnlyList<string> MatchesOf(string pattern, TopicImage image)
    {
        CountedPattern counted = _patterns[pattern];
        if (counted.MatchedVersion != image.Version)
        {
            counted.MatchedVersion = image.Version;
            counted.Matches = counted.Pattern is { } parsed ? [.. image.Names.Where(parsed.Matches)] : [];
        }
        return counted.Matches;
    }

    private sealed class CountedPattern(TopicPattern? pattern)
    {
        public TopicPattern? Pattern { get; } = pattern;

        public int Members { get; set; }

        public long MatchedVersion { get; set; } = -1;

        public IReadOnlyList<string> Matches { get; set; } = [];
    }
}
