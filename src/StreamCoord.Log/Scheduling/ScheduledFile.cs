using System.Buffers;
using System.Net.Sockets;
using StreamCoord.Log.Storage;
using StreamCoord.Memory;

namespace StreamCoord.Log.Scheduling;

internal enum FileKind
{
    Other,
    Segment,
    KeyRun,
    WriteAhead,
}

/// <summary>
/// A file whose large flushes, and a segment or key run whose bulk reads, reach the device in the steps of a <see cref="DiskScheduler"/>.
/// Without <see cref="ILogFile.Pages"/>, its flushes are only counted.
/// </summary>
internal sealed class ScheduledFile(ILogFile file, FileKind kind, DiskScheduler scheduler, UnflushedRange unflushed, Action closed)
    : ILogFile
{
    private const int UnitBytes = BulkWindow.UnitBytes;

    // Smaller requests are not worth a step. They are headers and state files, often under a log's lock.
    private const int ReadBytesMin = 8 * 1024;
    private const int FlushBytesMin = 32 * 1024;

    private readonly IFilePages? _pages = file.Pages;
    private readonly bool _schedulesReads = kind is FileKind.Segment or FileKind.KeyRun;

    // Null until bulk work reads from the device. A race only forgets one read.
    private Prefetch? _prefetch;

    // What the kernel was last told. A race only repeats a call, or delays it.
    private bool _readsAhead = true;

    // The end of the last write. Only a hint; any thread.
    private long _writtenTo;

    // The time of the uncached writes since the last flush, which have done most of its work.
    private TimeSpan _writeTime;

    // Set atomically by the first Dispose.
    private bool _isClosed;

    public long LengthBytes => file.LengthBytes;

    public long? ModifiedMs => file.ModifiedMs;

    public int Read(Span<byte> buffer, long position)
    {
        ChooseReadAhead();
        long uncachedBytes = CountUncachedBytes(position, buffer.Length);
        if (uncachedBytes == 0)
        {
            _prefetch?.NoteHit(position, buffer.Length);
            return file.Read(buffer, position);
        }
        if (DiskWork.Current != DiskClass.Bulk)
        {
            int readBytes = file.Read(buffer, position);
            scheduler.NoteMoved(CountLoadedBytes(uncachedBytes, buffer.Length, readBytes));
            return readBytes;
        }
        if (!_readsAhead && scheduler.Loaders is { } loaders)
        {
            (_prefetch ??= new Prefetch(loaders, TryLoad)).NoteMiss(position, Math.Max(buffer.Length, UnitBytes));
        }
        if (buffer.Length >= UnitBytes || _readsAhead)
        {
            return ReadInSteps(buffer, position);
        }
        // Without the kernel's read-ahead, small fetches would use up the volume's IOPS.
        Load(position, UnitBytes);
        return file.Read(buffer, position);
    }

    public bool TryReadCached(Span<byte> buffer, long position)
    {
        ChooseReadAhead();
        // A read that must not block still asks the device for the missing pages. The newest ones are not worth the check.
        bool isNew = _writtenTo - position is > 0 and <= DiskScheduler.LiveFlushBytesMax;
        if (!(_readsAhead || isNew || !IsOnDevice(position, buffer.Length)) || !file.TryReadCached(buffer, position))
        {
            return false;
        }
        _prefetch?.NoteHit(position, buffer.Length);
        return true;
    }

    public void Evict(long endPosition) => file.Evict(endPosition);

    public bool CanSend(long position, int sizeBytes) => file.CanSend(position, sizeBytes);

    public int SendTo(SafeSocketHandle socket, long position, int sizeBytes) => file.SendTo(socket, position, sizeBytes);

    public void Write(ReadOnlySpan<byte> bytes, long position)
    {
        bool isSplit = MustSplit(bytes.Length);
        int at = 0;
        do
        {
            int sizeBytes = isSplit ? Math.Min(bytes.Length - at, RestOfUnit(position + at)) : bytes.Length;
            file.Write(bytes.Slice(at, sizeBytes), position + at);
            NoteWritten(position + at, sizeBytes);
            at += sizeBytes;
        } while (at < bytes.Length);
    }

    public void WriteUncached(ReadOnlySpan<byte> pages, long position)
    {
        TimeSpan started = scheduler.Now;
        file.WriteUncached(pages, position);
        _writeTime += scheduler.Now - started;
        NoteWritten(position, pages.Length);
    }

    public void Write(IReadOnlyList<ReadOnlyMemory<byte>> buffers, long position)
    {
        long sizeBytes = 0;
        for (int i = 0; i < buffers.Count; i++)
        {
            sizeBytes += buffers[i].Length;
        }
        if (MustSplit(sizeBytes))
        {
            WriteInUnits(buffers, position, position + sizeBytes);
            return;
        }
        file.Write(buffers, position);
        NoteWritten(position, sizeBytes);
    }

    public void SetLength(long lengthBytes)
    {
        file.SetLength(lengthBytes);
        unflushed.Take();
    }

    public void Flush()
    {
        long bytesMax = DiskWork.Current switch
        {
            DiskClass.Bulk => Math.Max(FlushBytesMin, scheduler.UnsteppedBytesMax),
            DiskClass.Live => DiskScheduler.LiveFlushBytesMax,
            _ => long.MaxValue,
        };
        (long unflushedBytes, TimeSpan begun) = (unflushed.SizeBytes, scheduler.Now);
        if (_pages is not null && unflushedBytes > bytesMax)
        {
            FlushGroup? group = unflushedBytes < FlushGroup.FlushBytesMax ? scheduler.FlushGroup : null;
            group?.Enter();
            try
            {
                WriteOutInSteps(_pages);
            }
            finally
            {
                group?.Leave();
            }
        }
        long restBytes = unflushed.Take().SizeBytes;
        (TimeSpan started, _writeTime) = (scheduler.Now - _writeTime, TimeSpan.Zero);
        file.Flush();
        if (unflushedBytes > 0)
        {
            scheduler.NoteFlushed(restBytes, scheduler.Now - started, isBlock: kind == FileKind.WriteAhead && restBytes > 0);
        }
        if (unflushedBytes > UnitBytes && kind == FileKind.Segment && _pages is not null)
        {
            scheduler.NoteLargeFlush(unflushedBytes, scheduler.Now - begun);
        }
    }

    public void Dispose()
    {
        file.Dispose();
        if (!Interlocked.Exchange(ref _isClosed, true))
        {
            closed();
        }
    }

    private static int RestOfUnit(long position) => UnitBytes - (int)(position % UnitBytes);

    // Pages beyond the end of the file are not cached either.
    private static long CountLoadedBytes(long uncachedBytes, int wantedBytes, int readBytes) =>
        Math.Clamp(uncachedBytes - (wantedBytes - readBytes), 0, readBytes);

    // The kernel writes a folio as a whole, and makes it as large as the write that fills it.
    private bool MustSplit(long sizeBytes) =>
        sizeBytes > 2 * UnitBytes && _pages is not null && !scheduler.IsFast && sizeBytes > scheduler.LiveWriteBytesMax;

    private bool IsOnDevice(long position, int sizeBytes) => CountUncachedBytes(position, sizeBytes) > 0;

    private long CountUncachedBytes(long position, int sizeBytes) =>
        _schedulesReads && sizeBytes >= ReadBytesMin ? _pages?.CountUncachedBytes(position, sizeBytes) ?? 0 : 0;

    // The kernel's read-ahead would fill the device's queue outside any step. Once begun, it follows a reader to the end of the file.
    private void ChooseReadAhead()
    {
        if (_schedulesReads && _pages is not null && _readsAhead != scheduler.IsFast)
        {
            _pages.AllowReadAhead(_readsAhead = scheduler.IsFast);
        }
    }

    private void NoteWritten(long position, long sizeBytes)
    {
        _writtenTo = position + sizeBytes;
        unflushed.Add(position, sizeBytes);
        if (kind == FileKind.Segment)
        {
            scheduler.NoteAppended(sizeBytes);
        }
    }

    private void WriteInUnits(IReadOnlyList<ReadOnlyMemory<byte>> buffers, long position, long end)
    {
        List<ReadOnlyMemory<byte>> unit = [];
        long at = position;
        foreach (ReadOnlyMemory<byte> buffer in buffers)
        {
            for (ReadOnlyMemory<byte> rest = buffer; !rest.IsEmpty; )
            {
                int sizeBytes = Math.Min(rest.Length, RestOfUnit(at));
                unit.Add(rest[..sizeBytes]);
                (rest, at) = (rest[sizeBytes..], at + sizeBytes);
                if (at % UnitBytes == 0 || at == end)
                {
                    file.Write(unit, position);
                    NoteWritten(position, at - position);
                    position = at;
                    unit.Clear();
                }
            }
        }
    }

    private bool TryLoad(long position, int sizeBytes)
    {
        // A fast disk has the kernel's read-ahead again.
        int leftBytes = scheduler.IsFast ? 0 : (int)Math.Clamp(file.LengthBytes - position, 0, sizeBytes);
        if (IsOnDevice(position, leftBytes))
        {
            Load(position, leftBytes);
        }
        return leftBytes == sizeBytes;
    }

    private void Load(long position, int sizeBytes)
    {
        using IMemoryOwner<byte> unused = ByteArrays.RentOwned(sizeBytes);
        ReadInSteps(unused.Memory.Span[..sizeBytes], position);
    }

    private int ReadInSteps(Span<byte> buffer, long position)
    {
        int at = 0;
        for (bool hasMore = true; hasMore && at < buffer.Length; )
        {
            DiskScheduler.Step step = scheduler.Begin(buffer.Length - at);
            long movedBytes = 0;
            try
            {
                // Another reader of the same records may have loaded them meanwhile.
                long uncachedBytes = CountUncachedBytes(position + at, step.SizeBytes);
                int readBytes = file.Read(buffer.Slice(at, step.SizeBytes), position + at);
                // With its read-ahead, the kernel has loaded the other pages a moment ago, and nothing else counts them.
                uncachedBytes = _readsAhead && uncachedBytes > 0 ? step.SizeBytes : uncachedBytes;
                movedBytes = CountLoadedBytes(uncachedBytes, step.SizeBytes, readBytes);
                (at, hasMore) = (at + readBytes, readBytes == step.SizeBytes);
            }
            finally
            {
                scheduler.End(step, movedBytes);
            }
        }
        return at;
    }

    // The flush that follows also takes all that was written meanwhile, so on a slow disk this follows the writer until little is left. A
    // writer that stays ahead is made to wait (LogDemand.MustFlush).
    private void WriteOutInSteps(IFilePages pages)
    {
        long owedBytes = unflushed.SizeBytes;
        long extraBytes = scheduler.IsFast ? 0 : 2 * scheduler.UnflushedBytesMax;
        while (
            unflushed.SizeBytes is var leftBytes
            && leftBytes > (owedBytes > 0 ? FlushBytesMin : 2 * UnitBytes)
            && owedBytes + extraBytes > 0
        )
        {
            DiskScheduler.Step step = scheduler.Begin(leftBytes);
            (long position, long sizeBytes) = unflushed.Take(step.SizeBytes);
            try
            {
                pages.WriteOut(position, (int)sizeBytes);
            }
            finally
            {
                scheduler.End(step, sizeBytes);
            }
            owedBytes -= sizeBytes;
        }
    }
}
