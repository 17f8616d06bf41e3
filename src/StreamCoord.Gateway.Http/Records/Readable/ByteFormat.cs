using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using StreamCoord.Api.Models;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>How a key or value is read and written. In the order of <see cref="ReadablePreview.Formats"/>.</summary>
internal enum ByteFormat
{
    Text,
    Json,
    Hex,
    Int32,
    Int64,
    Uuid,
    Schema,
}

/// <summary>Converts between bytes and text without a schema. Numbers and UUIDs are big-endian, as in Kafka's serializers. Pure.</summary>
internal static class ByteFormats
{
    private const int UuidBytes = 16;

    private static readonly SearchValues<byte> Controls = SearchValues.Create([
        .. Enumerable.Range(0, ' ').Except(['\t', '\n', '\r']).Select(code => (byte)code),
        0x7F,
    ]);

    public static string Name(this ByteFormat format) => ReadablePreview.Formats[(int)format];

    public static bool IsText(ReadOnlySpan<byte> bytes) => !bytes.ContainsAny(Controls) && Utf8.IsValid(bytes);

    public static ByteFormat Guess(ReadOnlySpan<byte> bytes) => IsText(bytes) ? ByteFormat.Text : OfSize(bytes.Length);

    /// <summary>The format that has this size, or else hex.</summary>
    public static ByteFormat OfSize(int sizeBytes) =>
        sizeBytes switch
        {
            sizeof(int) => ByteFormat.Int32,
            sizeof(long) => ByteFormat.Int64,
            UuidBytes => ByteFormat.Uuid,
            _ => ByteFormat.Hex,
        };

    /// <summary>Returns why the bytes do not have a format, or null.</summary>
    public static string? Check(this ByteFormat format, ReadOnlySpan<byte> bytes) =>
        format switch
        {
            ByteFormat.Text or ByteFormat.Json when !Utf8.IsValid(bytes) => "It is not UTF-8 text.",
            ByteFormat.Json => CheckJson(bytes),
            ByteFormat.Text or ByteFormat.Hex => null,
            _ => OfSize(bytes.Length) == format ? null : $"Its size, {bytes.Length}, is not that of the format {format.Name()}.",
        };

    /// <summary>Prints bytes that have passed <see cref="Check"/>.</summary>
    public static string Print(this ByteFormat format, ReadOnlySpan<byte> bytes) =>
        format switch
        {
            ByteFormat.Hex => "0x" + Convert.ToHexStringLower(bytes),
            ByteFormat.Int32 => BinaryPrimitives.ReadInt32BigEndian(bytes).ToString(CultureInfo.InvariantCulture),
            ByteFormat.Int64 => BinaryPrimitives.ReadInt64BigEndian(bytes).ToString(CultureInfo.InvariantCulture),
            ByteFormat.Uuid => new Guid(bytes, bigEndian: true).ToString(),
            _ => Encoding.UTF8.GetString(bytes),
        };

    /// <summary>The reverse of <see cref="Print"/>.</summary>
    /// <exception cref="FormatException">The text does not have the format.</exception>
    /// <exception cref="OverflowException">The number is too large for it.</exception>
    public static byte[] Parse(this ByteFormat format, ReadOnlySpan<byte> utf8)
    {
        if (format is ByteFormat.Text or ByteFormat.Json)
        {
            return format.Check(utf8) is { } problem ? throw new FormatException(problem) : utf8.ToArray();
        }
        string text = Encoding.UTF8.GetString(utf8).Trim();
        return Convert.FromHexString(
            format switch
            {
                ByteFormat.Int32 => $"{int.Parse(text, CultureInfo.InvariantCulture):x8}",
                ByteFormat.Int64 => $"{long.Parse(text, CultureInfo.InvariantCulture):x16}",
                ByteFormat.Uuid => $"{Guid.Parse(text):N}",
                _ => string.Concat((text is ['0', 'x', .. var digits] ? digits : text).Split()),
            }
        );
    }

    private static string? CheckJson(ReadOnlySpan<byte> bytes)
    {
        try
        {
            var reader = new Utf8JsonReader(bytes, new JsonReaderOptions { MaxDepth = int.MaxValue });
            while (reader.Read())
            {
                reader.Skip();
            }
            return null;
        }
        catch (JsonException invalid)
        {
            return $"It is not JSON: {JsonErrors.Reason(invalid)}";
        }
    }
}
