using System.Text.RegularExpressions;
using StreamCoord.Mirrors;
using StreamCoord.Protocol.Kafka.Client;

namespace StreamCoord.Grains.Mirrors;

/// <summary>
/// Decides which topics a mirror copies. A valid topic name stands for itself, and anything else is a regular expression. Pure.
/// </summary>
internal sealed class TopicSelection(MirrorSettings settings, string schemaTopic)
{
    private const int PatternsMax = 100;

    private readonly Func<string, bool> _isIncluded = Compile(settings.Topics ?? []);
    private readonly Func<string, bool> _isExcluded = Compile(settings.ExcludedTopics ?? []);

    public bool IncludesAll => settings.Topics is null or [];

    /// <summary>The topics that were asked for by name.</summary>
    public IEnumerable<string> Named => (settings.Topics ?? []).Where(IsName).Where(name => !_isExcluded(name));

    /// <summary>The registry's topic is included by default, because the other topics' records refer to it.</summary>
    public bool Includes(RemoteTopic topic) =>
        !topic.IsInternal
        && !TopicName.IsInternal(topic.Name)
        && !_isExcluded(topic.Name)
        && (topic.Name == schemaTopic || _isIncluded(topic.Name) || (IncludesAll && !BelongsToItsCluster(topic.Name)));

    private static bool BelongsToItsCluster(string topic) =>
        topic.StartsWith("__", StringComparison.Ordinal)
        || topic.StartsWith("_confluent", StringComparison.Ordinal)
        || topic.StartsWith("_redpanda", StringComparison.Ordinal)
        || topic.EndsWith(SavedTail.Suffix, StringComparison.Ordinal);

    private static bool IsName(string text) => TopicName.Check(text) is null;

    private static Func<string, bool> Compile(string[] entries)
    {
        HashSet<string> names = [.. entries.Where(IsName)];
        Regex[] patterns =
            entries.Length - names.Count <= PatternsMax
                ? [.. entries.Except(names).Select(Parse)]
                : throw new MirrorException(
                    ErrorCode.InvalidRequest,
                    $"A mirror takes at most {PatternsMax} patterns. Combine some with '|'."
                );
        return topic => names.Contains(topic) || patterns.Any(pattern => pattern.IsMatch(topic));
    }

    private static Regex Parse(string pattern)
    {
        try
        {
            return new Regex($"^(?:{pattern})$", RegexOptions.NonBacktracking);
        }
        catch (Exception failure) when (failure is ArgumentException or NotSupportedException)
        {
            throw new MirrorException(
                ErrorCode.InvalidRequest,
                $"'{pattern}' is neither a topic name nor a regular expression such as 'orders.*': {failure.Message}"
            );
        }
    }
}
