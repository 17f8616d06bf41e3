using System.Buffers;
using ZstdSharp;

namespace StreamCoord.Records.Compression;

/// <summary>
/// Zstandard frames. Small frames are decompressed in one call. Large frames are streamed if the output is consumed incrementally and the
/// frame's window is small enough.
/// </summary>
internal static class ZstdCodec
{
    private const int LevelDefault = 3;
    private const int FirstGuessBytes = 64 * 1024;

    /// <summary>Smaller frames do not justify allocating a window.</summary>
    private const int PiecesFromBytes = 1024 * 1024;

    /// <summary>8 MiB: the window size that all decoders should support, and enough for levels up to 19.</summary>
    private const int WindowBytesMax = 8 * 1024 * 1024;

    private const int PieceBytes = 128 * 1024;

    // A context is large (100 KiB and more) and bound to one call at a time; every use below begins and ends on one thread.
    [ThreadStatic]
    private static Compressor? _compressor;

    [ThreadStatic]
    private static Decompressor? _decompressor;

    public static void Compress(int? level, ReadOnlySpan<byte> input, PooledBuffer output)
    {
        Compressor compressor = _compressor ??= new Compressor();
        compressor.Level = level ?? LevelDefault;
        int written = compressor.Wrap(input, output.GetSpan(Compressor.GetCompressBound(input.Length)));
        output.Advance(written);
    }

    public static void Decompress(ReadOnlySpan<byte> input, BoundedOutput output)
    {
        if (
            output.IsTakenInPieces
            && Decompressor.GetDecompressedSize(input) > PiecesFromBytes
            && JavaFraming.FitsZstdWindow(input, WindowBytesMax)
        )
        {
            DecompressInPieces(input, output);
            return;
        }
        Decompressor decompressor = _decompressor ??= new Decompressor();
        long guess = Math.Max(FirstGuessBytes, 4L * input.Length);
        int written;
        while (!decompressor.TryUnwrap(input, output.Reserve(Math.Min(guess, output.FreeBytes)), out written))
        {
            // Streaming writers omit the content size, so double the buffer until the output fits.
            if (guess >= output.FreeBytes)
            {
                throw new OutputLimitException();
            }
            guess *= 2;
        }
        output.Advance(written);
    }

    private static void DecompressInPieces(ReadOnlySpan<byte> input, BoundedOutput output)
    {
        // Do not use the thread-static decompressor: it would retain the window memory.
        using var decompressor = new Decompressor();
        while (true)
        {
            OperationStatus status = decompressor.UnwrapStream(input, output.GetSpan(PieceBytes), out int consumed, out int written);
            input = input[consumed..];
            output.Advance(written);
            if (status == OperationStatus.Done && input.IsEmpty)
            {
                return;
            }
            if (status == OperationStatus.InvalidData || (consumed == 0 && written == 0))
            {
                throw new InvalidDataException("The zstd frame is corrupt or truncated.");
            }
        }
    }
}
