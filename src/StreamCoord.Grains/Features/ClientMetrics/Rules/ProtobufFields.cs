using Google.Protobuf;

namespace StreamCoord.Grains.ClientMetrics;

/// <summary>
/// Reads and writes single fields of Protobuf messages. Parsing a client's payload into objects could take a hundred times its size, and
/// most of it is only passed on. Pure.
/// </summary>
internal static class ProtobufFields
{
    /// <summary>Returns each value of a field that holds messages or strings.</summary>
    /// <exception cref="InvalidProtocolBufferException">The message is malformed.</exception>
    public static IEnumerable<ByteString> Values(this ByteString message, int field) =>
        Read(message, WireFormat.MakeTag(field, WireFormat.WireType.LengthDelimited), input => input.ReadBytes());

    /// <summary>Returns the last value of a string field; empty if it is not set.</summary>
    public static string Text(this ByteString message, int field) => message.Values(field).LastOrDefault()?.ToStringUtf8() ?? "";

    /// <summary>Returns each value of a double field.</summary>
    public static IEnumerable<double> Doubles(this ByteString message, int field) =>
        Read(message, WireFormat.MakeTag(field, WireFormat.WireType.Fixed64), input => input.ReadDouble());

    /// <summary>Returns each value of an sfixed64 field.</summary>
    public static IEnumerable<long> Longs(this ByteString message, int field) =>
        Read(message, WireFormat.MakeTag(field, WireFormat.WireType.Fixed64), input => input.ReadSFixed64());

    /// <summary>Returns each value of an int64 field.</summary>
    public static IEnumerable<long> Varints(this ByteString message, int field) =>
        Read(message, WireFormat.MakeTag(field, WireFormat.WireType.Varint), input => input.ReadInt64());

    /// <summary>Builds a message whose fields are messages or strings.</summary>
    public static ByteString Message(params IEnumerable<(int Field, ByteString Value)> fields)
    {
        const int BufferBytes = 256;
        using var bytes = new MemoryStream();
        using var output = new CodedOutputStream(bytes, BufferBytes, leaveOpen: true);
        foreach ((int field, ByteString value) in fields)
        {
            output.WriteTag(field, WireFormat.WireType.LengthDelimited);
            output.WriteBytes(value);
        }
        output.Flush();
        return UnsafeByteOperations.UnsafeWrap(bytes.ToArray());
    }

    private static IEnumerable<T> Read<T>(ByteString message, uint wanted, Func<CodedInputStream, T> read)
    {
        using CodedInputStream input = message.CreateCodedInput();
        for (uint tag = input.ReadTag(); tag != 0; tag = input.ReadTag())
        {
            if (tag == wanted)
            {
                yield return read(input);
            }
            else
            {
                input.SkipLastField();
            }
        }
    }
}
