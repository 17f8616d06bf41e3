using StreamCoord.Brokers;
using StreamCoord.Groups;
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

    /// <summary>An older silo ignores the guards, and serves a kept topic under its former name.</summary>
    public static Capability Undo { get; } =
        new(
            "streamcoord-undo",
            $"Purge the deleted topics that 'streamcoord undo' lists. Remove {TopicConfigs.UndoMs}, {TopicConfigs.Protected} and "
                + $"{BrokerConfigTable.DeleteTopics} from the cluster and all topics."
        )
        {
            TopicSettings = [TopicConfigs.UndoMs, TopicConfigs.Protected],
        };

    public string[] TopicSettings { get; init; } = [];

    public Func<string, string, bool> IsGroupSetting { get; init; } = (_, _) => false;

    /// <summary>The type of group that uses it while the group has members.</summary>
    public GroupType? UsedBy { get; init; }

    public CapabilityUse For(string what) => new(this, what);
}

/// <summary>Something that needs a capability.</summary>
/// <param name="Capability">The capability.</param>
/// <param name="What">The subject of a refusal's sentence, such as "A streams group".</param>
internal readonly record struct CapabilityUse(Capability Capability, string What);
