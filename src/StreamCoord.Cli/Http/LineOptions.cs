using System.Text;

namespace StreamCoord.Cli.Http;

/// <summary>The format of imported lines.</summary>
/// <param name="IsJson">Whole records, as <c>consume -o json</c> prints them.</param>
/// <param name="IsCsv">CSV with a header row.</param>
/// <param name="KeySeparator">The separator between key and value; null if each line is only a value.</param>
/// <param name="NullMarker">The value that means null; null for none.</param>
/// <param name="Headers">Headers that every record gets.</param>
/// <param name="Encoding">The input encoding; null to use the byte order mark, or UTF-8 if there is none.</param>
internal sealed record LineOptions(
    bool IsJson,
    bool IsCsv,
    string? KeySeparator,
    string? NullMarker,
    IReadOnlyList<KeyValuePair<string, string>> Headers,
    Encoding? Encoding
)
{
    /// <summary>The key of lines without a separator, or null.</summary>
    public string? Key { get; init; }

    /// <summary>Whether the tool must parse the lines itself.</summary>
    public bool NeedsParsing => Key is not null || KeySeparator is not null || NullMarker is not null || Headers.Count > 0;

    /// <summary>A blank line is a record, unless each line must have a key.</summary>
    public bool Skips(string line) => KeySeparator is not null && string.IsNullOrWhiteSpace(line);
}
