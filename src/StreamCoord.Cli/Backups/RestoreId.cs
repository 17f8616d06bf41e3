using System.Security.Cryptography;
using System.Text;

namespace StreamCoord.Cli.Backups;

/// <summary>
/// The id of a topic's restore. Its end identifies the backup and the topic. Its start stands for the archive's name, so that the same
/// command finds that archive again after a newer backup has been taken. Pure.
/// </summary>
internal static class RestoreId
{
    private const int NameDigits = 8;
    private const int ContentDigits = 32;

    /// <summary>Returns the unfinished restore's id if it has the same source, even in a renamed archive. Otherwise a new id.</summary>
    public static string Of(string archive, Guid backupId, TopicId topicId, string? unfinished)
    {
        string content = Hash($"{backupId:n}/{topicId}", ContentDigits);
        return unfinished?.EndsWith(content, StringComparison.Ordinal) == true ? unfinished : Hash(archive, NameDigits) + content;
    }

    public static bool BeganWith(string id, string archive) => id.StartsWith(Hash(archive, NameDigits), StringComparison.Ordinal);

    private static string Hash(string text, int digits) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..digits];
}
