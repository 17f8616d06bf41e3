using StreamCoord.Groups;
using StreamCoord.Shares;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Capabilities;

/// <summary>
/// A feature that an older silo would ignore or damage, so that it may be used only if all silos have it (ADR 0053). Immutable.
/// </summary>
/// <param name="Name">Silos store and exchange it, so it never changes.</param>
/// <param name="Remedy">How to end its use. It is stored, because the silo that must print it does not know the capability.</param>
internal sealed record Capability(string Name, string Remedy)
{
    /// <summary>An older silo cannot read the leadership rows.</summary>
    public static Capability MajorityCommit { get; } =
        new("streamcoord-majority-commit", $"Set {TopicConfigs.CommitRule}=in-sync for the cluster, and remove it from all topics.")
        {
            TopicSettings = [TopicConfigs.CommitRule],
        };

    /// <summary>An older leader ignores conditions.</summary>
    public static Capability KeyIndex { get; } =
        new("streamcoord-key-index", $"Remove {TopicConfigs.KeyIndex} from all topics.") { TopicSettings = [TopicConfigs.KeyIndex] };

    /// <summary>An older silo deletes records that the table lacks.</summary>
    public static Capability Tables { get; } =
        new("streamcoord-tables", $"Remove {TopicConfigs.Table} and {TopicConfigs.TableRetentionMs} from all topics.")
        {
            TopicSettings = [TopicConfigs.Table, TopicConfigs.TableRetentionMs],
        };

    /// <summary>An older silo cannot list or change jobs, hold retention, read patches, or complete jobs in transactions.</summary>
    public static Capability JobHandling { get; } =
        new(
            "streamcoord-job-handling",
            "Stop all workers. Remove share.retention.wait.* from all groups in /config/groups, including deleted queues, "
                + $"and {TopicConfigs.DeletesFinished} from all topics."
        )
        {
            TopicSettings = [TopicConfigs.DeletesFinished],
            IsGroupSetting = (name, value) =>
                name is ShareConfigs.RetentionWaits or ShareConfigs.RetainedBytesMax
                || (name == ShareConfigs.OffsetReset && value.Split(':') is [_, var duration] && duration.Any(char.IsLower)),
        };

    /// <summary>An older coordinator does not serve them.</summary>
    public static Capability StreamsGroups { get; } =
        new("streams-groups", "Move the Kafka Streams applications to group.protocol=classic, and remove streams.* from all groups.")
        {
            IsGroupSetting = (name, _) => name.StartsWith(StreamsGroupConfigs.Prefix, StringComparison.Ordinal),
        };

    /// <summary>An older silo refuses a login with a token, and clients do not retry that.</summary>
    public static Capability DelegationTokens { get; } = new("delegation-tokens", "Revoke all delegation tokens.");

    /// <summary>An older silo drops these settings of a mirror's source.</summary>
    public static Capability MirrorLogins { get; } =
        new("streamcoord-mirror-kerberos-oauth", "Delete the mirrors that log in with Kerberos or OAuth, or give them another login.");

    /// <summary>The capabilities of this version.</summary>
    public static IReadOnlyList<Capability> All { get; } =
    [MajorityCommit, KeyIndex, Tables, JobHandling, StreamsGroups, DelegationTokens, MirrorLogins];

    private string[] TopicSettings { get; init; } = [];

    private Func<string, string, bool> IsGroupSetting { get; init; } = (_, _) => false;

    /// <summary>Lists the settings of a topic that need a capability.</summary>
    public static IEnumerable<CapabilityUse> OfTopic(IEnumerable<KeyValuePair<string, string>> configs) =>
        from config in configs
        from capability in All
        where capability.TopicSettings.Contains(config.Key)
        select capability.For($"{config.Key}={config.Value}");

    /// <summary>Lists the settings of a group that need a capability.</summary>
    public static IEnumerable<CapabilityUse> OfGroup(IEnumerable<KeyValuePair<string, string>> configs) =>
        from config in configs
        from capability in All
        where capability.IsGroupSetting(config.Key, config.Value)
        select capability.For($"{config.Key}={config.Value}");

    public CapabilityUse For(string what) => new(this, what);
}

/// <summary>Something that needs a capability.</summary>
/// <param name="Capability">The capability.</param>
/// <param name="What">The subject of a refusal's sentence, such as "A streams group".</param>
internal readonly record struct CapabilityUse(Capability Capability, string What);
