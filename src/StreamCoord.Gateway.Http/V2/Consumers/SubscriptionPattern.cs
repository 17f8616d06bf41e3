using StreamCoord.Patterns;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>A regular expression that subscribes to every non-internal topic whose whole name it matches. Immutable.</summary>
internal sealed class SubscriptionPattern
{
    private readonly Re2Pattern _parsed;

    private SubscriptionPattern(string text, Re2Pattern parsed) => (Text, _parsed) = (text, parsed);

    /// <summary>The expression.</summary>
    public string Text { get; }

    /// <summary>Parses an expression that will be matched against these topics. Returns an error message, or null on success.</summary>
    public static string? TryParse(string text, IEnumerable<string> topics, out SubscriptionPattern? pattern)
    {
        Re2Pattern? parsed = null;
        string? problem = text.Length == 0 ? "It is empty." : Re2Pattern.TryParse(text, out parsed) ?? parsed!.CheckCost(topics);
        pattern = parsed is null ? null : new SubscriptionPattern(text, parsed);
        return problem;
    }

    /// <summary>Whether a topic is subscribed to.</summary>
    public bool Matches(string topic) => !TopicName.IsInternal(topic) && _parsed.Matches(topic);
}
