using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;

namespace StreamCoord.Schemas.Formats.Avro;

/// <summary>Converts one value from JSON to Avro's binary encoding. Missing fields take their defaults.</summary>
internal sealed class AvroEncoder(IBufferWriter<byte> output, AvroLimits limits, bool isReadable)
{
    private readonly List<(string? Key, int Index)> _path = [];

    public void Encode(AvroType root, JsonElement value)
    {
        if (root.Kind == AvroKind.Bytes)
        {
            // Confluent's serializers write top-level bytes without a length.
            output.Write<byte>(ToBytes(Require(root, value, isDefault: false)));
            return;
        }

        WriteValue(root, value, isDefault: false, "$");
    }

    private void WriteValue(AvroType type, JsonElement value, bool isDefault, string? key, int index = 0)
    {
        _path.Add((key, index));
        limits.Enter(_path.Count);
        value = type.Kind == AvroKind.Union ? value : Require(type, value, isDefault);
        switch (type.Kind)
        {
            case AvroKind.Boolean:
                output.GetSpan(1)[0] = (byte)(value.GetBoolean() ? 1 : 0);
                output.Advance(1);
                break;
            case AvroKind.Int or AvroKind.Long:
                WriteLong(value.GetInt64());
                break;
            case AvroKind.Float:
                BinaryPrimitives.WriteSingleLittleEndian(output.GetSpan(4), float.Parse(value.ToString(), CultureInfo.InvariantCulture));
                output.Advance(4);
                break;
            case AvroKind.Double:
                BinaryPrimitives.WriteDoubleLittleEndian(output.GetSpan(8), double.Parse(value.ToString(), CultureInfo.InvariantCulture));
                output.Advance(8);
                break;
            case AvroKind.String:
                WriteBytes(Encoding.UTF8.GetBytes(value.GetString()!));
                break;
            case AvroKind.Bytes:
                WriteBytes(ToBytes(value));
                break;
            case AvroKind.Fixed:
                byte[] bytes = ToBytes(value);
                output.Write<byte>(bytes.Length == type.Size ? bytes : throw Fail($"expected {type.Size} bytes, not {bytes.Length}"));
                break;
            case AvroKind.Enum:
                int symbol = type.IndexOf(value.GetString()!);
                WriteLong(symbol >= 0 ? symbol : throw Fail($"expected one of {Describe(type)}"));
                break;
            case AvroKind.Array or AvroKind.Map:
                WriteCollection(type, value, isDefault);
                break;
            case AvroKind.Union:
                WriteUnion(type, value, isDefault);
                break;
            case AvroKind.Record:
                WriteRecord(type, value, isDefault);
                break;
        }

        _path.RemoveAt(_path.Count - 1);
    }

    // Returns the value in Avro's JSON encoding, which defaults always use.
    private JsonElement Require(AvroType type, JsonElement value, bool isDefault)
    {
        JsonElement? standard = isReadable && !isDefault ? AvroScalar.ToStandard(type, value) : value;
        if (type.Kind is AvroKind.Int or AvroKind.Long && value.ValueKind == JsonValueKind.Number && !value.TryGetInt64(out _))
        {
            bool isWhole = long.TryParse(value.GetRawText(), NumberStyles.Float, CultureInfo.InvariantCulture, out long whole);
            standard = isWhole ? AvroScalar.ToJson(whole) : null;
        }

        if (standard is { } found && AvroDefaults.HasJsonType(type.Kind, found))
        {
            return found;
        }

        string? example = type.Scalar.Example ?? (type.Kind is AvroKind.Bytes or AvroKind.Fixed ? "\"0x01ff\"" : null);
        throw Fail(
            isReadable && example is not null
                ? $"expected a value like {example} that fits the type"
                : $"expected a value of type {type.Name}"
        );
    }

    private void WriteCollection(AvroType type, JsonElement value, bool isDefault)
    {
        int count = type.Kind == AvroKind.Array ? value.GetArrayLength() : value.GetPropertyCount();
        if (count > 0)
        {
            WriteLong(count);
        }

        if (type.Kind == AvroKind.Array)
        {
            foreach (var (index, item) in value.EnumerateArray().Index())
            {
                WriteValue(type.Children[0], item, isDefault, null, index);
            }
        }
        else
        {
            foreach (JsonProperty entry in value.EnumerateObject())
            {
                WriteBytes(Encoding.UTF8.GetBytes(entry.Name));
                WriteValue(type.Children[0], entry.Value, isDefault, entry.Name);
            }
        }

        WriteLong(0);
    }

