using System.Net.Sockets;
using StreamCoord.Memory;
using StreamCoord.Threads;

namespace StreamCoord.Sockets;

/// <summary>
/// A non-blocking socket whose reads and writes resume on <see cref="NetworkThreads"/>. Supports one reader and one writer at a time,
/// through the asynchronous methods only. Any thread may dispose it, which fails them with an <see cref="IOException"/>.
/// </summary>
internal sealed class PolledStream : NetworkStream, IGatheringStream
{
    /// <summary>After this many reads without a wait, the connection queues for a thread again, so that it cannot starve others.</summary>
    private const int ReadsInTurnMax = 64;

    /// <summary>A read of a frame's length, or an empty one, takes this much from the socket. A small frame then needs one call.</summary>
    private const int AheadBytes = 4 * 1024;

    private const int PoolReadBytesMax = 8 * 1024;

    private readonly Epoll _epoll;
    private readonly int _id;
    private readonly Action _disposed;

    // Guards the three fields below. Also held while arming, because each request replaces the previous one.
    private readonly Lock _lock = new();
    private TaskCompletionSource? _readable;
    private TaskCompletionSource? _writable;
    private bool _isDisposed;

    // Changed only by the reader, and not while it waits. _ahead has a pooled array only while it has bytes.
    private int _readsInTurn;
    private ArraySegment<byte> _ahead;

    // True if the last receive left the socket empty.
    private bool _isDrained;

    public PolledStream(Socket socket, Epoll epoll, int id, Action disposed)
        : base(socket, ownsSocket: true)
    {
        (_epoll, _id, _disposed) = (epoll, id, disposed);
        socket.Blocking = false;
        epoll.Add(socket.SafeHandle, id);
    }

    // A reader that has read ahead only waits for its turn. Room to write brings that about, even if nothing more arrives.
    private Readiness ReaderNeeds =>
        _readable is null ? Readiness.None
        : _ahead.Count > 0 ? Readiness.Read | Readiness.Write
        : Readiness.Read;

