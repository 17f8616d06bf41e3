using System.Text;
using CsCheck;
using Snappier;
using StreamCoord.Records.Compression;
using StreamCoord.TestSupport;

namespace StreamCoord.Records.Tests;

/// <summary>Data with a large uncompressed size is decompressed with little memory.</summary>
public sealed class PieceTests
{
    private const int PlainBytes = 6_000_000;
    private const int InMemoryBytesMax = 1_000_000;

    [Theory]
    [InlineData(CompressionCodec.Gzip)]
    [InlineData(CompressionCodec.Snappy)]
    [InlineData(CompressionCodec.Lz4)]
    [InlineData(CompressionCodec.Zstd)]
    public void A_large_block_is_decompressed_in_pieces(CompressionCodec codec) =>
        Gen.Select(Gen.Byte.Array[1, 300].Array[1, 20], Gen.Int)
            .Seeded()
            .Sample(
                (words, seed) =>
                {
                    byte[] plain = Mix(words, new Random(seed));
                    byte[] compressed = Compress(codec, plain);
                    (byte[] taken, int largest) = TakeInPieces(codec, compressed);
                    return taken.AsSpan().SequenceEqual(plain) && largest <= InMemoryBytesMax;
                },
                iter: 8
            );

    [Theory]
    [InlineData(23, 23)]
    [InlineData(25, 25)]
    [InlineData(20, 27)]
    public void Large_zstd_frames_are_read_with_any_window(int firstLog, int secondLog)
    {
        byte[] plain = Mix([Encoding.UTF8.GetBytes("some words"), [0]], new Random(1));
        int half = plain.Length / 2;

        byte[] frames = [.. Stream(plain[..half], firstLog), .. Stream(plain[half..], secondLog)];

        Assert.True(plain.AsSpan().SequenceEqual(TakeInPieces(CompressionCodec.Zstd, frames).Taken));

        // Like Java's producer, it does not say how large the frame will be, and so cannot shrink its window.
        static byte[] Stream(byte[] part, int windowLog)
        {
            using var frame = new MemoryStream();
            using (var writer = new ZstdSharp.CompressionStream(frame))
            {
                writer.SetParameter(ZstdSharp.Unsafe.ZSTD_cParameter.ZSTD_c_windowLog, windowLog);
                writer.Write(part);
            }
            return frame.ToArray();
        }
    }

    [Fact]
    public void A_large_snappy_block_with_damage_never_throws_and_keeps_the_limit()
    {
        byte[] compressed = Compress(CompressionCodec.Snappy, Mix([Encoding.UTF8.GetBytes("some words"), [0]], new Random(1)));
        Gen.Select(Gen.Int[0, compressed.Length - 1], Gen.Byte)
            .Array[1, 4]
            .Seeded()
            .Sample(
                changes =>
                {
                    byte[] damaged = [.. compressed];
                    foreach ((int at, byte value) in changes)
                    {
                        damaged[at] = value;
                    }
                    return TakeInPieces(CompressionCodec.Snappy, damaged).Taken.Length <= PlainBytes;
                },
                iter: 100
            );
    }

    [Theory]
    [InlineData(CompressionCodec.Gzip)]
    [InlineData(CompressionCodec.Snappy)]
    [InlineData(CompressionCodec.Lz4)]
    [InlineData(CompressionCodec.Zstd)]
    public void The_memory_for_a_batch_is_known_before_it_is_decompressed(CompressionCodec codec)
    {
        byte[] small = Batches.Sample();
        byte[] large = Batches.Build(codec, new TestRecord(1, null, new byte[PlainBytes], []));

        Assert.Equal(0, BatchCompression.EstimateDecompressedBytes(small));
        Assert.InRange(BatchCompression.EstimateDecompressedBytes([.. small, .. large]), PlainBytes, PlainBytes + (PlainBytes / 20));
    }

    private static byte[] Mix(byte[][] words, Random random)
    {
        byte[] plain = new byte[PlainBytes];
        for (int at = 0; at < plain.Length; )
        {
            byte[] word = words[random.Next(words.Length)];
            for (int times = random.Next(1, 1_000); times > 0 && at < plain.Length; times--)
            {
                int length = Math.Min(word.Length, plain.Length - at);
                word.AsSpan(0, length).CopyTo(plain.AsSpan(at));
                at += length;
            }
        }
        return plain;
    }

    // Uses a single snappy block, as librdkafka does.
    private static byte[] Compress(CompressionCodec codec, byte[] plain)
    {
        if (codec == CompressionCodec.Snappy)
        {
            return Snappy.CompressToArray(plain);
        }
        using var compressed = new PooledBuffer();
        BatchCompression.Compress(codec, null, plain, compressed);
        return compressed.WrittenSpan.ToArray();
    }

    private static (byte[] Taken, int LargestBytes) TakeInPieces(CompressionCodec codec, byte[] compressed)
    {
        using var buffer = new PooledBuffer();
        using var taken = new MemoryStream();
        int largest = 0;
        void Take()
        {
            largest = Math.Max(largest, buffer.WrittenBytes);
            taken.Write(buffer.WrittenSpan);
            buffer.Truncate(0);
        }
        BatchCompression.Decompress(codec, compressed, new BoundedOutput(buffer, PlainBytes, Take));
        return (taken.ToArray(), largest);
    }
}
