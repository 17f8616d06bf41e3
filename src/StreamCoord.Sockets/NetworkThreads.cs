using System.Collections.Concurrent;
using System.Net.Sockets;
using StreamCoord.Threads;

namespace StreamCoord.Sockets;

/// <summary>
/// Threads that wait for sockets and then run their readers and writers, without passing them to the thread pool (ADR 0028). Thread-safe.
/// Like the thread pool, they live as long as the process.
/// </summary>
/// <remarks>
/// Any thread takes any socket, one event at a time, so a slow request delays no other connection. Up to half of the threads may be
/// borrowed for disk writes. Further threads can be on <see cref="Standby"/>.
/// </remarks>
internal sealed class NetworkThreads(string name, int threadCount, int standbyCount = 0)
{
    private readonly ConcurrentDictionary<int, PolledStream> _streams = new();
    private readonly SpareThreads _spare = new(threadCount / 2);
    private readonly Standby? _standby = standbyCount > 0 ? new(threadCount) : null;

    // Guards the start of the threads, which may fail for lack of file descriptors and is then repeated.
    private readonly Lock _starting = new();
    private Epoll? _epoll;
    private int _lastId;

    /// <summary>False where there is no epoll. Connections then use the thread pool.</summary>
    public static bool IsSupported => OperatingSystem.IsLinux();

    /// <summary>The buffer that a connection's pipe holds while it has bytes. The default holds a whole replication call.</summary>
    public int WriteBufferBytes { get; init; } = 512 * 1024;

    /// <summary>Returns a stream that owns a connected socket. The socket must not have been used asynchronously.</summary>
    public NetworkStream Adopt(Socket socket)
    {
        if (!IsSupported)
        {
            return new NetworkStream(socket, ownsSocket: true);
        }
        Epoll epoll = EnsureStarted();
        int id;
        // The counter may wrap around to the id of an old connection.
        do
        {
            id = Interlocked.Increment(ref _lastId);
        } while (_streams.ContainsKey(id));
        return _streams[id] = new PolledStream(socket, epoll, id, disposed: () => _streams.TryRemove(id, out _));
    }

    private Epoll EnsureStarted()
    {
        lock (_starting)
        {
            if (_epoll is null)
            {
                _epoll = new Epoll();
                for (int i = 0; i < threadCount + standbyCount; i++)
                {
                    new Thread(Run) { Name = $"{name}-{i}", IsBackground = true }.UnsafeStart();
                }
            }
            return _epoll;
        }
    }

    private void Run()
    {
        while (true)
        {
            _standby?.AwaitNeed();
            do
            {
                ResumeNext();
            } while (_standby?.TryRetire() != true);
        }
    }

    // A method of its own, so that a waiting thread does not keep the last connection alive.
    private void ResumeNext()
    {
        _standby?.BeginWait();
        (int id, Readiness ready) = _epoll!.Wait();
        _standby?.EndWait();
        _spare.Offer();
        _streams.GetValueOrDefault(id)?.Resume(ready);
        _spare.RunBorrowed();
    }
}
