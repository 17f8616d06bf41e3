using System.Globalization;
using System.Text;
using StreamCoord.Api.Models;
using StreamCoord.Records;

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

    private const int NumberBytesMax = 20;

    private readonly Action<PrintedRecord, PooledBuffer>[] _parts;

    private RecordFormat(Action<PrintedRecord, PooledBuffer>[] parts) => _parts = parts;

    /// <summary>Parses a format string.</summary>
    /// <exception cref="CliException">The format contains an unknown placeholder.</exception>
    public static RecordFormat Parse(string text)
    {
        var parts = new List<Action<PrintedRecord, PooledBuffer>>();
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
        return new RecordFormat([.. parts]);
    }

    public void Write(PrintedRecord record, PooledBuffer output)
    {
        foreach (Action<PrintedRecord, PooledBuffer> part in _parts)
        {
            part(record, output);
        }
    }

    private static Action<PrintedRecord, PooledBuffer> Literal(string text)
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

    private static Action<PrintedRecord, PooledBuffer> Place(char letter) =>
        letter switch
        {
            's' or 'v' => (record, output) => output.Write(record.Value.Bytes),
            'S' or 'V' => (record, output) => Write(output, record.Value.IsNull ? -1 : record.Value.Bytes.Length),
            'k' => (record, output) => output.Write(record.Key.Bytes),
            'K' => (record, output) => Write(output, record.Key.IsNull ? -1 : record.Key.Bytes.Length),
            't' => (record, output) => Encoding.UTF8.GetBytes(record.Topic, output),
            'p' => (record, output) => Write(output, record.Partition),
            'o' => (record, output) => Write(output, record.Offset),
            'T' => (record, output) => Write(output, record.TimestampMs),
            'h' => WriteHeaders,
            '%' => Literal("%"),
            _ => throw CliException.Usage($"--format does not support '%{letter}'. Use: {Places}."),
        };

    private static void WriteHeaders(PrintedRecord record, PooledBuffer output)
    {
        string separator = "";
        foreach (HeaderData header in record.Headers)
        {
            Encoding.UTF8.GetBytes($"{separator}{header.Name}=", output);
            output.Write(header.ValueBase64 is { } value ? value.Span : "null"u8);
            separator = ",";
        }
    }

    private static void Write(PooledBuffer output, long number)
    {
        number.TryFormat(output.GetSpan(NumberBytesMax), out int length, default, CultureInfo.InvariantCulture);
        output.Advance(length);
    }
}
