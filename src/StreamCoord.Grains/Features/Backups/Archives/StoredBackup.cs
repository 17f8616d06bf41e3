using System.Globalization;
using System.Text.RegularExpressions;

namespace StreamCoord.Grains.Backups;

/// <summary>An archive of a scheduled backup. A cluster's archives are ordered by number, because clocks can jump. Immutable.</summary>
internal sealed partial record StoredBackup(string ClusterId, long Number, DateTimeOffset TakenAt, long SizeBytes = 0)
{
    /// <summary>The start of every name.</summary>
    public const string Prefix = "streamcoord-";

    private const string TimeFormat = "yyyyMMdd'T'HHmmss'Z'";

    /// <summary>The file or object name.</summary>
    public string Name =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{Prefix}{Uri.EscapeDataString(ClusterId)}-{Number:D6}-{TakenAt.ToString(TimeFormat, CultureInfo.InvariantCulture)}.tar"
        );

    [GeneratedRegex($@"^{Prefix}(?<cluster>.+)-(?<number>[0-9]{{6,18}})-(?<time>[0-9TZ]+)\.tar$")]
    private static partial Regex Pattern { get; }

    /// <summary>Returns null for any other file.</summary>
    public static StoredBackup? TryParse(string name, long sizeBytes)
    {
        GroupCollection parts = Pattern.Match(name).Groups;
        if (
            !DateTimeOffset.TryParseExact(
                parts["time"].Value,
                TimeFormat,
                CultureInfo.InvariantCulture,
                DateTimeStyles.AssumeUniversal,
                out DateTimeOffset takenAt
            )
        )
        {
            return null;
        }
        long number = long.Parse(parts["number"].Value, CultureInfo.InvariantCulture);
        var backup = new StoredBackup(Uri.UnescapeDataString(parts["cluster"].Value), number, takenAt, sizeBytes);
        return backup.Name == name ? backup : null;
    }
}
