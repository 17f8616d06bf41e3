using System.Globalization;
using StreamCoord.Shares;
using StreamCoord.Topics;

namespace StreamCoord.Groups;

/// <summary>
/// The configurations that groups may set (Kafka's resource type 32). Defaults and ranges come from the options. Immutable.
/// </summary>
internal sealed class GroupConfigs
{
#pragma warning disable CS1591 // Each constant is documented in its definition below.
    public const string ConsumerHeartbeatIntervalMs = "consumer.heartbeat.interval.ms";
    public const string ConsumerSessionTimeoutMs = "consumer.session.timeout.ms";
#pragma warning restore CS1591

    private const string AssignsAtOnce = "No effect: the coordinator computes each assignment at once.";

    /// <summary>Builds the definitions from the options.</summary>
    public GroupConfigs(GroupOptions options)
    {
        Shares = new ShareConfigs(options.Shares);
        All =
        [
            .. DefineWithoutEffect("consumer."),
            Int(
                ConsumerHeartbeatIntervalMs,
                options.ConsumerHeartbeatIntervalMs,
                options.ConsumerHeartbeatIntervalMsMin,
                options.ConsumerHeartbeatIntervalMsMax,
                "The heartbeat interval of consumer group members."
            ),
            Int(
                ConsumerSessionTimeoutMs,
                options.ConsumerSessionTimeoutMs,
                options.ConsumerSessionTimeoutMsMin,
                options.ConsumerSessionTimeoutMsMax,
                "The session timeout of consumer group members."
            ),
            .. Shares.All.OrderBy(definition => definition.Name, StringComparer.Ordinal),
            .. StreamsGroupConfigs.Define(options.Streams),
        ];
    }

    /// <summary>The configurations of share groups.</summary>
    public ShareConfigs Shares { get; }

    /// <summary>Every configuration, sorted by name (ordinal).</summary>
    public IReadOnlyList<TopicConfigDefinition> All { get; }

    /// <summary>The group's value for a config, or the default.</summary>
    public int Value(IReadOnlyDictionary<string, string> configs, string name) =>
        int.Parse(configs.GetValueOrDefault(name) ?? Find(name)!.Default, CultureInfo.InvariantCulture);

    /// <summary>Returns an error message, or null if all names and values are valid.</summary>
    public string? Check(IReadOnlyDictionary<string, string> configs) =>
        Check(configs, definition => definition)
        ?? CheckHeartbeat(configs, ShareConfigs.HeartbeatIntervalMs, ShareConfigs.SessionTimeoutMs);

    /// <summary>
    /// Checks stored values. Ignoring a share group's configuration would turn its dead letters off, so its values may be out of bounds,
    /// or have a form that is no longer accepted.
    /// </summary>
    public string? CheckStored(IReadOnlyDictionary<string, string> configs) => Check(configs, definition => definition.Name
            == ShareConfigs.OffsetReset
                ? definition with
                {
                    Form = ("any text", _ => true),
                }
            : Shares.All.Contains(definition) ? definition with { Min = 0, Max = long.MaxValue }
            : definition);

    private string? Check(IReadOnlyDictionary<string, string> configs, Func<TopicConfigDefinition, TopicConfigDefinition> adjust)
    {
        foreach ((string name, string value) in configs)
        {
            string? problem = Find(name) is { } definition
                ? adjust(definition).Check(value)
                : $"There is no group configuration '{name}'. Valid names: {string.Join(", ", All.Select(each => each.Name))}.";
            if (problem is not null)
            {
                return problem;
            }
        }
        return CheckHeartbeat(configs, ConsumerHeartbeatIntervalMs, ConsumerSessionTimeoutMs)
            ?? CheckHeartbeat(configs, StreamsGroupConfigs.HeartbeatIntervalMs, StreamsGroupConfigs.SessionTimeoutMs);
    }

    private string? CheckHeartbeat(IReadOnlyDictionary<string, string> configs, string interval, string timeout) =>
        Value(configs, interval) < Value(configs, timeout) ? null : $"{interval} must be less than {timeout}.";

    private TopicConfigDefinition? Find(string name) => All.FirstOrDefault(definition => definition.Name == name);

    /// <summary>The configurations by which Kafka delays the assignments of a kind of group.</summary>
    internal static TopicConfigDefinition[] DefineWithoutEffect(string prefix) =>
        [
            Int($"{prefix}assignment.interval.ms", 0, 0, 15_000, AssignsAtOnce) with
            {
                Acts = false,
            },
            new($"{prefix}assignor.offload.enable", TopicConfigType.Boolean, "false", 0, 0, [], AssignsAtOnce) { Acts = false },
        ];

    internal static TopicConfigDefinition Int(string name, int value, int min, int max, string documentation) =>
        new(name, TopicConfigType.Int, value.ToString(CultureInfo.InvariantCulture), min, max, [], documentation);
}
