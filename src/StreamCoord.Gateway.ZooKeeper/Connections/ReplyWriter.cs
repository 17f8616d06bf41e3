using System.IO.Pipelines;
using StreamCoord.Gateway.ZooKeeper.Dispatch;
using StreamCoord.Protocol.ZooKeeper;
using StreamCoord.Protocol.ZooKeeper.Messages;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.ZooKeeper.Connections;

/// <summary>Encodes a connection's replies and events into the socket, at the client's pace. Unsent ones stay in the outbox.</summary>
/// <remarks>
/// Owns the write side of the pipe. Needs no lock: the outbox delivers on one thread at a time, and never during a flush. The read loop may
/// call <see cref="Begin"/> concurrently.
/// </remarks>
internal sealed class ReplyWriter(
    PipeWriter output,
    RequestWindow window,
    ZooKeeperGatewayOptions options,
    ConnectionStatistics statistics,
    LargeMessages large
) : IPacedSink
{
    /// <summary>The number of bytes encoded between flushes.</summary>
    private const int FlushBytes = 64 * 1_024;

    // The first result wins. Nothing is written afterwards.
    private readonly TaskCompletionSource<string?> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // The request between Begin and TakeRequest. Accessed only by the read loop.
    private PendingRequest? _submitting;

    // The bytes and replies encoded since the last flush, and the bytes that these replies hold in the window.
    private int _unflushedBytes;
    private int _unflushedReplies;
    private long _unflushedHeldBytes;

    // Whether the next flush is the last one, and the failure reason if there is one.
    private bool _isEnding;
    private string? _brokenReason;

    /// <summary>
    /// Completes when the last message was sent or sending is no longer possible. The result is the failure reason, or null. Faults if a
    /// message cannot be encoded.
    /// </summary>
    public Task<string?> Ended => _ended.Task;

    /// <summary>The requests in flight.</summary>
    public RequestWindow Window => window;

    /// <inheritdoc/>
    public Task Writable { get; private set; } = Task.CompletedTask;

    /// <inheritdoc/>
    public int EventsMax => options.UnsentEventsMax;

    /// <summary>Registers the request that the caller submits to the tree next. See <see cref="PendingRequest"/>.</summary>
    public void Begin(in RequestTicket ticket, object? note, ZNodeError refusal, bool endsConnection)
    {
        window.Begin(ticket.SizeBytes);
        _submitting = new PendingRequest(this, ticket, note, refusal, endsConnection);
    }

    /// <inheritdoc/>
    public IPacedRequest TakeRequest()
    {
        PendingRequest? request = _submitting;
        Invariant.Holds(request is not null);
        _submitting = null;
        return request!;
    }

    /// <summary>Writes a reply that holds the given bytes in the window.</summary>
    public void Write(PendingRequest request, ZNodeReply reply, long heldBytes)
    {
        if (Ended.IsCompleted)
        {
            return;
        }
        _unflushedReplies++;
        _unflushedHeldBytes += heldBytes;
        _isEnding = request.EndsConnection;
        if (heldBytes > LargeMessages.AnswerBytes)
        {
            Writable = FlushAsync(isWriting: true, SendLargeAsync(request, reply));
            return;
        }
        try
        {
            Advance(request.Encode(output, reply, statistics));
        }
#pragma warning disable CA1031 // Any failure must close only this connection.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            Fail(failure);
        }
    }

    /// <inheritdoc/>
    public void Event(WatchEvent watchEvent, bool replayed)
    {
        if (Ended.IsCompleted)
        {
            return;
        }
        window.StartWriting();
        statistics.Sent();
        // A replayed event has no zxid.
        var header = new ReplyHeader(Xids.Event, replayed ? new Zxid(-1) : watchEvent.Zxid, ZNodeError.Ok);
        Advance(JuteFrame.Write(output, header, new WatcherEvent((int)watchEvent.Type, WatcherEvent.SyncConnected, watchEvent.Path)));
    }

    /// <inheritdoc/>
    public void Flush()
    {
        if (!Ended.IsCompleted)
        {
            Writable = FlushAsync(isWriting: false);
        }
    }

    /// <inheritdoc/>
    public void Broken(string reason)
    {
        (_isEnding, _brokenReason) = (true, reason);
        Flush();
    }

    /// <inheritdoc/>
    public void Overflowed() =>
        _ended.TrySetResult(
            $"{options.UnsentEventsMax} events are queued because the client is not reading them "
                + $"(ZooKeeper:{nameof(ZooKeeperGatewayOptions.UnsentEventsMax)})."
        );

    private void Advance(int encodedBytes)
    {
        _unflushedBytes += encodedBytes;
        if (_isEnding || _unflushedBytes >= FlushBytes)
        {
            Writable = FlushAsync(isWriting: true);
        }
    }

    // A separate method, so that small replies do not allocate the closure.
    private async Task<FlushResult> SendLargeAsync(PendingRequest request, ZNodeReply reply) =>
        await large.SendAsync(output, request.MeasureBytes(reply), target => request.Encode(target, reply, statistics));

    // A large reply flushes the pipe itself.
    private async Task FlushAsync(bool isWriting, Task<FlushResult>? largeReply = null)
    {
        try
        {
            FlushResult flushed =
                largeReply is not null ? await largeReply
                : _unflushedBytes > 0 ? await output.FlushAsync()
                : default;
            if (flushed.IsCompleted || _isEnding)
            {
                _ended.TrySetResult(_brokenReason);
                return;
            }
            window.Release(_unflushedReplies, _unflushedHeldBytes, isWriting);
            (_unflushedBytes, _unflushedReplies, _unflushedHeldBytes) = (0, 0, 0);
        }
#pragma warning disable CA1031 // Any failure must close only this connection.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            Fail(failure);
        }
    }

    private void Fail(Exception failure) =>
        _ = failure switch
        {
            TimeoutException => _ended.TrySetResult(failure.Message),
            IOException or OperationCanceledException => _ended.TrySetResult(null),
            _ => _ended.TrySetException(failure),
        };
}
