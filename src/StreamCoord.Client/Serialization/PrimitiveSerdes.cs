using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace StreamCoord.Processing.Serialization;

/// <summary>Raw bytes. Stateless.</summary>
internal sealed class BytesSerde : ISerde<byte[]>
{
    public void Write(byte[] value, IBufferWriter<byte> target) => target.Write(value);

    public byte[] Read(ReadOnlySpan<byte> bytes) => bytes.ToArray();
}

/// <summary>Text in UTF-8. Stateless.</summary>
internal sealed class TextSerde : ISerde<string>
{
    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    public void Write(string value, IBufferWriter<byte> target) => Strict.GetBytes(value, target);

    public string Read(ReadOnlySpan<byte> bytes) => Strict.GetString(bytes);
}

/// <summary>A UUID as text. Stateless.</summary>
internal sealed class UuidSerde : ISerde<Guid>
{
    private const int SizeBytes = 36;

    public void Write(Guid value, IBufferWriter<byte> target)
    {
        value.TryFormat(target.GetSpan(SizeBytes), out int written);
        target.Advance(written);
    }

    public Guid Read(ReadOnlySpan<byte> bytes) => Guid.Parse(bytes);
}

/// <summary>Four bytes, big endian. Stateless.</summary>
internal sealed class Int32Serde : ISerde<int>
{
    public void Write(int value, IBufferWriter<byte> target)
    {
        BinaryPrimitives.WriteInt32BigEndian(target.GetSpan(sizeof(int)), value);
        target.Advance(sizeof(int));
    }

    public int Read(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadInt32BigEndian(FixedSize.Require(bytes, sizeof(int)));
}

/// <summary>Eight bytes, big endian. Stateless.</summary>
internal sealed class Int64Serde : ISerde<long>
{
    public void Write(long value, IBufferWriter<byte> target)
    {
        BinaryPrimitives.WriteInt64BigEndian(target.GetSpan(sizeof(long)), value);
        target.Advance(sizeof(long));
    }

    public long Read(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadInt64BigEndian(FixedSize.Require(bytes, sizeof(long)));
}

/// <summary>Eight bytes, big endian. Stateless.</summary>
internal sealed class DoubleSerde : ISerde<double>
{
    public void Write(double value, IBufferWriter<byte> target)
    {
        BinaryPrimitives.WriteDoubleBigEndian(target.GetSpan(sizeof(double)), value);
        target.Advance(sizeof(double));
    }

    public double Read(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadDoubleBigEndian(FixedSize.Require(bytes, sizeof(double)));
}

/// <summary>Validates the length of fixed-size values. Stateless.</summary>
internal static class FixedSize
{
    /// <summary>Returns the bytes if they have the expected length.</summary>
    /// <exception cref="FormatException">The length differs.</exception>
    public static ReadOnlySpan<byte> Require(ReadOnlySpan<byte> bytes, int sizeBytes) =>
        bytes.Length == sizeBytes ? bytes : throw new FormatException($"Expected {sizeBytes} bytes, but got {bytes.Length}.");
}
