using System.Buffers;
using System.Buffers.Binary;
using Orleans.Serialization;

namespace StreamCoord.Client.Calls;

/// <summary>The first message in each direction of an Orleans connection. Has the field ids of Orleans' internal type.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.Preamble")]
internal sealed class Preamble
{
    private const int BytesMax = 1_024;

    [Id(1)]
    public GrainId Sender { get; init; }

    [Id(2)]
    public SiloAddress? Silo { get; init; }

    [Id(3)]
    public string? ClusterId { get; init; }

    /// <summary>Reads the preamble at the start of the bytes; null if it is incomplete.</summary>
    /// <exception cref="InvalidDataException">The bytes belong to another protocol.</exception>
    public static Preamble? Read(ReadOnlySequence<byte> bytes, Serializer<Preamble> serializer)
    {
        var reader = new SequenceReader<byte>(bytes);
        return !reader.TryReadLittleEndian(out int length) ? null
            : length is <= 0 or > BytesMax
                ? throw new InvalidDataException("The port is not an Orleans gateway. Check the Gateways option.")
            : reader.TryReadExact(length, out ReadOnlySequence<byte> body) ? serializer.Deserialize(body)
            : null;
    }

    public byte[] ToBytes(Serializer<Preamble> serializer)
    {
        byte[] bytes = [0, 0, 0, 0, .. serializer.SerializeToArray(this)];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, bytes.Length - sizeof(int));
        return bytes;
    }
}
