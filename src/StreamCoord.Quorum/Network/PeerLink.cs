using System.Runtime.CompilerServices;
using System.Threading.Channels;
using StreamCoord.Quorum.Raft;

namespace StreamCoord.Quorum.Network;

/// <summary>The outgoing connection to one member. Connects on demand and drops what it cannot deliver. Thread-safe.</summary>
internal sealed class PeerLink
{
    private const int QueuedMax = 8_192;
    private const int BytesPerSecondMin = 1024 * 1024;

    private static readonly TimeSpan WriteTimeoutMin = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    // An idle link sends a small message on the caller's thread, without blocking.
    private readonly Channel<Envelope> _queue = Channel.CreateBounded<Envelope>(
        new BoundedChannelOptions(QueuedMax) { AllowSynchronousContinuations = true }
    );
    private readonly TimeProvider _time;

    /// <summary>Starts the link. <paramref name="connect"/> receives the number of earlier attempts.</summary>
    public PeerLink(Func<int, Task<Stream>> connect, TimeProvider time, CancellationToken stop)
    {
        _time = time;
        Stopped = Task.Run(() => RunAsync(connect, stop), CancellationToken.None);
    }

    public Task Stopped { get; }

    public void Send(Envelope envelope) => _queue.Writer.TryWrite(envelope);

    // No await may capture the scheduler: the loop can be running inside a grain's call to Send.
    private async Task RunAsync(Func<int, Task<Stream>> connect, CancellationToken stop)
    {
        // The waits are not cancelable, because a channel resumes such a reader on the thread pool.
        using CancellationTokenRegistration stopping = stop.Register(() => _queue.Writer.TryComplete());
        for (int attempt = 0; await _queue.Reader.WaitToReadAsync(CancellationToken.None).ConfigureAwait(false); attempt++)
        {
            await LeaveSenderAsync();
            try
            {
                using Stream stream = await connect(attempt).ConfigureAwait(false);
                await WriteAllAsync(stream, stop).ConfigureAwait(false);
            }
            catch (Exception failure) when (Frames.IsConnectionFailure(failure))
            {
                while (_queue.Reader.TryRead(out _)) { }
                await Task.Delay(RetryDelay, _time, stop).ConfigureAwait(false);
            }
        }
    }

    private async Task WriteAllAsync(Stream stream, CancellationToken stop)
    {
        await foreach (Envelope envelope in _queue.Reader.ReadAllAsync(CancellationToken.None).ConfigureAwait(false))
        {
            // The sender holds the member's lock, so rows are encoded on another thread.
            if (envelope.Message is Message.Propose or Message.Append { Entries.Count: > 0 } or Message.Append { Snapshot: not null })
            {
                await LeaveSenderAsync();
            }
            byte[] frame = Frames.Encode(envelope, QuorumJson.Default.Envelope);
            TimeSpan timeout = WriteTimeoutMin + TimeSpan.FromSeconds(frame.Length / BytesPerSecondMin);
            await stream.WriteAsync(frame, stop).AsTask().WaitAsync(timeout, _time, stop).ConfigureAwait(false);
        }
    }

    private static ConfiguredTaskAwaitable LeaveSenderAsync() => Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
}
