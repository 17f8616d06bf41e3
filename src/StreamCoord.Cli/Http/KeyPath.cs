using System.Text;

namespace StreamCoord.Cli.Http;

/// <summary>Spells a key so that it can be a segment of a URL. Pure.</summary>
internal static class KeyPath
{
    /// <param name="key">The key as the user typed it.</param>
    /// <param name="format">Its format, or null for text.</param>
    public static (string Key, string? Format) Of(string key, string? format)
    {
        // A URL cannot have these segments.
        if (key is "" or "." or "..")
        {
            (key, format) = format is null or "text"
                ? ($"0x{Convert.ToHexString(Encoding.UTF8.GetBytes(key))}", "hex")
                : throw CliException.Usage($"The key '{key}' does not have the format {format}.");
        }
        return (key, format);
    }
}