    /// <summary>Reads what has arrived. With an empty buffer, waits until there is something to read.</summary>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        // Another look at an empty socket pays only before a flush, which a request that has just arrived can share.
        bool waitsFirst = ++_readsInTurn > ReadsInTurnMax || (_isDrained && !SpareThreads.IsBorrowed && _ahead.Count == 0);
        // A reader that has waited for something else resumes on the pool, where its bulk would delay grains and so znodes.
        waitsFirst |= buffer.Length > PoolReadBytesMax && _ahead.Count == 0 && Thread.CurrentThread.IsThreadPoolThread;
        int? count = waitsFirst ? null : TryReceiveExpected(buffer.Span);
        while (count is null)
        {
            _readsInTurn = 0;
            await WaitAsync(ref _readable, cancellationToken).ConfigureAwait(false);
            count = TryReceive(buffer.Span);
        }
        return count.Value;
    }

    /// <summary>Returns the next byte without taking it, or 0 at the end. Call it after an empty read.</summary>
    public byte Peek() => _ahead.Count > 0 ? _ahead[0] : default;

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        while ((buffer = buffer[(TrySend(buffer.Span) ?? 0)..]).Length > 0)
        {
            await WaitWritableAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    public async ValueTask WriteAsync(List<ArraySegment<byte>> pieces)
    {
        while (!RemoveSent(pieces, TrySend(pieces) ?? 0))
        {
            await WaitWritableAsync(CancellationToken.None).ConfigureAwait(false);
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    /// <summary>Waits until the socket has room or has failed. For a writer that sends by other means.</summary>
    public Task WaitWritableAsync(CancellationToken cancellationToken) => WaitAsync(ref _writable, cancellationToken);

    /// <summary>Runs the writer and the reader on this thread, if they wait for what is ready.</summary>
    public void Resume(Readiness ready)
    {
        TaskCompletionSource? reader;
        TaskCompletionSource? writer;
        lock (_lock)
        {
            reader = (ready & ReaderNeeds) == 0 ? null : Interlocked.Exchange(ref _readable, null);
            writer = (ready & Readiness.Write) == 0 ? null : Interlocked.Exchange(ref _writable, null);
            Arm();
        }
        writer?.SetResult();
        reader?.SetResult();
    }

    protected override void Dispose(bool disposing)
    {
        lock (_lock)
        {
            if (_isDisposed || !disposing)
            {
                return;
            }
            _isDisposed = true;
        }
        _disposed();
        base.Dispose(disposing);
        // On another thread, because the caller may hold a lock.
        ThreadPool.UnsafeQueueUserWorkItem(static stream => stream.Resume(Readiness.Read | Readiness.Write), this, preferLocal: false);
    }

    private static int? Check(int count, SocketError error) =>
        error switch
        {
            SocketError.Success => count,
            SocketError.WouldBlock => null,
            _ => throw Failed(new SocketException((int)error)),
        };

    // Returns true if nothing is left.
    private static bool RemoveSent(List<ArraySegment<byte>> pieces, int sentBytes)
    {
        int whole = 0;
        while (whole < pieces.Count && pieces[whole].Count <= sentBytes)
        {
            sentBytes -= pieces[whole++].Count;
        }
        pieces.RemoveRange(0, whole);
        if (pieces.Count > 0)
        {
            pieces[0] = pieces[0][sentBytes..];
        }
        return pieces.Count == 0;
    }

    private static IOException Failed(Exception cause) => new($"The connection is closed: {cause.Message}", cause);

    // This thread would otherwise wait for the same requests, while each of them wakes another thread.
    private int? TryReceiveExpected(Span<byte> buffer)
    {
        int? count;
        while ((count = TryReceive(buffer)) is null && SpareThreads.ExpectsMore())
        {
            Thread.Yield();
        }
        return count;
    }

    private int? TryReceive(Span<byte> buffer)
    {
        if (_ahead.Count == 0)
        {
            if (buffer.Length > sizeof(int))
            {
                return TryReceiveDirectly(buffer);
            }
            byte[] array = ByteArrays.Rent(AheadBytes);
            int? received = TryReceiveDirectly(array);
            if (received is not > 0)
            {
                ByteArrays.Return(array);
                return received;
            }
            _ahead = new(array, 0, received.Value);
        }
        int count = Math.Min(buffer.Length, _ahead.Count);
        _ahead.AsSpan(0, count).CopyTo(buffer);
        if ((_ahead = _ahead[count..]).Count == 0)
        {
            ByteArrays.Return(_ahead.Array!);
            _ahead = default;
        }
        return count < buffer.Length && !_isDrained ? count + (TryReceiveDirectly(buffer[count..]) ?? 0) : count;
    }

    private int? TryReceiveDirectly(Span<byte> buffer)
    {
        try
        {
            int? count = Check(Socket.Receive(buffer, SocketFlags.None, out SocketError error), error);
            _isDrained = count != buffer.Length;
            return count;
        }
        catch (ObjectDisposedException closed)
        {
            throw Failed(closed);
        }
    }

    private int? TrySend(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return Check(Socket.Send(bytes, SocketFlags.None, out SocketError error), error);
        }
        catch (ObjectDisposedException closed)
        {
            throw Failed(closed);
        }
    }

    private int? TrySend(List<ArraySegment<byte>> pieces)
    {
        try
        {
            return Check(Socket.Send(pieces, SocketFlags.None, out SocketError error), error);
        }
        catch (ObjectDisposedException closed)
        {
            throw Failed(closed);
        }
    }

    // A cancelled wait leaves its source in place for the next one.
    private Task WaitAsync(ref TaskCompletionSource? waiter, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            if (_isDisposed)
            {
                throw Failed(new SocketException((int)SocketError.OperationAborted));
            }
            waiter ??= new TaskCompletionSource();
            Arm();
            return waiter.Task.WaitAsync(cancellationToken);
        }
    }

    private void Arm()
    {
        Readiness wanted = ReaderNeeds | (_writable is null ? Readiness.None : Readiness.Write);
        if (wanted != Readiness.None && !_isDisposed)
        {
            _epoll.Arm(Socket.SafeHandle, _id, wanted);
        }
    }
}
