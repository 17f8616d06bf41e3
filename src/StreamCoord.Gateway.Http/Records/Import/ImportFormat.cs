using System.Text;
using Microsoft.Net.Http.Headers;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>The line format of an import, derived from its content type. Immutable.</summary>
/// <param name="Kind">The line format.</param>
/// <param name="Charset">The encoding that the client declares; null for none.</param>
internal sealed record ImportFormat(ImportKind Kind, string? Charset)
{
    /// <summary>Whether the client declared UTF-8.</summary>
    public bool IsDeclaredUtf8 => Charset is not null && Encoding is null;

    /// <summary>The declared encoding, which throws on invalid bytes. Null for UTF-8 or if none is declared.</summary>
    /// <exception cref="RequestException">There is no such encoding: 415.</exception>
    public Encoding? Encoding =>
        Charset is null
        || Charset.Equals("utf-8", StringComparison.OrdinalIgnoreCase)
        || Charset.Equals("utf8", StringComparison.OrdinalIgnoreCase)
            ? null
            : TextEncodings.Find(Charset)
                ?? throw new RequestException(
                    GatewayErrors.UnsupportedMediaType(
                        $"Unknown character encoding '{Charset}'. "
                            + $"Specify one such as utf-8, utf-16, iso-8859-1 or windows-1252, or convert the text to UTF-8."
                    )
                );

    /// <summary>
    /// Parses a content type. Unknown types are treated as text, because clients such as curl send none or a form type by default.
    /// </summary>
    public static ImportFormat Of(string? contentType)
    {
        if (!MediaTypeHeaderValue.TryParse(contentType, out MediaTypeHeaderValue? type))
        {
            return new ImportFormat(ImportKind.Text, null);
        }
        ImportKind kind = type
            .SubType.Value?.ToLowerInvariant()
            .Replace("x-", "", StringComparison.Ordinal)
            .Replace("-", "", StringComparison.Ordinal) switch
        {
            "ndjson" or "jsonl" or "jsonlines" => ImportKind.Json,
            "octetstream" => ImportKind.Bytes,
            "csv" when type.Parameters.Any(parameter => parameter.Name == "header" && parameter.Value == "present") => ImportKind.Csv,
            _ => ImportKind.Text,
        };
        return new ImportFormat(kind, kind == ImportKind.Bytes ? null : HeaderUtilities.RemoveQuotes(type.Charset).Value);
    }
}
