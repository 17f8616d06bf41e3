using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;

namespace StreamCoord.Cli.Output;

/// <summary>
/// A record format with kcat's placeholders, such as <c>%k</c> for the key and <c>%s</c> for the value. Keys and values are printed as raw
/// bytes. Immutable.
/// </summary>
internal sealed class RecordFormat
{
    /// <summary>The list of placeholders for the help text.</summary>
    public const string Places =
        "%s value, %S its length, %k key, %K its length, %t topic, %p partition, %o offset, %T timestamp, %h headers, %% a percent sign; "
        + "\\n, \\t, \\r, \\0 and \\\\ as in C";

    private static readonly byte[] Null = "null"u8.ToArray();

    private readonly IReadOnlyList<Action<JsonNode, IBufferWriter<byte>>> _parts;

    private RecordFormat(IReadOnlyList<Action<JsonNode, IBufferWriter<byte>>> parts) => _parts = parts;

    /// <summary>Parses a format string.</summary>
    /// <exception cref="CliException">The format contains an unknown placeholder.</exception>
    public static RecordFormat Parse(string text)
    {
        var parts = new List<Action<JsonNode, IBufferWriter<byte>>>();
        for (int i = 0; i < text.Length; i++)
        {
            if (text[i] is not ('%' or '\\') || i == text.Length - 1)
            {
                int end = text.AsSpan(i + 1).IndexOfAny('%', '\\') is >= 0 and var next ? i + 1 + next : text.Length;
                parts.Add(Literal(text[i..end]));
                i = end - 1;
                continue;
            }
            parts.Add(text[i] == '%' ? Place(text[++i]) : Literal(Escaped(text[++i])));
        }
        return new RecordFormat(parts);
    }

    /// <summary>Prints a record.</summary>
    public void Print(JsonNode record, Terminal terminal)
    {
        var line = new ArrayBufferWriter<byte>();
        foreach (Action<JsonNode, IBufferWriter<byte>> part in _parts)
        {
            part(record, line);
        }
        terminal.WriteBytes(line.WrittenSpan);
    }

    private static Action<JsonNode, IBufferWriter<byte>> Literal(string text)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(text);
        return (_, output) => output.Write(bytes);
    }

    private static string Escaped(char letter) =>
        letter switch
        {
            'n' => "\n",
            't' => "\t",
            'r' => "\r",
            '0' => "\0",
            '\\' => "\\",
            _ => throw CliException.Usage($"--format does not support '\\{letter}'. Use: {Places}."),
        };

    private static Action<JsonNode, IBufferWriter<byte>> Place(char letter) =>
        letter switch
        {
            's' or 'v' => (record, output) => output.Write(BytesOf(record, "value") ?? Null),
            'S' or 'V' => (record, output) => Write(output, LengthOf(record, "value")),
            'k' => (record, output) => output.Write(BytesOf(record, "key") ?? Null),
            'K' => (record, output) => Write(output, LengthOf(record, "key")),
            't' => (record, output) => Write(output, record["topic"]),
            'p' => (record, output) => Write(output, record["partition"]),
            'o' => (record, output) => Write(output, record["offset"]),
            'T' => (record, output) => Write(output, record["timestamp"]),
            'h' => WriteHeaders,
            '%' => Literal("%"),
            _ => throw CliException.Usage($"--format does not support '%{letter}'. Use: {Places}."),
        };

    private static void WriteHeaders(JsonNode record, IBufferWriter<byte> output)
    {
        string separator = "";
        foreach (JsonNode? header in record["headers"]?.AsArray() ?? [])
        {
            Write(output, $"{separator}{header!["name"]}=");
            output.Write(BytesOf(header, "value") ?? Null);
            separator = ",";
        }
    }

    private static void Write(IBufferWriter<byte> output, object? text) =>
        output.Write(Encoding.UTF8.GetBytes(Convert.ToString(text, CultureInfo.InvariantCulture) ?? ""));

    private static int LengthOf(JsonNode record, string member) => BytesOf(record, member)?.Length ?? -1;

    private static JsonNode? WholeText(JsonNode? readable) => (bool?)readable?["is_cut"] == false ? readable!["text"] : null;

    private static byte[]? BytesOf(JsonNode record, string member) =>
        (string?)(WholeText(record[$"{member}_readable"]) ?? record[$"{member}_decoded"]?["json"] ?? record[member]) is { } text
            ? Encoding.UTF8.GetBytes(text)
        : (string?)record[$"{member}_base64"] is { } base64 ? Convert.FromBase64String(base64)
        : null;
}
