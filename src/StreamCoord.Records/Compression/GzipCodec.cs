using System.Buffers.Binary;
using System.IO.Compression;
using StreamCoord.Memory;

namespace StreamCoord.Records.Compression;

/// <summary>gzip, one or more members.</summary>
internal static class GzipCodec
{
    private const int LevelDefault = 6;

    public static void Compress(int? level, ReadOnlySpan<byte> input, PooledBuffer output)
    {
        using var target = new BufferStream(output);
        using var gzip = new GZipStream(target, new ZLibCompressionOptions { CompressionLevel = level ?? LevelDefault });
        gzip.Write(input);
    }

    /// <summary>
    /// Whether input that decompressed to the given size ends with a whole member. The decoder does not report a missing end. A single
    /// member ends with that size. Several are whole if the decoder reads one more that follows them.
    /// </summary>
    public static bool IsWhole(ReadOnlySpan<byte> input, int plainBytes)
    {
        if (input.Length >= sizeof(int) && BinaryPrimitives.ReadInt32LittleEndian(input[^sizeof(int)..]) == plainBytes)
        {
            return true;
        }
        ReadOnlySpan<byte> probe = "probe"u8;
        using var extended = new PooledBuffer();
        extended.Write(input);
        Compress(level: null, probe, extended);
        using var dropped = new PooledBuffer();
        var output = new BoundedOutput(dropped, plainBytes + probe.Length, () => dropped.Truncate(0));
        return BatchCompression.Decompress(CompressionCodec.Gzip, extended.WrittenSpan, output) == BatchProblem.None
            && output.FreeBytes == 0;
    }

    public static void Decompress(ReadOnlySpan<byte> input, BoundedOutput output)
    {
        byte[] copy = ByteArrays.Rent(input.Length);
        try
        {
            input.CopyTo(copy);
            using var source = new MemoryStream(copy, 0, input.Length, writable: false);
            using var gzip = new GZipStream(source, CompressionMode.Decompress);
            for (int read = gzip.Read(output.GetSpan()); read > 0; read = gzip.Read(output.GetSpan()))
            {
                output.Advance(read);
            }
        }
        finally
        {
            ByteArrays.Return(copy);
        }
    }
}
