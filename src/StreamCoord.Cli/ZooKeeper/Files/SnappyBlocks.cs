using Snappier;

namespace StreamCoord.Cli.ZooKeeper.Files;

/// <summary>Decompresses the stream format of snappy-java: a header, and then blocks with their lengths. Not thread-safe.</summary>
internal sealed class SnappyBlocks(JuteInput input)
{
    private const int HeaderBytes = 16;

    // ZooKeeper writes blocks of 32 KiB.
    private const int BlockBytesMax = 1024 * 1024;

    private readonly byte[] _block = new byte[BlockBytesMax];
    private Memory<byte> _unread;

    public int Read(Span<byte> target)
    {
        if (input.Position == 0 && !input.Take(HeaderBytes)[1..].StartsWith("SNAPPY"u8))
        {
            throw new InvalidDataException("It is not compressed with snappy, as its name says.");
        }
        while (_unread.IsEmpty && !input.IsAtEnd)
        {
            ReadOnlySpan<byte> compressed = input.Take(input.ReadInt());
            _unread =
                (uint)Snappy.GetUncompressedLength(compressed) <= BlockBytesMax
                    ? _block.AsMemory(0, Snappy.Decompress(compressed, _block))
                    : throw new InvalidDataException($"The compressed block before byte {input.Position} has an invalid length.");
        }
        int count = Math.Min(target.Length, _unread.Length);
        _unread.Span[..count].CopyTo(target);
        _unread = _unread[count..];
        return count;
    }
}
