using System.Buffers.Binary;
using static Google.Protobuf.WireFormat;

namespace StreamCoord.Schemas.Formats.Protobuf;

/// <summary>Writes the wire format without knowing the sizes of messages in advance.</summary>
internal sealed class WireWriter
{
    private byte[] _buffer = new byte[128];

    /// <summary>The bytes written. Set an earlier value to discard what followed it.</summary>
    public int Length { get; set; }
    public ReadOnlySpan<byte> Written => _buffer.AsSpan(0, Length);

    public void Tag(int number, WireType wire) => Varint(MakeTag(number, wire));

    public void Raw(ReadOnlySpan<byte> bytes) => bytes.CopyTo(Append(bytes.Length));

    public void Varint(ulong value)
    {
        for (; value >= 0x80; value >>= 7)
        {
            Append(1)[0] = (byte)(value | 0x80);
        }

        Append(1)[0] = (byte)value;
    }

    public void Number(WireType wire, ulong bits)
    {
        switch (wire)
        {
            case WireType.Fixed32:
                BinaryPrimitives.WriteUInt32LittleEndian(Append(4), (uint)bits);
                break;
            case WireType.Fixed64:
                BinaryPrimitives.WriteUInt64LittleEndian(Append(8), bits);
                break;
            default:
                Varint(bits);
                break;
        }
    }

    public void Field(ProtoField field, ulong bits)
    {
        Tag(field.Number, field.Wire);
        Number(field.Wire, bits);
    }

    public void Field(ProtoField field, byte[] bytes)
    {
        Tag(field.Number, WireType.LengthDelimited);
        Varint((ulong)bytes.Length);
        Raw(bytes);
    }

    /// <summary>Starts a message, group or packed list. Pass the result to <see cref="End"/>.</summary>
    public int Begin(ProtoField field)
    {
        Tag(field.Number, field.IsDelimited ? WireType.StartGroup : WireType.LengthDelimited);
        return Length;
    }

    public void End(ProtoField field, int start)
    {
        if (field.IsDelimited)
        {
            Tag(field.Number, WireType.EndGroup);
            return;
        }

        int size = Length - start;
        int prefix = Append(Google.Protobuf.CodedOutputStream.ComputeLengthSize(size)).Length;
        _buffer.AsSpan(start, size).CopyTo(_buffer.AsSpan(start + prefix));
        Length = start;
        Varint((ulong)size);
        Length += size;
    }

    private Span<byte> Append(int size)
    {
        if (_buffer.Length - Length < size)
        {
            Array.Resize(ref _buffer, Math.Max(Length + size, _buffer.Length * 2));
        }

        Length += size;
        return _buffer.AsSpan(Length - size, size);
    }
}
