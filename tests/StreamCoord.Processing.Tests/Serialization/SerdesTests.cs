using System.Buffers;

namespace StreamCoord.Processing.Tests.Serialization;

public sealed class SerdesTests
{
    [Fact]
    public void AnAggregate_ComesBackWhole_OrIsNotWritten()
    {
        ISerde<(double Sum, long Count)> serde = Serdes.Json<(double, long)>();
        var bytes = new ArrayBufferWriter<byte>();

        Assert.Throws<NotSupportedException>(() => Serdes.Json<Stack<int>>().Write(new([1, 2]), bytes));
        serde.Write((7.5, 3), bytes);

        Assert.Equal((7.5, 3), serde.Read(bytes.WrittenSpan));
    }
}
