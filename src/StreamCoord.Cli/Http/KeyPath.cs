using System.Text;
using StreamCoord.Api;

namespace StreamCoord.Cli.Http;

/// <summary>Builds the URL of a key. Pure.</summary>
internal static class KeyPath
{
    /// <param name="topic">The topic.</param>
    /// <param name="key">The key as the user typed it.</param>
    /// <param name="format">Its format, or null for text.</param>
    /// <param name="suffix">The rest of the path.</param>
    public static string Of(string topic, string key, string? format, string suffix = "")
    {
        // A URL cannot have these segments.
        if (key is "" or "." or "..")
        {
            (key, format) = format is null or "text"
                ? ($"0x{Convert.ToHexString(Encoding.UTF8.GetBytes(key))}", "hex")
                : throw CliException.Usage($"The key '{key}' does not have the format {format}.");
        }
        return ApiClient.Query($"/v1/topics/{ApiClient.Escape(topic)}/keys/{ApiClient.Escape(key)}{suffix}", ("key_format", format));
    }
}
