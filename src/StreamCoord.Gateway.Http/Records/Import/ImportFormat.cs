using System.Text;
using Microsoft.Net.Http.Headers;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>The line format of an import, derived from its content type. Immutable.</summary>
/// <param name="Kind">The line format.</param>
/// <param name="Encoding">The encoding that the client declares; null for none.</param>
/// <param name="KeyColumn">The CSV column that has the keys; null for records without a key.</param>
internal sealed record ImportFormat(ImportKind Kind, Encoding? Encoding, string? KeyColumn)
{
    /// <summary>
    /// Parses a content type. Unknown types are treated as text, because clients such as curl send none or a form type by default.
    /// </summary>
    /// <exception cref="RequestException">A parameter is invalid, or a key column is named for another format than CSV.</exception>
    public static ImportFormat Of(string? contentType, string? keyColumn)
    {
        MediaTypeHeaderValue type = MediaTypeHeaderValue.TryParse(contentType, out MediaTypeHeaderValue? given) ? given : new("text/plain");
        ImportKind kind = type
            .SubType.Value?.ToLowerInvariant()
            .Replace("x-", "", StringComparison.Ordinal)
            .Replace("-", "", StringComparison.Ordinal) switch
        {
            "ndjson" or "jsonl" or "jsonlines" => ImportKind.Json,
            "octetstream" => ImportKind.Bytes,
            "csv" when HasHeaderRow(type) ?? keyColumn is not null => ImportKind.Csv,
            _ => ImportKind.Text,
        };
        if (keyColumn is not null && kind != ImportKind.Csv)
        {
            RequestException.Throw(
                GatewayErrors.InvalidRequest(
                    $"The key column '{keyColumn}' needs CSV with a header row. "
                        + "Import the file with the content type text/csv; header=present, or with --csv."
                )
            );
        }
        return new ImportFormat(kind, kind == ImportKind.Bytes ? null : EncodingOf(type), keyColumn);
    }

    private static bool? HasHeaderRow(MediaTypeHeaderValue type) =>
        NameValueHeaderValue.Find(type.Parameters, "header")?.GetUnescapedValue().ToString().ToLowerInvariant() switch
        {
            null => null,
            "present" => true,
            "absent" => false,
            var other => throw new RequestException(
                GatewayErrors.UnsupportedMediaType($"The content type has header={other}: expected header=present or header=absent.")
            ),
        };

    private static Encoding? EncodingOf(MediaTypeHeaderValue type) =>
        HeaderUtilities.RemoveQuotes(type.Charset).Value is not { } charset
            ? null
            : StrictText.FindEncoding(charset)
                ?? throw new RequestException(
                    GatewayErrors.UnsupportedMediaType(
                        $"Unknown character encoding '{charset}'. "
                            + $"Specify one such as utf-8, utf-16, iso-8859-1 or windows-1252, or convert the text to UTF-8."
                    )
                );
}
