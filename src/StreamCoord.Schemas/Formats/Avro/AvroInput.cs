using System.Buffers.Binary;
using System.Text.Unicode;

namespace StreamCoord.Schemas.Formats.Avro;

/// <summary>Reads the primitives of Avro's binary encoding. Every method throws <see cref="SchemaException"/> for invalid bytes.</summary>
internal ref struct AvroInput(ReadOnlySpan<byte> payload)
{
    public int SizeBytes { get; } = payload.Length;

    public ReadOnlySpan<byte> Rest { get; private set; } = payload;

    public bool ReadBoolean(AvroType type) => InRange(Take(1)[0], 0, 1, type) == 1;

    public int ReadInt(AvroType type) => InRange(ReadLong(), int.MinValue, int.MaxValue, type);

    /// <summary>Reads the position of an enum's symbol or a union's branch.</summary>
    public int ReadIndex(int count, AvroType type) => InRange(ReadLong(), 0, count - 1, type);

    public float ReadFloat() => BinaryPrimitives.ReadSingleLittleEndian(Take(4));

    public double ReadDouble() => BinaryPrimitives.ReadDoubleLittleEndian(Take(8));

    /// <summary>Returns the number of items in the next block of an array or map; 0 after the last.</summary>
    public int ReadBlockCount(AvroType type)
    {
        int count = InRange(ReadLong(), -int.MaxValue, int.MaxValue, type);
        if (count < 0)
        {
            // A negative count is followed by the block's size in bytes.
            _ = ReadLong();
        }

        return Math.Abs(count);
    }

    public ReadOnlySpan<byte> ReadString()
    {
        ReadOnlySpan<byte> text = Take(ReadLong());
        return Utf8.IsValid(text) ? text : throw Fail("a string is not valid UTF-8");
    }

    public long ReadLong()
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

    public ReadOnlySpan<byte> Take(long length)
    {
        if (length < 0 || length > Rest.Length)
        {
            throw Fail("a length is negative or the data ends early");
        }

        ReadOnlySpan<byte> taken = Rest[..(int)length];
        Rest = Rest[(int)length..];
        return taken;
    }

    public readonly void RequireEnd()
    {
        if (!Rest.IsEmpty)
        {
            throw Fail($"{Rest.Length} bytes follow the value");
        }
    }

    private readonly int InRange(long value, int min, int max, AvroType type) =>
        value >= min && value <= max ? (int)value : throw Fail($"{value} is out of range for {type.Name}");

    private readonly SchemaException Fail(string reason) =>
        new($"The data does not match the Avro schema at byte {SizeBytes - Rest.Length}: {reason}.");
}
