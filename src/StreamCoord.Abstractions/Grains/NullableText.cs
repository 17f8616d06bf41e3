using System.Text;

namespace StreamCoord.Grains;

/// <summary>Converts between text and UTF-8, and keeps null. Stateless.</summary>
internal static class NullableText
{
    public static byte[]? Encode(string? text) => text is null ? null : Encoding.UTF8.GetBytes(text);

    public static string? Decode(byte[]? bytes) => bytes is null ? null : Encoding.UTF8.GetString(bytes);
}
