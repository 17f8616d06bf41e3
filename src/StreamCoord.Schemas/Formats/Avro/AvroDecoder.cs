using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;

namespace StreamCoord.Schemas.Formats.Avro;

/// <summary>Converts one value from Avro's binary encoding to JSON.</summary>
internal ref struct AvroDecoder
{
    private const int MiB = 1024 * 1024;

    private readonly Utf8JsonWriter _json;
    private readonly JsonStyle _style;
    private readonly int _depthMax;
    private readonly int _length;
    private readonly long _outputEnd;
    private ReadOnlySpan<byte> _rest;

    public AvroDecoder(ReadOnlySpan<byte> payload, Utf8JsonWriter json, int depthMax, JsonStyle style)
    {
        _style = style;
        _rest = payload;
        _length = payload.Length;
        _json = json;
        _depthMax = depthMax;

        // Nulls and records take no input, but every value adds output. This limit therefore also bounds the time.
        _outputEnd = json.BytesCommitted + json.BytesPending + Math.Min(64 * MiB, MiB + (256L * payload.Length));
    }

    public void Decode(AvroType root)
    {
        if (root.Kind == AvroKind.Bytes)
        {
            // Confluent's serializers write top-level bytes without a length.
            CopyBytes(root, _length);
            return;
        }

        CopyValue(root, 1);
        if (!_rest.IsEmpty)
        {
            throw Fail($"{_rest.Length} bytes follow the value");
        }
    }

    private void CopyValue(AvroType type, int depth)
    {
        AvroLimits.CheckDepth(depth, _depthMax);
        if (_json.BytesCommitted + _json.BytesPending > _outputEnd)
        {
            throw new SchemaException($"The Avro value of {_length} bytes is too large as JSON. Read it as binary.");
        }

        switch (type.Kind)
        {
            case AvroKind.Null:
                _json.WriteNullValue();
                break;
            case AvroKind.Boolean:
                _json.WriteBooleanValue(InRange(Take(1)[0], 0, 1, type) == 1);
                break;
            case AvroKind.Int:
                ScalarOf(type).Write(_json, InRange(ReadLong(), int.MinValue, int.MaxValue, type));
                break;
            case AvroKind.Long:
                ScalarOf(type).Write(_json, ReadLong());
                break;
            case AvroKind.Float or AvroKind.Double:
                CopyReal(type.Kind == AvroKind.Float);
                break;
            case AvroKind.Bytes:
                CopyBytes(type, ReadLong());
                break;
            case AvroKind.Fixed:
                CopyBytes(type, type.Size);
                break;
            case AvroKind.String:
                _json.WriteStringValue(ReadString());
                break;
            case AvroKind.Enum:
                _json.WriteStringValue(type.Symbols[InRange(ReadLong(), 0, type.Symbols.Length - 1, type)]);
                break;
            case AvroKind.Union:
                CopyBranch(type, type.Children[InRange(ReadLong(), 0, type.Children.Length - 1, type)], depth);
                break;
            case AvroKind.Array:
                _json.WriteStartArray();
                CopyBlocks(type, depth);
                _json.WriteEndArray();
                break;
            case AvroKind.Map:
                _json.WriteStartObject();
                CopyBlocks(type, depth);
                _json.WriteEndObject();
                break;
            default:
                CopyRecord(type, depth);
                break;
        }
    }

    private void CopyRecord(AvroType type, int depth)
    {
        _json.WriteStartObject();
        foreach (AvroField field in type.Fields)
        {
            _json.WritePropertyName(field.Name);
            CopyValue(field.Type, depth + 1);
        }

        _json.WriteEndObject();
    }

    private void CopyBranch(AvroType union, AvroType branch, int depth)
    {
        if (branch.Kind == AvroKind.Null)
        {
            _json.WriteNullValue();
            return;
        }

        if (
            _style == JsonStyle.Searched
            || (_style == JsonStyle.Readable && !(union.Union.NeedsName(branch) ?? IsAmbiguous(union, branch)))
        )
        {
            CopyValue(branch, depth + 1);
            return;
        }

        _json.WriteStartObject();
        _json.WritePropertyName(branch.Name);
        CopyValue(branch, depth + 1);
        _json.WriteEndObject();
    }

    // Whether the next value, a scalar, would be taken for another branch.
    private readonly bool IsAmbiguous(AvroType union, AvroType branch)
    {
        var text = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(text);
        new AvroDecoder(_rest, json, _depthMax, _style).CopyValue(branch, 1);
        json.Flush();
        return union.Union.Choose(JsonElement.Parse(text.WrittenSpan)).Branch != branch;
    }

    private readonly AvroScalar ScalarOf(AvroType type) => _style == JsonStyle.Standard ? AvroScalar.Plain : type.Scalar;

    private void CopyBlocks(AvroType type, int depth)
    {
        int count;
        while ((count = InRange(ReadLong(), -int.MaxValue, int.MaxValue, type)) != 0)
        {
            if (count < 0)
            {
                // A negative count is followed by the block's size in bytes.
                _ = ReadLong();
            }

            for (int left = Math.Abs(count); left > 0; left--)
            {
                if (type.Kind == AvroKind.Map)
                {
                    _json.WritePropertyName(ReadString());
                }

                CopyValue(type.Children[0], depth + 1);
            }
        }
    }

    private void CopyReal(bool isSingle)
    {
        double value = isSingle ? BinaryPrimitives.ReadSingleLittleEndian(Take(4)) : BinaryPrimitives.ReadDoubleLittleEndian(Take(8));
        if (!double.IsFinite(value))
        {
            _json.WriteStringValue(value.ToString(CultureInfo.InvariantCulture));
        }
        else if (isSingle)
        {
            _json.WriteNumberValue((float)value);
        }
        else
        {
            _json.WriteNumberValue(value);
        }
    }

    private void CopyBytes(AvroType type, long length)
    {
        if (_style == JsonStyle.Standard)
        {
            _json.WriteStringValue(Encoding.Latin1.GetString(Take(length)));
        }
        else
        {
            type.Scalar.Write(_json, Take(length));
        }
    }

    private ReadOnlySpan<byte> ReadString()
    {
        ReadOnlySpan<byte> text = Take(ReadLong());
        return Utf8.IsValid(text) ? text : throw Fail("a string is not valid UTF-8");
    }

    private long ReadLong()
    {
        ulong zigzag = 0;
        for (int shift = 0; ; shift += 7)
        {
            ulong next = Take(1)[0];
            if (shift == 63 && next > 1)
            {
                throw Fail("a number has more than 64 bits");
            }

            zigzag |= (next & 0x7F) << shift;
            if (next < 0x80)
            {
                return (long)(zigzag >> 1) ^ -(long)(zigzag & 1);
            }
        }
    }

    private ReadOnlySpan<byte> Take(long length)
    {
        if (length < 0 || length > _rest.Length)
        {
            throw Fail("a length is negative or the data ends early");
        }

        ReadOnlySpan<byte> taken = _rest[..(int)length];
        _rest = _rest[(int)length..];
        return taken;
    }

    private readonly int InRange(long value, int min, int max, AvroType type) =>
        value >= min && value <= max ? (int)value : throw Fail($"{value} is out of range for {type.Name}");

    private readonly SchemaException Fail(string reason) =>
        new($"The data does not match the Avro schema at byte {_length - _rest.Length}: {reason}.");
}
