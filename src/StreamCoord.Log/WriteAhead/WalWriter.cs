using StreamCoord.Log.Scheduling;
using StreamCoord.Log.Storage;

namespace StreamCoord.Log.WriteAhead;

/// <summary>An entry that is durable once its block is.</summary>
/// <param name="Writer">The writer that accepted it.</param>
/// <param name="Block">Its block.</param>
/// <param name="End">The position in the segment after its bytes.</param>
internal readonly record struct WalCommit(WalWriter Writer, WalBlock Block, long End)
{
    /// <summary>Blocks until the entry is durable. Returns false if the caller must flush the segment instead.</summary>
    public bool Wait() => Writer.Commit(Block);
}

/// <summary>
/// Group commit across partitions: while one block is flushed, the entries of other threads accumulate in the next. One of the waiting
/// threads then writes it. Thread-safe; blocks its callers.
/// </summary>
/// <param name="file">An empty log, which only this writer uses until <see cref="Close"/> returns.</param>
/// <param name="buffers">Two block buffers, which are used in turn.</param>
/// <param name="ended">Called once if the log fills up or fails, with the failure. Must not block.</param>
internal sealed class WalWriter(WalFile file, Memory<byte>[] buffers, Action<IOException?> ended)
{
    // Guards all fields and the blocks' IsDurable. A monitor rather than a Lock, because callers wait on it. Not held during a flush.
    private readonly object _gate = new();

    // The block that takes new entries, in buffers[_blockCount % 2].
    private WalBlock _next = new(buffers[0]);
    private int _blockCount;

    // The space left for _next and later blocks.
    private long _freeBytes = file.FreeBytes;

    // True while a thread writes a block.
    private bool _isWriting;

    // True once entries are refused. Those already accepted are still written.
    private bool _isClosed;

    /// <summary>Any thread may read it without the lock.</summary>
    public bool IsHalfFull => 2 * Volatile.Read(ref _freeBytes) < file.LengthBytes;

    /// <summary>Copies a range of a segment into the next block. Returns null if the caller must flush the segment.</summary>
    public WalCommit? TryAdd(string name, ILogFile segment, long position, int sizeBytes, bool mayBlock)
    {
        lock (_gate)
        {
            if (WalFile.Pad(_next.SizeBytes + WalBlock.SizeOf(name, sizeBytes)) > _freeBytes)
            {
                End(failure: null);
            }
            return !_isClosed && _next.TryAdd(name, segment, position, sizeBytes, mayBlock)
                ? new WalCommit(this, _next, position + sizeBytes)
                : null;
        }
    }

    /// <summary>Waits until a block is written, or writes it if no other thread does. Returns whether it is durable.</summary>
    public bool Commit(WalBlock block)
    {
        lock (_gate)
        {
            WaitWhile(() => _isWriting && block.IsDurable is null);
            if (block.IsDurable is { } isDurable)
            {
                return isDurable;
            }
            Invariant.Holds(block == _next);
            (_isWriting, _next) = (true, new WalBlock(buffers[++_blockCount % 2]));
            _freeBytes -= WalFile.Pad(block.SizeBytes);
        }
        return Write(block);
    }

    /// <summary>Refuses further entries, and writes the accepted ones. Idempotent.</summary>
    public void Close()
    {
        WalBlock last;
        lock (_gate)
        {
            _isClosed = true;
            WaitWhile(() => _isWriting);
            last = _next;
        }
        // Its entries' owners may never ask for it, or only after the checkpoint.
        if (!last.IsEmpty)
        {
            Commit(last);
        }
    }

    private bool Write(WalBlock block)
    {
        (bool isDurable, IOException? failure) = (false, null);
        // Other logs wait for the block too.
        using DiskWork.Scope scope = DiskWork.As(DiskWork.Current == DiskClass.Bulk ? DiskClass.Live : DiskWork.Current);
        try
        {
            file.Append(block);
            isDurable = true;
        }
        catch (IOException exception)
        {
            failure = exception;
        }
        finally
        {
            lock (_gate)
            {
                (block.IsDurable, _isWriting) = (isDurable, false);
                Monitor.PulseAll(_gate);
                if (!isDurable)
                {
                    _next.IsDurable = false;
                    End(failure);
                }
            }
        }
        return isDurable;
    }

    private void End(IOException? failure)
    {
        if (!_isClosed)
        {
            _isClosed = true;
            ended(failure);
        }
    }

    private void WaitWhile(Func<bool> condition)
    {
        while (condition())
        {
#pragma warning disable RS0030 // Runs on a disk thread.
            Monitor.Wait(_gate);
#pragma warning restore RS0030
        }
    }
}
