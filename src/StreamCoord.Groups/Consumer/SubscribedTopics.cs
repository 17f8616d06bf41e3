using StreamCoord.Patterns;

namespace StreamCoord.Groups.Consumer;

/// <summary>
/// The topics that a group's members subscribe to, by name or pattern. A member's pattern leaves out the topics that its client may not
/// describe. Pattern matches are cached per topic image. Not thread-safe.
/// </summary>
internal sealed class SubscribedTopics
{
    private readonly Dictionary<string, int> _names = [];
    private readonly Dictionary<string, SharedPattern> _patterns = [];
    private readonly Dictionary<(string Pattern, Subscriber? Client), View> _views = [];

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
        if (after?.TopicPattern is { } added)
        {
            Add(added, after.Subscriber);
        }
        if (before?.TopicPattern is { } removed)
        {
            Remove(removed, before.Subscriber);
        }
    }

    /// <summary>True when any member reads the topic, or would if the ACLs allowed it.</summary>
    public bool Contains(string topic) => _names.ContainsKey(topic) || _patterns.Values.Any(pattern => pattern.Matches(topic));

    /// <summary>Returns why a member's pattern, which another build has stored, is not valid. Otherwise returns null.</summary>
    public string? FindProblem(string pattern) => _patterns[pattern].Problem;

    /// <summary>Returns the existing topics that a subscription matches, sorted by name.</summary>
    public IReadOnlyList<ImageTopic> Resolve(MemberSubscription subscription, TopicImage image)
    {
        IEnumerable<string> names = subscription.TopicPattern is { } pattern
            ? subscription.TopicNames.Union(_views[(pattern, subscription.Subscriber)].In(image).Allowed).Order(StringComparer.Ordinal)
            : subscription.TopicNames;
        return [.. names.Select(image.Find).OfType<ImageTopic>()];
    }

    /// <summary>
    /// Hashes the subscribed topics' names, ids and partition counts, and which clients are denied them. Returns 0 if there are none.
    /// </summary>
    public long Hash(TopicImage image)
    {
        View[] views = [.. _views.OrderBy(pair => $"{pair.Key}", StringComparer.Ordinal).Select(pair => pair.Value.In(image))];
        HashSet<string> read = [.. _names.Keys, .. views.SelectMany(view => view.Allowed)];
        long denials = views.Aggregate(0L, (hash, view) => unchecked(31 * (hash + image.Hash(view.Denied.Where(read.Contains)))));
        return unchecked(image.Hash(read) + denials);
    }

    private void Add(string text, Subscriber? client)
    {
        if (!_patterns.TryGetValue(text, out SharedPattern? pattern))
        {
            _patterns.Add(text, pattern = new SharedPattern(text));
        }
        if (!_views.TryGetValue((text, client), out View? view))
        {
            _views.Add((text, client), view = new View(pattern, client));
        }
        pattern.Members++;
        view.Members++;
    }

    private void Remove(string text, Subscriber? client)
    {
        if (--_views[(text, client)].Members == 0)
        {
            _views.Remove((text, client));
        }
        if (--_patterns[text].Members == 0)
        {
            _patterns.Remove(text);
        }
    }

    private sealed class SharedPattern
    {
        private readonly Re2Pattern? _parsed;
        private TopicImage _image = TopicImage.Empty;
        private HashSet<string> _matches = [];

        public SharedPattern(string text) => Problem = Re2Pattern.TryParse(text, out _parsed);

        public string? Problem { get; }

        public int Members { get; set; }

        // A pattern can be costly, so each name is matched once.
        public bool Matches(string topic) => _image.Find(topic) is null ? _parsed?.Matches(topic) == true : _matches.Contains(topic);

        public HashSet<string> MatchesIn(TopicImage image)
        {
            if (_image.Version != image.Version)
            {
                _matches = [.. image.Names.Where(Matches)];
                _image = image;
            }
            return _matches;
        }
    }

    /// <summary>A pattern's matches, divided by the permissions of one client.</summary>
    private sealed class View(SharedPattern pattern, Subscriber? client)
    {
        private TopicImage? _image;

        public int Members { get; set; }

        public IEnumerable<string> Allowed { get; private set; } = [];

        public IEnumerable<string> Denied { get; private set; } = [];

        public View In(TopicImage image)
        {
            if (!image.IsSameAs(_image))
            {
                ILookup<bool, string> matches = pattern.MatchesIn(image).ToLookup(topic => image.Shows(topic, client));
                (_image, Allowed, Denied) = (image, matches[true], matches[false]);
            }
            return this;
        }
    }
}
