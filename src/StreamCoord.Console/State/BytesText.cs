using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using StreamCoord.Api.Models;

namespace StreamCoord.WebConsole.State;

/// <summary>Renders keys, values and znode data as text, JSON or hex. Pure.</summary>
internal static class BytesText
{
    private const int RowBytes = 16;

    // Blazor inserts the result as a text node, so it needs no HTML escaping.
    private static readonly JsonSerializerOptions Indented = new()
    {
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public static string Line(BytesPreview? bytes) =>
        bytes is null ? "(null)"
        : bytes.Decoded is { } decoded ? decoded.Json + (decoded.IsCut ? "…" : "")
        : (bytes.Text ?? $"0x{Convert.ToHexStringLower(bytes.Base64!)}") + (bytes.IsCut ? "…" : "");

    public static string? Schema(BytesPreview? bytes) =>
        bytes?.Decoded is { } decoded ? $"{decoded.Subject}, version {decoded.Version}, id {decoded.Id}" : null;

    public static string Text(BytesPreview bytes) => bytes.Text ?? Encoding.UTF8.GetString(bytes.Base64!);

    /// <summary>Returns the most readable form.</summary>
    public static string Best(BytesPreview? bytes) => bytes is null ? "" : Json(bytes.Text) ?? bytes.Text ?? Hex(bytes);

    /// <summary>Returns null unless the text is a JSON object or array.</summary>
    public static string? Json(string? text)
    {
        try
        {
            return text?.TrimStart() is ['{' or '[', ..] ? JsonSerializer.Serialize(JsonElement.Parse(text), Indented) : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public static string Hex(BytesPreview bytes) =>
        string.Join('\n', (bytes.Base64 ?? Encoding.UTF8.GetBytes(bytes.Text!)).Chunk(RowBytes).Select(Row));

    private static string Row(byte[] row, int index)
    {
        string text = string.Concat(row.Select(one => one is >= 32 and < 127 ? (char)one : '.'));
        return $"{index * RowBytes:x4}  {string.Join(' ', row.Select(one => $"{one:x2}")), -48} {text}";
    }
}
