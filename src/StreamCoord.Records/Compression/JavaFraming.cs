using System.Buffers.Binary;

namespace StreamCoord.Records.Compression;

/// <summary>
/// Finds compressed records that our decoders read, and Kafka's Java client does not. Its consumers would stop at such a batch for good.
/// Looks only at the headers of frames and blocks. Pure; never throws.
/// </summary>
internal static class JavaFraming
{
    private const uint Lz4Magic = 0x184d_2204;
    private const uint ZstdMagic = 0xfd2f_b528;
    private const uint ZstdSkippableMagic = 0x184d_2a50;

    /// <summary>The default limit of Zstandard's streaming decoder, which the client does not raise.</summary>
    private const ulong ZstdWindowBytesMax = 128 * 1024 * 1024;

    /// <summary>Returns what the client cannot read, or null.</summary>
    public static string? FindObstacle(CompressionCodec codec, ReadOnlySpan<byte> compressed) =>
        FindObstacle(codec, compressed, ZstdWindowBytesMax);

    /// <summary>Whether these are whole Zstandard frames, none of which needs a larger window.</summary>
    public static bool FitsZstdWindow(ReadOnlySpan<byte> frames, ulong windowBytes) =>
        FindObstacle(CompressionCodec.Zstd, frames, windowBytes) is null;

    private static string? FindObstacle(CompressionCodec codec, ReadOnlySpan<byte> compressed, ulong windowBytesMax)
    {
        try
        {
            return codec switch
            {
                CompressionCodec.Lz4 => OfLz4(compressed),
                CompressionCodec.Zstd => OfZstd(compressed, windowBytesMax),
                _ => null,
            };
        }
        catch (Exception cut) when (cut is ArgumentOutOfRangeException or IndexOutOfRangeException)
        {
            return "a frame that is cut off";
        }
    }

    private static string? OfLz4(ReadOnlySpan<byte> frame)
    {
        (byte flags, byte sizes) = (frame[4], frame[5]);
        // Version 1, no dictionary, no reserved bit, and blocks of 64 KiB to 4 MiB.
        if (BinaryPrimitives.ReadUInt32LittleEndian(frame) != Lz4Magic || (flags & 0xc3) != 0x40 || (sizes & 0xcf) != 0x40)
        {
            return "an LZ4 frame with a dictionary or an unknown header";
        }
        if ((flags & 0x20) == 0)
        {
            return "LZ4 with linked blocks, instead of independent ones";
        }
        (int blockBytesMax, int checksumBytes) = (1 << (8 + (2 * (sizes >> 4))), (flags & 0x10) != 0 ? 4 : 0);
        frame = frame[((flags & 0x08) != 0 ? 15 : 7)..];
        while ((BinaryPrimitives.ReadInt32LittleEndian(frame) & int.MaxValue) is > 0 and var length)
        {
            if (length > blockBytesMax)
            {
                return "an LZ4 block that is larger than its frame allows";
            }
            frame = frame[(4 + length + checksumBytes)..];
        }
        return frame[((flags & 0x04) != 0 ? 8 : 4)..].IsEmpty ? null : "more bytes after its first LZ4 frame";
    }

    private static string? OfZstd(ReadOnlySpan<byte> frames, ulong windowBytesMax)
    {
        while (!frames.IsEmpty)
        {
            uint magic = BinaryPrimitives.ReadUInt32LittleEndian(frames);
            if ((magic & ~0xfu) == ZstdSkippableMagic)
            {
                frames = frames[8..][BinaryPrimitives.ReadInt32LittleEndian(frames[4..])..];
                continue;
            }
            if (magic != ZstdMagic)
            {
                return "bytes that are not a Zstandard frame";
            }
            if (TakeZstdFrame(ref frames) > windowBytesMax)
            {
                return $"Zstandard with a window of more than {windowBytesMax >> 20} MiB";
            }
        }
        return null;
    }

    // Returns the frame's window size (RFC 8878, 3.1.1).
    private static ulong TakeZstdFrame(ref ReadOnlySpan<byte> frames)
    {
        byte flags = frames[4];
        bool isOneSegment = (flags & 0x20) != 0;
        int sizeAt = (isOneSegment ? 5 : 6) + ((1 << (flags & 3)) >> 1);
        int sizeBytes = flags >> 6 == 0 && !isOneSegment ? 0 : 1 << (flags >> 6);
        Span<byte> size = stackalloc byte[sizeof(ulong)];
        frames.Slice(sizeAt, sizeBytes).CopyTo(size);
        ulong windowBytes = isOneSegment
            ? BinaryPrimitives.ReadUInt64LittleEndian(size)
            : (8ul + (frames[5] & 7u)) << (7 + (frames[5] >> 3));
        frames = frames[(sizeAt + sizeBytes)..];
        for (bool isLast = false; !isLast; )
        {
            int header = frames[0] | (frames[1] << 8) | (frames[2] << 16);
            bool repeatsOneByte = (header & 6) == 2;
            isLast = (header & 1) != 0;
            frames = frames[(3 + (repeatsOneByte ? 1 : header >> 3))..];
        }
        frames = frames[((flags & 0x04) != 0 ? 4 : 0)..];
        return windowBytes;
    }
}
