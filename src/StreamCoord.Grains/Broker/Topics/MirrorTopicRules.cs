using StreamCoord.Mirrors;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Topics;

/// <summary>
/// Keeps clients from starting or ending a topic's mirroring through its configuration, which would skip the promotion. Pure.
/// </summary>
internal static class MirrorTopicRules
{
    public static string? MirrorOf(IReadOnlyDictionary<string, string>? configs) =>
        configs?.GetValueOrDefault(TopicConfigs.Mirror) is { Length: > 0 } name ? name : null;

    public static TopicReply? CheckConfigs(IReadOnlyDictionary<string, string>? present, IReadOnlyDictionary<string, string> wanted) =>
        MirrorOf(present) == MirrorOf(wanted)
            ? null
            : TopicReply.Refused(
                ErrorCode.PolicyViolation,
                $"Only the service changes {TopicConfigs.Mirror}. Use 'streamcoord mirror create' or 'streamcoord mirror promote'."
            );

    public static TopicReply? CheckGrowth(TopicDescription topic) =>
        MirrorOf(topic.Configs) is { } mirror ? TopicReply.Refused(ErrorCode.PolicyViolation, MirrorMessages.ReadOnly(mirror)) : null;

    public static WrittenConfig Protect(IReadOnlyDictionary<string, string> present, WrittenConfig written) =>
        written.Configs is { } wanted && CheckConfigs(present, wanted) is { } refusal
            ? written with
            {
                Configs = null,
                Problem = refusal.Message,
            }
            : written;
}
