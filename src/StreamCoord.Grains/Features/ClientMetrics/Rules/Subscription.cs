using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using StreamCoord.ClientMetrics;
using StreamCoord.Topics;

namespace StreamCoord.Grains.ClientMetrics;

/// <summary>A parsed subscription: which clients push which metrics, and how often. Pure; immutable.</summary>
internal sealed class Subscription
{
    private const int IntervalMsMin = 100;
    private const int IntervalMsMax = 3_600_000;
    private const int ValueCharsMax = 16_384;
    private const string AllMetrics = "*";

    private readonly IReadOnlyList<string> _metrics;
    private readonly int _intervalMs;
    private readonly Dictionary<string, Regex> _conditions;

    private Subscription(IReadOnlyList<string> metrics, int intervalMs, Dictionary<string, Regex> conditions) =>
        (_metrics, _intervalMs, _conditions) = (metrics, intervalMs, conditions);

    /// <summary>Applies changes to a configuration, without validating the values. Returns the error for an impossible change.</summary>
    public static ConfigReply Apply(Dictionary<string, string> configs, IReadOnlyList<ConfigChange> changes)
    {
        foreach (ConfigChange change in changes)
        {
            if (SubscriptionConfigs.All.FirstOrDefault(config => config.Name == change.Name) is not { } known)
            {
                return new(
                    ErrorCode.InvalidRequest,
                    $"A subscription has no configuration '{change.Name}'. Use metrics, interval.ms or match."
                );
            }
            if (change.Operation != ConfigOperation.Set && known.Type != TopicConfigType.WordList)
            {
                return new(ErrorCode.InvalidConfig, $"{change.Name} is not a list. Set it instead.");
            }
            if (change.Value?.Length > ValueCharsMax)
            {
                return TooLong(change.Name);
            }
            if (change.Value is null)
            {
                configs.Remove(change.Name);
            }
            else
            {
                configs[change.Name] =
                    change.Operation == ConfigOperation.Set ? change.Value : change.ToWords(configs.GetValueOrDefault(change.Name, ""));
            }
        }
        return ConfigReply.Done;
    }

    /// <summary>Parses a configuration, or returns Kafka's error for it. Ignores unknown keys, such as those of a newer silo.</summary>
    public static ConfigReply TryParse(IReadOnlyDictionary<string, string> configs, out Subscription? subscription)
    {
        subscription = null;
        if (configs.FirstOrDefault(config => config.Value.Length > ValueCharsMax).Key is { } name)
        {
            return TooLong(name);
        }
        int intervalMs = SubscriptionConfigs.IntervalMsDefault;
        if (
            configs.TryGetValue(SubscriptionConfigs.IntervalMs, out string? text)
            && (!int.TryParse(text, CultureInfo.InvariantCulture, out intervalMs) || intervalMs is < IntervalMsMin or > IntervalMsMax)
        )
        {
            return new(ErrorCode.InvalidRequest, $"'{text}' is not a valid interval.ms. Use {IntervalMsMin} to {IntervalMsMax}.");
        }
        Dictionary<string, Regex> conditions = [];
        foreach (string condition in Words(SubscriptionConfigs.Match))
        {
            if (TryAdd(conditions, condition) is { } problem)
            {
                return new(ErrorCode.InvalidConfig, $"'{condition}' is not a valid condition in match. {problem}");
            }
        }
        subscription = new Subscription(Words(SubscriptionConfigs.Metrics), intervalMs, conditions);
        return ConfigReply.Done;

        IReadOnlyList<string> Words(string key) => TopicConfigDefinition.SplitWords(configs.GetValueOrDefault(key, ""));
    }

    /// <summary>Joins the subscriptions that match a client: all their metrics, at the shortest interval.</summary>
    public static PushOrder OrderFor(ClientInstance client, IEnumerable<Subscription> subscriptions)
    {
        Subscription[] matching = ClientDefects.CanPush(client)
            ? [.. subscriptions.Where(subscription => subscription.Matches(client))]
            : [];
        string[] metrics = [.. matching.SelectMany(subscription => subscription._metrics).Distinct().Order(StringComparer.Ordinal)];
        metrics = metrics.Contains(AllMetrics) ? [AllMetrics] : [.. WithoutOverlaps(metrics)];
        int intervalMs =
            matching.Length == 0
                ? SubscriptionConfigs.IntervalMsDefault
                : ClientDefects.LimitIntervalMs(client, matching.Min(subscription => subscription._intervalMs));
        byte[] hash = SHA256.HashData(
            Encoding.UTF8.GetBytes(FormattableString.Invariant($"{client.Id},{intervalMs},{string.Join(',', metrics)}"))
        );
        return new PushOrder(BinaryPrimitives.ReadInt32BigEndian(hash), metrics, intervalMs);
    }

    // librdkafka before 2.10.1 sends a metric once for each prefix that matches it, so its sums would count twice.
    private static IEnumerable<string> WithoutOverlaps(string[] sortedPrefixes)
    {
        string? kept = null;
        foreach (string prefix in sortedPrefixes)
        {
            if (kept is null || !prefix.StartsWith(kept, StringComparison.Ordinal))
            {
                yield return kept = prefix;
            }
        }
    }

    private static ConfigReply TooLong(string name) =>
        new(ErrorCode.InvalidConfig, $"The value of {name} is longer than {ValueCharsMax} characters. Use several subscriptions.");

    private static string? TryAdd(Dictionary<string, Regex> conditions, string condition)
    {
        if (
            condition.Split('=', 2, StringSplitOptions.TrimEntries) is not [var label, [_, ..] pattern]
            || !ClientLabels.All.ContainsKey(label)
        )
        {
            return $"Write NAME=EXPRESSION without commas, where NAME is one of {string.Join(", ", ClientLabels.All.Keys)}.";
        }
        try
        {
            // Clients choose the texts, so matching must take linear time.
            return conditions.TryAdd(label, new Regex($@"\A(?:{pattern})\z", RegexOptions.NonBacktracking | RegexOptions.CultureInvariant))
                ? null
                : $"There is already one for {label}. Join their expressions with |.";
        }
        catch (Exception failure) when (failure is ArgumentException or NotSupportedException)
        {
            return failure.Message;
        }
    }

    private bool Matches(ClientInstance client) =>
        _conditions.All(condition => condition.Value.IsMatch(ClientLabels.All[condition.Key](client)));
}
