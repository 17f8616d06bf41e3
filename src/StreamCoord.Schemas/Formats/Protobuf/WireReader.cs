using System.Buffers.Binary;
using static Google.Protobuf.WireFormat;

namespace StreamCoord.Schemas.Formats.Protobuf;

/// <summary>Reads the wire format from a position to the end of a span, without allocating.</summary>
internal ref struct WireReader(ReadOnlySpan<byte> data, int start)
{
    private readonly ReadOnlySpan<byte> _data = data;

    public int Position { get; private set; } = start;
    public readonly bool HasMore => Position < _data.Length;

    public ulong Varint()
    {
        ulong value = 0;
        for (int shift = 0; shift < 64 && HasMore; shift += 7)
        {
            byte next = _data[Position++];
            value |= (next & 0x7FUL) << shift;
            if (next < 0x80)
            {
                return value;
            }
        }

        throw Invalid("a number is truncated or too long");
    }

    public (int Number, WireType Wire) Tag()
    {
        ulong tag = Varint();
        return tag is >= 8 and <= uint.MaxValue ? ((int)(tag >> 3), (WireType)(tag & 7)) : throw Invalid("a field number is out of range");
    }

    /// <summary>Returns the position and bits of a number, or the position and length of any other content.</summary>
    public (int Start, ulong Bits) Value(int number, WireType wire, int depth, int depthMax)
    {
        int first = Position;
        switch (wire)
        {
            case WireType.Varint:
                return (first, Varint());
            case WireType.Fixed32:
                return (first, BinaryPrimitives.ReadUInt32LittleEndian(_data[Skip(4)..]));
            case WireType.Fixed64:
                return (first, BinaryPrimitives.ReadUInt64LittleEndian(_data[Skip(8)..]));
            case WireType.LengthDelimited:
                ulong length = Varint();
                return (Skip(length), length);
            case WireType.StartGroup:
                Limits.CheckDepth(depth + 1, depthMax);
                int end = Position;
                for (var tag = Tag(); tag != (number, WireType.EndGroup); tag = Tag())
                {
                    Value(tag.Number, tag.Wire, depth + 1, depthMax);
                    end = Position;
                }

                return (first, (ulong)(end - first));
            default:
                throw Invalid("a wire type is unexpected");
        }
    }

    private int Skip(ulong size)
    {
        int first = Position;
        Position += size <= (ulong)(_data.Length - first) ? (int)size : throw Invalid("a value is truncated");
        return first;
    }

    private readonly SchemaException Invalid(string reason) => new($"The Protobuf data is invalid at byte {Position}: {reason}.");
}
