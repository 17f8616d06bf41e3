using System.Buffers.Binary;
using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Unicode;
using StreamCoord.Schemas.Formats.Json;
using StreamCoord.Tables.Columns;

namespace StreamCoord.Tables.Rows;

/// <summary>Prints rows for people. Long values are shortened. Single use.</summary>
internal sealed class RowPrinter(RowBuffer rows)
{
    private const int LengthMax = 300;

    private static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    // For each leaf, its next entry and value.
    private readonly Dictionary<Leaf, (int Entry, int Value)> _next = rows.Leaves.ToDictionary(leaf => leaf, _ => (0, 0));

    /// <summary>Whether bytes are UTF-8 without control characters other than white space. A number in binary has some.</summary>
    public static bool IsText(ReadOnlySpan<byte> bytes) =>
        Utf8.IsValid(bytes) && !bytes.ContainsAnyInRange((byte)0, (byte)'\b') && !bytes.ContainsAnyInRange((byte)0x0E, (byte)0x1F);

    /// <summary>Returns a value that is not null in full.</summary>
    public static JsonNode ValueOf(Leaf leaf, int value) =>
        (leaf.Column.Kind, leaf.Numbers[value]) switch
        {
            (ColumnKind.Boolean, var bits) => bits != 0,
            (ColumnKind.Float, var bits) when (float)BitConverter.Int64BitsToDouble(bits) is var real && float.IsFinite(real) => real,
            (ColumnKind.Float or ColumnKind.Double, var bits) when BitConverter.Int64BitsToDouble(bits) is var real => double.IsFinite(real)
                ? real
                : real.ToString(CultureInfo.InvariantCulture),
            (ColumnKind.Decimal, _) => DecimalText(BinaryPrimitives.ReadInt128BigEndian(leaf.BytesOf(value)), leaf.Column.Type.Scale),
            (ColumnKind.Binary, _) when !IsText(leaf.BytesOf(value)) => $"0x{Convert.ToHexStringLower(leaf.BytesOf(value))}",
            (ColumnKind.String or ColumnKind.Binary, _) => Encoding.UTF8.GetString(leaf.BytesOf(value)),
            (ColumnKind.Date, var days) => TimeText(days, TimeSpan.TicksPerDay, "yyyy-MM-dd"),
            (ColumnKind.Time, var micros) => TimeText(micros, TimeSpan.TicksPerMicrosecond, "HH:mm:ss.FFFFFF"),
            (ColumnKind.Timestamp or ColumnKind.TimestampTz, var micros) => TimeText(
                micros,
                TimeSpan.TicksPerMicrosecond,
                "yyyy-MM-dd HH:mm:ss.FFFFFF"
            ),
            (_, var integer) => integer,
        };

    public static string DecimalText(BigInteger unscaled, int scale) =>
        new ExactNumber(unscaled.Sign, BigInteger.Abs(unscaled).ToString(CultureInfo.InvariantCulture), -(long)scale).ToString();

    /// <summary>Returns the top-level columns of the next row.</summary>
    public string?[] Next() =>
        [
            .. rows[0]
                .Children.Select(Read)
                .Select(cell =>
                    cell is null ? null : JsonText.Shorten(cell is JsonValue ? cell.ToString() : cell.ToJsonString(Readable), LengthMax)
                ),
        ];

    private static JsonNode TimeText(long value, long unitTicks, string format) =>
        Math.BigMul(value, unitTicks) + DateTime.UnixEpoch.Ticks is var ticks && ticks >= 0 && ticks <= DateTime.MaxValue.Ticks
            ? new DateTime((long)ticks, DateTimeKind.Utc).ToString(format, CultureInfo.InvariantCulture)
            : value;

    private JsonNode? Read(ColumnWriter column)
    {
        Leaf first = column.Leaves[0];
        (int entry, int value) = _next[first];
        bool isNull = first.Definitions[entry] < column.Definition;
        bool hasItems = column.Column.Kind is ColumnKind.List or ColumnKind.Map;
        if (isNull || (hasItems && first.Definitions[entry] == column.Definition))
        {
            Array.ForEach(column.Leaves, leaf => _next[leaf] = (_next[leaf].Entry + 1, _next[leaf].Value));
            return isNull ? null : new JsonArray();
        }
        if (column.Column.Type.IsNested)
        {
            return hasItems ? ReadItems(column, first) : ReadFields(column);
        }
        _next[first] = (entry + 1, value + 1);
        return ValueOf(first, value);
    }

    private JsonObject ReadFields(ColumnWriter column) =>
        new(column.Children.Select(child => KeyValuePair.Create(child.Column.Name, Read(child))));

    private JsonArray ReadItems(ColumnWriter column, Leaf first)
    {
        JsonArray items = [];
        do
        {
            JsonNode? item = column.Children is [var element] ? Read(element) : ReadFields(column);
            if (items.Count < LengthMax / 2)
            {
                items.Add(item);
            }
        } while (_next[first].Entry < first.Repetitions.Length && first.Repetitions[_next[first].Entry] > column.Repetition);
        return items;
    }
}
