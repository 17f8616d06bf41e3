using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using StreamCoord.Log.Storage;

namespace StreamCoord.Log.Keys;

/// <summary>Writes sorted entries to a temporary file, which <see cref="Publish"/> turns into a run. Not thread-safe; blocks.</summary>
internal sealed class KeyRunWriter : IDisposable
{
    private const int BufferBytes = 256 * KeyRunLayout.BlockBytes;

    private readonly ILogDisk _disk;
    private readonly string _temporary;
    private readonly KeyIndex _index;
    private readonly ILogFile _file;
    private readonly byte[] _buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
    private readonly List<uint> _fences = [];
    private KeyRunScope? _scope;
    private long _count;
    private long _writtenBytes;

    // Where the current block starts in the buffer, and how many entries it has.
    private int _blockAt;
    private int _blockCount;

    /// <param name="disk">The file system.</param>
    /// <param name="temporary">The path of a file that does not exist.</param>
    /// <param name="index">The index that the run is for. Writing stops when it is disposed.</param>
    public KeyRunWriter(ILogDisk disk, string temporary, KeyIndex index) =>
        (_disk, _temporary, _index, _file) = (disk, temporary, index, disk.Open(temporary));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(KeyEntry entry)
    {
        MemoryMarshal.Write(_buffer.AsSpan(_blockAt + _blockCount * KeyEntry.SizeBytes), in entry);
        if (++_blockCount == KeyRunLayout.BlockEntries)
        {
            EndBlock();
        }
    }

    /// <summary>Completes the file, and flushes it.</summary>
    public void Finish(KeyRunScope scope)
    {
        if (_blockCount > 0)
        {
            EndBlock();
        }
        WriteBuffer();
        _file.Write(KeyRunLayout.WriteFooter(scope, _count, CollectionsMarshal.AsSpan(_fences)), _writtenBytes);
        _file.Flush();
        _file.Dispose();
        _scope = scope;
    }

    /// <summary>Gives the finished file its name, and opens it. Requires the log's lock.</summary>
    public KeyRun Publish()
    {
        string path = Path.Combine(Path.GetDirectoryName(_temporary)!, KeyRunLayout.NameOf(_scope!.Value));
        _disk.Rename(_temporary, path);
        return KeyRun.TryOpen(_disk, path) ?? throw new DamagedRunException(path);
    }

    /// <summary>Deletes the file unless it was published.</summary>
    public void Dispose()
    {
        if (_scope is null)
        {
            _file.Dispose();
        }
        ArrayPool<byte>.Shared.Return(_buffer);
        _disk.Delete(_temporary);
    }

    private void EndBlock()
    {
        Span<byte> block = _buffer.AsSpan(_blockAt, KeyRunLayout.BlockBytes);
        block[(_blockCount * KeyEntry.SizeBytes)..].Clear();
        KeyRunLayout.Seal(block, _fences.Count);
        _fences.Add(KeyRunLayout.FenceOf(KeyRunLayout.EntriesOf(block)[0].Hash));
        (_count, _blockCount, _blockAt) = (_count + _blockCount, 0, _blockAt + block.Length);
        if (_blockAt == BufferBytes)
        {
            WriteBuffer();
        }
    }

    private void WriteBuffer()
    {
        ObjectDisposedException.ThrowIf(_index.IsDisposed, _index);
        _file.Write(_buffer.AsSpan(0, _blockAt), _writtenBytes);
        (_writtenBytes, _blockAt) = (_writtenBytes + _blockAt, 0);
        if (_writtenBytes % LargeFiles.StepBytes == 0)
        {
            _file.Flush();
        }
    }
}
