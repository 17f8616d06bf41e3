using System.Threading.Channels;

namespace StreamCoord.ZNodes;

/// <summary>
/// Buffers a connection's watch events in a bounded queue until the client reads them. Never blocks the connection: on overflow the stream
/// ends, and the client can resume from its last event. One writer thread at a time, one reader.
/// </summary>
internal sealed class WatchFeed(int itemsMax) : IConnectionSink
{
    /// <summary>The tag of the request that arms the watch.</summary>
    public const long ArmTag = 1;

    /// <summary>The tag of heartbeat requests.</summary>
    public const long LifeTag = 2;

    private readonly Channel<WatchItem> _items = Channel.CreateBounded<WatchItem>(
        new BoundedChannelOptions(itemsMax) { SingleReader = true, SingleWriter = true }
    );
    private readonly TaskCompletionSource<ZNodeReply> _armed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Events and heartbeats, in order. Completes when the connection fails or the queue overflows.</summary>
    public ChannelReader<WatchItem> Items => _items.Reader;

    /// <summary>The reply to the request that arms the watch.</summary>
    public Task<ZNodeReply> Armed => _armed.Task;

    /// <summary>The reason the feed ended; null while it is open.</summary>
    public string? EndReason { get; private set; }

    public void Event(WatchEvent watchEvent, bool replayed)
    {
        if (!_items.Writer.TryWrite(new WatchItem(watchEvent, watchEvent.Zxid)))
        {
            End("The client is too slow to keep up with znode changes.");
        }
    }

    public void Reply(long tag, ZNodeReply reply)
    {
        if (tag == ArmTag)
        {
            _armed.TrySetResult(reply);
        }
        else if (reply.IsOk)
        {
            _items.Writer.TryWrite(new WatchItem(null, reply.Zxid));
        }
        else
        {
            End(reply.Message ?? $"The watch was lost: {reply.Error}.");
        }
    }

    public void Flush()
    {
        // Nothing to flush: each item wakes the reader.
    }

    public void Broken(string reason)
    {
        _armed.TrySetResult(ZNodeReply.Refused(ZNodeError.ConnectionLoss, reason));
        End(reason);
    }

    private void End(string reason)
    {
        EndReason ??= reason;
        _items.Writer.TryComplete();
    }
}

/// <summary>An event, or if null a heartbeat, which means that all events up to its zxid were delivered.</summary>
/// <param name="Event">The event.</param>
/// <param name="Zxid">The event's transaction, or the last one that the heartbeat covers.</param>
internal readonly record struct WatchItem(WatchEvent? Event, Zxid Zxid);
