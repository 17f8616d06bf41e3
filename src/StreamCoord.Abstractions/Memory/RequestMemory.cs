namespace StreamCoord.Memory;

/// <summary>
/// The silo's memory budget for requests, responses and streams. A request that needs more than <see cref="UncountedBytes"/> reserves it
/// first and releases it afterwards. Thread-safe.
/// </summary>
/// <remarks>
/// Reservations wait until they fit in <see cref="BytesMax"/>, except that one request above <see cref="LargeBytesMax"/> is admitted when
/// little else is reserved. Requests up to <see cref="SmallBytesMax"/> can use the whole budget and have priority, so that large requests
/// cannot starve them.
/// </remarks>
/// <param name="bytesMax">The total budget.</param>
/// <param name="patience">How long a request waits for memory, and how long a client may stall while others wait for its memory.</param>
internal sealed class RequestMemory(long bytesMax, TimeSpan patience)
{
    /// <summary>The memory a connection may use without a reservation: 64 KiB, one socket block.</summary>
    public const int UncountedBytes = 64 * 1024;

    /// <summary>The limit for a small request: 1 MiB, about a topic's default maximum batch size.</summary>
    public const int SmallBytesMax = 1024 * 1024;

    /// <summary>The largest batch read from a log without a prior reservation: 2 MiB, twice a topic's default maximum.</summary>
    public const int BatchBytesMax = 2 * SmallBytesMax;

    /// <summary>The default time that a request waits for memory.</summary>
    public static readonly TimeSpan DefaultPatience = TimeSpan.FromSeconds(10);

    // Guards both FIFO queues. A cancelled waiter is removed when it reaches the head.
    private readonly Lock _gate = new();
    private readonly Queue<Waiter> _small = new();
    private readonly Queue<Waiter> _large = new();

    // The reserved bytes. Updated with Interlocked, so the fast path needs no lock.
    private long _takenBytes;

    // The total length of both queues. Changed under _gate; read without it.
    private int _waitingCount;

    /// <summary>
    /// A quarter of the memory available to the process (the machine, container or heap limit). Pools retain another quarter, and the rest
    /// is for the silo itself.
    /// </summary>
    public static long DefaultBytesMax => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 4;

    /// <summary>The total budget.</summary>
    public long BytesMax => bytesMax;

    /// <summary>The part of the budget available to large requests.</summary>
    public long LargeBytesMax => bytesMax - (bytesMax / 4);

    /// <summary>The size limit for a response that can be shortened: a fraction of the free budget, so that many fit at once.</summary>
    public long AnswerBytesMax => Math.Max(UncountedBytes, (LargeBytesMax - TakenBytes) / 32);

    /// <summary>How long a request waits for memory, and how long a client may stall while others wait for its memory.</summary>
    public TimeSpan Patience => patience;

    /// <summary>True while a request waits for memory.</summary>
    public bool IsShort => Volatile.Read(ref _waitingCount) > 0;

    /// <summary>The bytes currently reserved.</summary>
    public long TakenBytes => Volatile.Read(ref _takenBytes);

    /// <summary>Reserves memory, waiting until it is available.</summary>
    /// <exception cref="OperationCanceledException">The wait was cancelled; nothing is reserved.</exception>
    public Task TakeAsync(long sizeBytes, CancellationToken stop)
    {
        bool mayPass = sizeBytes <= SmallBytesMax || Volatile.Read(ref _waitingCount) == 0;
        return mayPass && TryAdd(sizeBytes) ? Task.CompletedTask : WaitAsync(new Waiter(sizeBytes), stop);
    }

    /// <summary>
    /// Accounts for a response that is already allocated, without waiting. It must fit in <see cref="AnswerBytesMax"/> unless it is a
    /// single larger batch.
    /// </summary>
    public void Take(long sizeBytes) => Interlocked.Add(ref _takenBytes, sizeBytes);

    /// <summary>
    /// Waits for client I/O while a request holds memory. Returns false if the client stalls too long while others wait for memory; the
    /// caller then aborts the request.
    /// </summary>
    public async Task<bool> AwaitClientAsync(Task client, TimeProvider time)
    {
        while (!client.IsCompleted)
        {
            await client.WaitAsync(patience, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!client.IsCompleted && IsShort)
            {
                return false;
            }
        }
        return true;
    }

    /// <summary>Releases reserved memory.</summary>
    public void Return(long sizeBytes)
    {
        Interlocked.Add(ref _takenBytes, -sizeBytes);
        if (Volatile.Read(ref _waitingCount) > 0)
        {
            Admit();
        }
    }

    private async Task WaitAsync(Waiter waiter, CancellationToken stop)
    {
        lock (_gate)
        {
            (waiter.SizeBytes <= SmallBytesMax ? _small : _large).Enqueue(waiter);
            Interlocked.Increment(ref _waitingCount);
        }
        // Memory may have been released before the waiter was queued.
        Admit();
        using (stop.UnsafeRegister(static (state, token) => ((Waiter)state!).Granted.TrySetCanceled(token), waiter))
        {
            try
            {
                await waiter.Granted.Task;
            }
            catch (OperationCanceledException)
            {
                // The next waiter may need less.
                Admit();
                throw;
            }
        }
    }

    private void Admit()
    {
        lock (_gate)
        {
            Admit(_small);
            Admit(_large);
        }
    }

    private void Admit(Queue<Waiter> waiting)
    {
        while (waiting.TryPeek(out Waiter? next))
        {
            if (!next.Granted.Task.IsCanceled)
            {
                if (!TryAdd(next.SizeBytes))
                {
                    return;
                }
                if (!next.Granted.TrySetResult())
                {
                    // The waiter was cancelled concurrently.
                    Interlocked.Add(ref _takenBytes, -next.SizeBytes);
                }
            }
            waiting.Dequeue();
            Interlocked.Decrement(ref _waitingCount);
        }
    }

    private bool TryAdd(long sizeBytes)
    {
        long limit = sizeBytes <= SmallBytesMax ? bytesMax : LargeBytesMax;
        while (true)
        {
            long taken = Volatile.Read(ref _takenBytes);
            bool fits = taken + sizeBytes <= limit || (sizeBytes > limit && taken <= bytesMax - LargeBytesMax);
            if (!fits)
            {
                return false;
            }
            if (Interlocked.CompareExchange(ref _takenBytes, taken + sizeBytes, taken) == taken)
            {
                return true;
            }
        }
    }

    private sealed class Waiter(long sizeBytes)
    {
        public long SizeBytes => sizeBytes;

        public TaskCompletionSource Granted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