    private void WriteUnion(AvroType type, JsonElement value, bool isDefault)
    {
        int index = -1;
        if (value.ValueKind == JsonValueKind.Null)
        {
            index = type.IndexOf("null");
        }
        else if (isDefault)
        {
            index = Array.FindIndex(type.Children, branch => AvroDefaults.Fits(branch, value, limits, _path.Count));
        }
        else if (isReadable)
        {
            (AvroType? branch, value) = type.Union.Choose(value);
            index = branch is null ? throw Fail($"expected one of the types {Describe(type)}") : type.IndexOf(branch.Name);
        }
        else if (value.ValueKind == JsonValueKind.Object && value.GetPropertyCount() == 1)
        {
            JsonProperty wrapper = value.EnumerateObject().First();
            (index, value) = (type.IndexOf(wrapper.Name), wrapper.Value);
        }

        WriteLong(index >= 0 ? index : throw Fail($"write a union as {{\"type\": value}}, where type is one of {Describe(type)}"));
        WriteValue(type.Children[index], value, isDefault, isReadable ? "" : type.Children[index].Name);
    }

    private void WriteRecord(AvroType type, JsonElement value, bool isDefault)
    {
        limits.Spend(type.Fields.Length);
        var given = new JsonElement?[type.Fields.Length];
        foreach (JsonProperty property in value.EnumerateObject())
        {
            int index = FindField(type, property.Name);
            if (index >= 0)
            {
                given[index] = property.Value;
            }
            else if (!isDefault && (isReadable || Array.Exists(given, item => item is null)))
            {
                // Avro's own decoder ignores only what follows the last field.
                throw Fail($"{type.Name} has no field '{property.Name}'");
            }
        }

        for (int i = 0; i < given.Length; i++)
        {
            AvroField field = type.Fields[i];
            JsonElement item = given[i] ?? field.Default ?? throw Fail($"the field '{field.Name}' is missing and has no default");
            if (given[i] is null)
            {
                limits.Spend(JsonMarshal.GetRawUtf8Value(item).Length);
            }

            WriteValue(field.Type, item, isDefault || given[i] is null, field.Name);
        }
    }

    private int FindField(AvroType type, string name)
    {
        if (type.IndexOf(name) is >= 0 and var index)
        {
            return index;
        }

        limits.Spend(type.Fields.Sum(field => 1 + field.Aliases.Length));
        return Array.FindIndex(type.Fields, field => field.Aliases.Contains(name));
    }

    private void WriteBytes(ReadOnlySpan<byte> bytes)
    {
        WriteLong(bytes.Length);
        output.Write(bytes);
    }

    private void WriteLong(long value)
    {
        Span<byte> target = output.GetSpan(10);
        int length = 0;
        ulong zigzag = (ulong)((value << 1) ^ (value >> 63));
        for (; zigzag >= 0x80; zigzag >>= 7)
        {
            target[length++] = (byte)(zigzag | 0x80);
        }

        target[length] = (byte)zigzag;
        output.Advance(length + 1);
    }

    private byte[] ToBytes(JsonElement value)
    {
        string text = value.GetString()!;
        return text.AsSpan().ContainsAnyExceptInRange('\0', '\u00FF')
            ? throw Fail("write each byte as one character from U+0000 to U+00FF")
            : Encoding.Latin1.GetBytes(text);
    }

    private static string Describe(AvroType type) => string.Join(", ", type.Members.Take(21).Select((name, i) => i < 20 ? name : "..."));

    private SchemaException Fail(string reason)
    {
        string path = string.Concat(
            _path.Skip(1).Where(step => step.Key != "").Select(step => step.Key is null ? $"[{step.Index}]" : $".{step.Key}")
        );
        return new SchemaException($"The value does not match the Avro schema at ${path}: {reason}.");
    }
}
