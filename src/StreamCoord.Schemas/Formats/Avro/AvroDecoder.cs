using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;

namespace StreamCoord.Schemas.Formats.Avro;

/// <summary>Converts one value from Avro's binary encoding to JSON.</summary>
internal ref struct AvroDecoder
{
    private const int MiB = 1024 * 1024;

    private readonly Utf8JsonWriter _json;
    private readonly JsonStyle _style;
    private readonly int _depthMax;
    private readonly long _outputEnd;
    private AvroInput _input;

    public AvroDecoder(ReadOnlySpan<byte> payload, Utf8JsonWriter json, int depthMax, JsonStyle style)
    {
        _style = style;
        _input = new AvroInput(payload);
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
            CopyBytes(root, _input.SizeBytes);
            return;
        }

        CopyValue(root, 1);
        _input.RequireEnd();
    }

    /// <summary>Converts the value at the start of the payload, and returns its size.</summary>
    public int DecodeFirst(AvroType type)
    {
        CopyValue(type, 1);
        return _input.SizeBytes - _input.Rest.Length;
    }

    private void CopyValue(AvroType type, int depth)
    {
        AvroLimits.CheckDepth(depth, _depthMax);
        if (_json.BytesCommitted + _json.BytesPending > _outputEnd)
        {
            throw new SchemaException($"The Avro value of {_input.SizeBytes} bytes is too large as JSON. Read it as binary.");
        }

        switch (type.Kind)
        {
            case AvroKind.Null:
                _json.WriteNullValue();
                break;
            case AvroKind.Boolean:
                _json.WriteBooleanValue(_input.ReadBoolean(type));
                break;
            case AvroKind.Int:
                ScalarOf(type).Write(_json, _input.ReadInt(type));
                break;
            case AvroKind.Long:
                ScalarOf(type).Write(_json, _input.ReadLong());
                break;
            case AvroKind.Float or AvroKind.Double:
                CopyReal(type.Kind == AvroKind.Float);
                break;
            case AvroKind.Bytes:
                CopyBytes(type, _input.ReadLong());
                break;
            case AvroKind.Fixed:
                CopyBytes(type, type.Size);
                break;
            case AvroKind.String:
                _json.WriteStringValue(_input.ReadString());
                break;
            case AvroKind.Enum:
                _json.WriteStringValue(type.Symbols[_input.ReadIndex(type.Symbols.Length, type)]);
                break;
            case AvroKind.Union:
                CopyBranch(type, type.Children[_input.ReadIndex(type.Children.Length, type)], depth);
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
        new AvroDecoder(_input.Rest, json, _depthMax, _style).CopyValue(branch, 1);
        json.Flush();
        return union.Union.Choose(JsonElement.Parse(text.WrittenSpan)).Branch != branch;
    }

    private readonly AvroScalar ScalarOf(AvroType type) => _style == JsonStyle.Standard ? AvroScalar.Plain : type.Scalar;

    private void CopyBlocks(AvroType type, int depth)
    {
        while (_input.ReadBlockCount(type) is > 0 and var count)
        {
            for (int left = count; left > 0; left--)
            {
                if (type.Kind == AvroKind.Map)
                {
                    _json.WritePropertyName(_input.ReadString());
                }

                CopyValue(type.Children[0], depth + 1);
            }
        }
    }

    private void CopyReal(bool isSingle)
    {
        double value = isSingle ? _input.ReadFloat() : _input.ReadDouble();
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
            _json.WriteStringValue(Encoding.Latin1.GetString(_input.Take(length)));
        }
        else
        {
            type.Scalar.Write(_json, _input.Take(length));
        }
    }
}
