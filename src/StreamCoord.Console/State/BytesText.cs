using System.Text;
using StreamCoord.Api;
using StreamCoord.Api.Models;

namespace StreamCoord.WebConsole.State;

/// <summary>Renders keys, values and znode data as text, JSON or hex. Pure.</summary>
internal static class BytesText
{
    private const int RowBytes = 16;

    public static string Line(BytesPreview? bytes) =>
        bytes is null ? "(null)"
        : bytes.Readable is { } readable ? readable.Text + (readable.IsCut ? "…" : "")
        : (IsText(bytes) ? bytes.Text : $"0x{Convert.ToHexStringLower(Raw(bytes))}") + (bytes.IsCut ? "…" : "");

    /// <summary>Says how a key or value was read.</summary>
    public static string? Origin(BytesPreview? bytes) =>
        bytes?.Readable is { Schema: { } schema }
            ? $"{schema.Subject}, version {schema.Version}, id {schema.Id}"
            : bytes?.Readable?.Problem ?? bytes?.Readable?.Format;

    public static bool IsText(BytesPreview bytes) => bytes.Text?.Any(c => c is (< ' ' or '\x7F') and not ('\t' or '\n' or '\r')) == false;

    // The text decides, because the API writes a missing Base64 as an empty string.
    public static byte[] Raw(BytesPreview bytes) => bytes.Text is { } text ? Encoding.UTF8.GetBytes(text) : bytes.Base64!;

    public static string Text(BytesPreview bytes) => bytes.Text ?? Encoding.UTF8.GetString(bytes.Base64!);

    /// <summary>Returns the most readable form.</summary>
    public static string Best(BytesPreview? bytes) =>
        bytes is null ? ""
        : IsText(bytes) ? IndentedJson.Of(bytes.Text) ?? bytes.Text!
        : Hex(bytes);

    public static string Hex(BytesPreview bytes) => string.Join('\n', Raw(bytes).Chunk(RowBytes).Select(Row));

    private static string Row(byte[] row, int index)
    {
        string text = string.Concat(row.Select(one => one is >= 32 and < 127 ? (char)one : '.'));
        return $"{index * RowBytes:x4}  {string.Join(' ', row.Select(one => $"{one:x2}")), -48} {text}";
    }
}
