using StreamCoord.Topics;

namespace StreamCoord.Backups;

/// <summary>
/// The value of <c>streamcoord.mirror</c> while a topic is restored from a backup. Every silo then keeps clients and
/// retention away from the topic. Pure.
/// </summary>
internal static class RestoreMark
{
    public const int IdLength = 40;

    public const string ReadOnly =
        "The topic is read-only, because it is being restored from a backup. "
        + "If 'streamcoord backups restore' was interrupted, run it again or delete the topic.";

    private const string Prefix = "restore-";

    public static bool IsId(string? id) => id is { Length: IdLength } && id.All(char.IsAsciiHexDigitLower);

    public static string Of(string id) => Prefix + id;

    /// <summary>Returns the restore's id, or null if the value is not a mark.</summary>
    public static string? IdIn(string? value) =>
        value is not null && value.StartsWith(Prefix, StringComparison.Ordinal) && value[Prefix.Length..] is var id && IsId(id) ? id : null;

    /// <summary>Returns the id of the restore that writes a topic with these configs, or null.</summary>
    public static string? IdOf(IReadOnlyDictionary<string, string> configs) => IdIn(configs.GetValueOrDefault(TopicConfigs.Mirror));
}
