using System.Threading.Channels;
using StreamCoord.Quorum.Raft;

namespace StreamCoord.Quorum.Network;

/// <summary>The outgoing connection to one member. Connects on demand and drops what it cannot deliver. Thread-safe.</summary>
internal sealed class PeerLink
{
    private const int QueuedMax = 8_192;
    private const int BytesPerSecondMin = 1024 * 1024;

    // TCP takes minutes to notice a cut, and then to resume. A new connection works as soon as the network does.
    private static readonly TimeSpan PingInterval = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    private readonly Channel<Envelope> _queue = Channel.CreateBounded<Envelope>(QueuedMax);
    private readonly TimeProvider _time;

    /// <summary>Starts the link. <paramref name="connect"/> receives the number of earlier attempts.</summary>
    public PeerLink(Func<int, Task<Stream>> connect, TimeProvider time, CancellationToken stop)
    {
        _time = time;
        Stopped = Task.Run(() => RunAsync(connect, stop), CancellationToken.None);
    }

    public Task Stopped { get; }

    public void Send(Envelope envelope) => _queue.Writer.TryWrite(envelope);

    private async Task RunAsync(Func<int, Task<Stream>> connect, CancellationToken stop)
    {
        for (int attempt = 0; await _queue.Reader.WaitToReadAsync(stop); attempt++)
        {
            try
            {
                await using Stream stream = await connect(attempt);
                await WriteAllAsync(stream, stop);
            }
            catch (Exception failure) when (Frames.IsConnectionFailure(failure))
            {
                while (_queue.Reader.TryRead(out _)) { }
                await Task.Delay(RetryDelay, _time, stop);
            }
        }
    }

    private async Task WriteAllAsync(Stream stream, CancellationToken stop)
    {
        long pingedAt = _time.GetTimestamp();
        await foreach (Envelope envelope in _queue.Reader.ReadAllAsync(stop))
        {
            byte[] frame = Frames.Encode(envelope, QuorumJson.Default.Envelope);
            TimeSpan timeout = PingInterval + TimeSpan.FromSeconds(frame.Length / BytesPerSecondMin);
            await stream.WriteAsync(frame, stop).AsTask().WaitAsync(timeout, _time, stop);
            if (_time.GetElapsedTime(pingedAt) > PingInterval)
            {
                await PingAsync(stream, stop).WaitAsync(timeout, _time, stop);
                pingedAt = _time.GetTimestamp();
            }
        }
    }

    private static async Task PingAsync(Stream stream, CancellationToken stop)
    {
        await stream.WriteAsync(Frames.Ping, stop);
        await Frames.ReadAsync(stream, 0, stop);
    }
}
