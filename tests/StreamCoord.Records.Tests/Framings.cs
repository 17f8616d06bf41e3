using System.Buffers;
using System.Buffers.Binary;
using K4os.Compression.LZ4.Streams;

namespace StreamCoord.Records.Tests;

/// <summary>The ways in which a producer's settings or faults can frame compressed records, by name.</summary>
internal static class Framings
{
    private const int HeaderBytes = 61;
    private const int LengthAt = 8;
    private const int CodecAt = 22;

    /// <summary>Those that Kafka's Java client reads.</summary>
    public static IReadOnlyDictionary<string, Framing> Readable { get; } =
        new Dictionary<string, Framing>
        {
            ["lz4, high compression"] = new(CompressionCodec.Lz4, plain => Compress(CompressionCodec.Lz4, plain, level: 9)),
            ["lz4, large blocks"] = new(CompressionCodec.Lz4, plain => Lz4(plain, new() { ChainBlocks = false, BlockSize = 4 << 20 })),
            ["lz4, checksums"] = new(CompressionCodec.Lz4, CheckedLz4),
            ["zstd, level 19"] = new(CompressionCodec.Zstd, plain => Compress(CompressionCodec.Zstd, plain, level: 19)),
            ["zstd, window of 128 MiB"] = new(CompressionCodec.Zstd, plain => Zstd(plain, windowLog: 27)),
            ["zstd, two frames"] = new(CompressionCodec.Zstd, plain => [.. Zstd(plain[..3], 20), .. Zstd(plain[3..], 10)]),
            ["zstd, skippable frame"] = new(CompressionCodec.Zstd, plain => [0x53, 0x2a, 0x4d, 0x18, 1, 0, 0, 0, 7, .. Zstd(plain, 20)]),
            ["gzip, level 1"] = new(CompressionCodec.Gzip, plain => Compress(CompressionCodec.Gzip, plain, level: 1)),
            ["gzip, two members"] = new(CompressionCodec.Gzip, plain => Twice(CompressionCodec.Gzip, plain)),
            ["snappy, bare block"] = new(CompressionCodec.Snappy, plain => Compress(CompressionCodec.Snappy, plain)[20..]),
            ["snappy, version 0"] = new(CompressionCodec.Snappy, plain => Flip(Compress(CompressionCodec.Snappy, plain), 11)),
        };

    /// <summary>Those at which its consumers stop.</summary>
    public static IReadOnlyDictionary<string, Framing> Unreadable { get; } =
        new Dictionary<string, Framing>
        {
            ["lz4, linked blocks"] = new(CompressionCodec.Lz4, plain => Lz4(plain, new() { ChainBlocks = true })),
            ["lz4, two frames"] = new(CompressionCodec.Lz4, plain => Twice(CompressionCodec.Lz4, plain)),
            ["lz4, no end mark"] = new(CompressionCodec.Lz4, plain => Compress(CompressionCodec.Lz4, plain)[..^4]),
            ["lz4, wrong header checksum"] = new(CompressionCodec.Lz4, plain => Flip(Compress(CompressionCodec.Lz4, plain), 6)),
            ["lz4, wrong block checksum"] = new(CompressionCodec.Lz4, plain => Flip(CheckedLz4(plain), ^9)),
            ["zstd, window of 144 MiB"] = new(CompressionCodec.Zstd, plain => Flip(Zstd(plain, windowLog: 27), 5)),
            ["zstd, window of 256 MiB"] = new(CompressionCodec.Zstd, plain => Zstd(plain, windowLog: 28)),
            ["zstd, large second window"] = new(CompressionCodec.Zstd, plain => [.. Zstd(plain[..3], 20), .. Zstd(plain[3..], 30)]),
            ["gzip, no trailer"] = new(CompressionCodec.Gzip, plain => Compress(CompressionCodec.Gzip, plain)[..^8]),
            ["gzip, half a trailer"] = new(CompressionCodec.Gzip, plain => Twice(CompressionCodec.Gzip, plain)[..^4]),
        };

    private static byte[] Compress(CompressionCodec codec, byte[] plain, int? level = null)
    {
        using var output = new PooledBuffer();
        BatchCompression.Compress(codec, level, plain, output);
        return output.WrittenSpan.ToArray();
    }

    private static byte[] Twice(CompressionCodec codec, byte[] plain) => [.. Compress(codec, plain[..3]), .. Compress(codec, plain[3..])];

    private static byte[] CheckedLz4(byte[] plain) =>
        Lz4(
            plain,
            new()
            {
                ChainBlocks = false,
                BlockChecksum = true,
                ContentChecksum = true,
            }
        );

    private static byte[] Lz4(ReadOnlySpan<byte> plain, LZ4EncoderSettings settings)
    {
        var output = new ArrayBufferWriter<byte>();
        LZ4Frame.Encode(plain, output, settings);
        return output.WrittenSpan.ToArray();
    }

    // A streaming writer's frame, which has a window and no content size, with one raw block (RFC 8878).
    private static byte[] Zstd(byte[] plain, int windowLog)
    {
        int block = (plain.Length << 3) | 1;
        return [0x28, 0xb5, 0x2f, 0xfd, 0, (byte)((windowLog - 10) << 3), (byte)block, (byte)(block >> 8), (byte)(block >> 16), .. plain];
    }

    private static byte[] Flip(byte[] bytes, Index at)
    {
        bytes[at] ^= 1;
        return bytes;
    }

    internal sealed record Framing(CompressionCodec Codec, Func<byte[], byte[]> Frame)
    {
        /// <summary>Compresses an uncompressed batch of less than 1 KiB.</summary>
        public byte[] Apply(byte[] batch)
        {
            byte[] framed = [.. batch[..HeaderBytes], .. Frame(batch[HeaderBytes..])];
            BinaryPrimitives.WriteInt32BigEndian(framed.AsSpan(LengthAt), framed.Length - LengthAt - sizeof(int));
            framed[CodecAt] |= (byte)Codec;
            BatchPatch.WriteCrc(framed);
            return framed;
        }
    }
}
