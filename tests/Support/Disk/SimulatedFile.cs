namespace StreamCoord.TestSupport.Disk;

/// <summary>A file of a <see cref="SimulatedDisk"/>: its durable contents and unflushed changes. Guarded by the disk's lock.</summary>
internal sealed class SimulatedFile
{
    private readonly List<Change> _unflushed = [];
    private byte[] _durable;
    private int _durableLength;
    private byte[] _content;
    private int _length;
    private bool _hasLostWrites;

    public SimulatedFile(byte[] content)
    {
        _durable = content.ToArray();
        _content = content.ToArray();
        _length = _durableLength = content.Length;
    }

    public long LengthBytes => _length;

    public byte[] Content() => _content[.._length];

    public byte[] DurableContent() => _durable[.._durableLength];

    public int Read(Span<byte> buffer, long position)
    {
        int count = (int)Math.Clamp(_length - position, 0, buffer.Length);
        _content.AsSpan((int)Math.Min(position, _length), count).CopyTo(buffer);
        return count;
    }

    public void Write(ReadOnlySpan<byte> bytes, long position)
    {
        _unflushed.Add(new Change(position, bytes.ToArray(), false));
        Apply(ref _content, ref _length, _unflushed[^1], bytes.Length);
    }

    public void SetLength(long lengthBytes)
    {
        _unflushed.Add(new Change(lengthBytes, [], true));
        Apply(ref _content, ref _length, _unflushed[^1], 0);
    }

    public void FlipBit(int position, int bit)
    {
        _content[position] ^= (byte)(1 << bit);
        if (position < _durableLength)
        {
            _durable[position] ^= (byte)(1 << bit);
        }
    }

    public void Flush()
    {
        foreach (Change change in _unflushed)
        {
            Apply(ref _durable, ref _durableLength, change, change.Bytes.Length);
        }
        _unflushed.Clear();
    }

    // The kernel marks the pages of a failed flush as clean, so only later writes reach the disk.
    public void LoseUnflushed()
    {
        _unflushed.Clear();
        _hasLostWrites = true;
    }

    // The file keeps its length, and reads as zeros where the disk has nothing.
    public void Evict()
    {
        if (_hasLostWrites)
        {
            int length = Math.Min(_length, _durableLength);
            Array.Clear(_content);
            _durable.AsSpan(0, length).CopyTo(_content);
            _unflushed.ForEach(change => Apply(ref _content, ref length, change, change.Bytes.Length));
            _hasLostWrites = false;
        }
    }

    public byte[] ContentAfterCrash(Random random)
    {
        byte[] content = _durable[.._durableLength];
        int length = content.Length;
        int survivors = random.Next(_unflushed.Count + 1);
        for (int i = 0; i < survivors; i++)
        {
            int size = i == survivors - 1 ? random.Next(_unflushed[i].Bytes.Length + 1) : _unflushed[i].Bytes.Length;
            Apply(ref content, ref length, _unflushed[i], size);
        }
        return content[..length];
    }

    private static void Apply(ref byte[] content, ref int length, Change change, int size)
    {
        int end = (int)change.Position + size;
        if (end > content.Length)
        {
            Array.Resize(ref content, Math.Max(end, content.Length * 2));
        }
        if (change.IsSetLength)
        {
            if (end < length)
            {
                content.AsSpan(end, length - end).Clear();
            }
            length = end;
            return;
        }
        change.Bytes.AsSpan(0, size).CopyTo(content.AsSpan((int)change.Position));
        length = Math.Max(length, end);
    }

    private sealed record Change(long Position, byte[] Bytes, bool IsSetLength);
}
