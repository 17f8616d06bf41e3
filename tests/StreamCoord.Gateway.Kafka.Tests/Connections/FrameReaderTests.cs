using System.IO.Pipelines;
using StreamCoord.Gateway.Kafka.Connections;
using StreamCoord.Memory;
using StreamCoord.Protocol.Kafka;
using StreamCoord.TestSupport;

namespace StreamCoord.Gateway.Kafka.Tests.Connections;

/// <summary>Frames are reassembled correctly however they are split. A length prefix alone reserves no memory.</summary>
public sealed class FrameReaderTests
{
    private readonly RequestMemory _memory = new(1_000_000, RequestMemory.DefaultPatience);

    [Fact]
    public async Task Read_OfFramesThatComeInPieces_GivesThemWhole()
    {
        int seed = TestSeed.Next();
        var random = new Random(seed);
        byte[][] frames = [.. Enumerable.Range(0, 30).Select(_ => new byte[random.Next(0, 300_000)])];
        byte[] stream = [.. frames.SelectMany(frame => (byte[])[.. BitConverter.GetBytes(frame.Length).Reverse(), .. Fill(frame, random)])];
        var pipe = new Pipe();
        Task writing = WriteAsync(pipe.Writer, stream, random);
        var reader = new FrameReader(pipe.Reader.AsStream(), 300_000, _memory, TimeProvider.System);

        foreach (byte[] expected in frames)
        {
            using Frame? frame = await reader.ReadAsync(TestContext.Current.CancellationToken);
            Assert.Equal(expected, frame!.Bytes.ToArray());
        }
        Assert.Null(await reader.ReadAsync(TestContext.Current.CancellationToken));
        await writing;
        Assert.Equal(0, _memory.TakenBytes);
    }

    [Fact]
    public async Task Read_OfALargeFrame_WaitsForItsMemory()
    {
        _memory.Take(700_000);
        var pipe = new Pipe();
        Task writing = pipe
            .Writer.WriteAsync(
                new byte[] { 0, 0x01, 0x86, 0xA0 }
                    .Concat(new byte[100_000])
                    .ToArray(),
                TestContext.Current.CancellationToken
            )
            .AsTask();
        Task<Frame?> reading = new FrameReader(pipe.Reader.AsStream(), 300_000, _memory, TimeProvider.System)
            .ReadAsync(TestContext.Current.CancellationToken)
            .AsTask();
        Frame? frame = await reading;
        await writing;
        Assert.Equal(800_000, _memory.TakenBytes);
        frame!.Dispose();
        Assert.Equal(700_000, _memory.TakenBytes);
    }

    [Theory]
    [InlineData("GET / HTTP/1.1\r\n\r\n", "HTTP")]
    [InlineData("POST /topics HTTP/1.1\r\n\r\n", "HTTP")]
    [InlineData("\u0016\u0003\u0001\u0002\u0000", "TLS")]
    [InlineData("zzzz", "2054847098 bytes")]
    public async Task Read_OfAnotherProtocol_SaysWhichItLooksLike(string sent, string expected)
    {
        var pipe = new Pipe();
        await pipe.Writer.WriteAsync(System.Text.Encoding.ASCII.GetBytes(sent), TestContext.Current.CancellationToken);
        KafkaFormatException failure = await Assert.ThrowsAsync<KafkaFormatException>(async () =>
            await new FrameReader(pipe.Reader.AsStream(), 300_000, _memory, TimeProvider.System).ReadAsync(CancellationToken.None)
        );
        Assert.Contains(expected, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Read_OfALengthWithoutTheBytes_TakesNoMemoryForThem()
    {
        var pipe = new Pipe();
        await pipe.Writer.WriteAsync(new byte[] { 0x06, 0, 0, 0, 1, 2, 3 }, TestContext.Current.CancellationToken);
        await pipe.Writer.CompleteAsync();
        long before = GC.GetAllocatedBytesForCurrentThread();

        await Assert.ThrowsAsync<KafkaFormatException>(async () =>
            await new FrameReader(pipe.Reader.AsStream(), int.MaxValue, _memory, TimeProvider.System).ReadAsync(CancellationToken.None)
        );

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 1_000_000);
    }

    private static byte[] Fill(byte[] frame, Random random)
    {
        random.NextBytes(frame);
        return frame;
    }

    private static async Task WriteAsync(PipeWriter writer, byte[] stream, Random random)
    {
        for (int at = 0; at < stream.Length; )
        {
            int count = Math.Min(stream.Length - at, random.Next(1, 100_000));
            await writer.WriteAsync(stream.AsMemory(at, count));
            at += count;
        }
        await writer.CompleteAsync();
    }
}
