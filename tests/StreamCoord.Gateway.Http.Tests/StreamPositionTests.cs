using System.Text;
using StreamCoord.Gateway.Http.Records;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http.Tests;

public sealed class StreamPositionTests
{
    [Fact]
    public void A_position_is_read_as_it_was_written()
    {
        StreamPosition position = StreamPosition.Parse("0=12,7=9223372036854775807")!;
        Assert.Equal((new Offset(12), new Offset(long.MaxValue), null), (position[0], position[7], position[1]));
        position.Set(1, new Offset(3));
        using var buffer = new PooledBuffer();
        position.Write(buffer);
        Assert.Equal("0=12,1=3,7=9223372036854775807", Encoding.UTF8.GetString(buffer.WrittenSpan));
    }

    [Theory]
    [InlineData(300, 5, 1)]
    [InlineData(5000, 1_000_000, 2000)]
    [InlineData(5000, 0, long.MaxValue / 5000)]
    public void A_position_of_many_partitions_is_short_and_read_as_it_was_written(int partitionCount, long lowest, long step)
    {
        var position = new StreamPosition();
        for (int partition = 0; partition < partitionCount; partition++)
        {
            if (partition != 7)
            {
                position.Set(partition, new Offset(lowest + (partition % 17 * step)));
                position.Set(partition, new ReadHistory(partition == 9 ? 400 : 0));
            }
        }
        using var buffer = new PooledBuffer();
        position.Write(buffer);
        StreamPosition read = StreamPosition.Parse(Encoding.UTF8.GetString(buffer.WrittenSpan))!;
        Assert.All(Enumerable.Range(0, partitionCount + 1), partition => Assert.Equal(position[partition], read[partition]));
        Assert.Equal((new ReadHistory(0), new ReadHistory(400)), (read.FindHistory(8), read.FindHistory(9)));
        Assert.True(step > 2000 || buffer.WrittenBytes < partitionCount * 4);
    }

    [Theory]
    [InlineData("~")]
    [InlineData("~AQ")]
    [InlineData("~AQAA?")]
    [InlineData("~AQABAQ")]
    [InlineData("~____________AQAB")]
    [InlineData("")]
    [InlineData("0")]
    [InlineData("0=")]
    [InlineData("=1")]
    [InlineData("0=1,")]
    [InlineData("0=1,0=2")]
    [InlineData("-1=1")]
    [InlineData("0=-1")]
    [InlineData("0=9223372036854775808")]
    [InlineData("0x1=1")]
    [InlineData("0=1;")]
    [InlineData("0=1;0=1;0=1")]
    [InlineData("0=1;0=21474")]
    public void Anything_else_is_no_position(string text) => Assert.Null(StreamPosition.Parse(text));
}
