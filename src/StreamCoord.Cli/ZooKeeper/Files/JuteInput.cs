using System.Buffers.Binary;
using System.Text;

namespace StreamCoord.Cli.ZooKeeper.Files;

/// <summary>
/// Reads the fields of a file in order, and sums them up. Throws <see cref="InvalidDataException"/> if the file ends early. A length takes
/// memory only as its bytes arrive. Blocks; not thread-safe.
/// </summary>
/// <param name="read">Fills part of a buffer, and returns 0 at the end.</param>
internal sealed class JuteInput(Func<Span<byte>, int> read)
{
    // The largest multi that a silo can be configured to accept.
    private const int FieldBytesMax = 256 * 1024 * 1024;
    private const int FormatVersion = 2;

    private byte[] _buffer = new byte[64 * 1024];
    private int _start;
    private int _end;

    /// <summary>The Adler-32 of all that was taken.</summary>
    public uint Checksum { get; private set; } = Adler32.Initial;

    /// <summary>The number of bytes taken.</summary>
    public long Position { get; private set; }

    public bool IsAtEnd => !TryFill(1);

    public void ReadHeader(ReadOnlySpan<byte> magic)
    {
        if (!Take(magic.Length).SequenceEqual(magic) || ReadInt() != FormatVersion)
        {
            throw new InvalidDataException("It does not begin like a file of ZooKeeper 3.4 to 3.9.");
        }
        _ = ReadLong(); // The database id, which ZooKeeper does not use.
    }

    public int ReadInt() => BinaryPrimitives.ReadInt32BigEndian(Take(sizeof(int)));

    public long ReadLong() => BinaryPrimitives.ReadInt64BigEndian(Take(sizeof(long)));

    public byte[]? ReadBuffer() => ReadInt() is not -1 and var length ? Take(length).ToArray() : null;

    public string ReadString() => ReadInt() is not -1 and var length ? Encoding.UTF8.GetString(Take(length)) : "";

    /// <summary>Returns the next bytes, which are valid until the next call.</summary>
    public ReadOnlySpan<byte> Take(int count)
    {
        if (count is < 0 or > FieldBytesMax || !TryFill(count))
        {
            throw new InvalidDataException($"It is cut short, or has an invalid length, at byte {Position}.");
        }
        ReadOnlySpan<byte> taken = _buffer.AsSpan(_start, count);
        _start += count;
        Position += count;
        Checksum = Adler32.Append(Checksum, taken);
        return taken;
    }

    /// <summary>Consumes the rest, and returns whether it has only zeros.</summary>
    public bool SkipPadding()
    {
        for (; !IsAtEnd; _start = _end)
        {
            if (_buffer.AsSpan(_start.._end).ContainsAnyExcept((byte)0))
            {
                return false;
            }
        }
        return true;
    }

    private bool TryFill(int count)
    {
        while (_end - _start < count)
        {
            if (_end == _buffer.Length)
            {
                byte[] next = _start == 0 ? new byte[2 * _buffer.Length] : _buffer;
                _buffer.AsSpan(_start).CopyTo(next);
                (_buffer, _start, _end) = (next, 0, _end - _start);
            }
            int added = read(_buffer.AsSpan(_end));
            if (added == 0)
            {
                return false;
            }
            _end += added;
        }
        return true;
    }
}
