using System.Text.RegularExpressions;

namespace StreamCoord.Api;

/// <summary>Recognizes the routes that respond with a file. The console relays no others.</summary>
internal static partial class Downloads
{
    public static bool Includes(string url) => Urls().IsMatch(url);

    [GeneratedRegex(@"^/v1/(backups|records:export|tree/data|topics/[\w.-]+/partitions/\d+/records/\d+/value)(\?|\z)")]
    private static partial Regex Urls();
}
