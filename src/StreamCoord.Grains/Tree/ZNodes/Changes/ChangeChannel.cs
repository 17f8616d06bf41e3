using System.Threading.Channels;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes.Changes;

/// <summary>
/// Buffers a connection's watch events until they are written. On overflow the channel fails and the reader must restart. One writer at a
/// time, one reader.
/// </summary>
internal sealed class ChangeChannel(int changesMax) : IConnectionSink
{
    private readonly Channel<WatchEvent> _changes = Channel.CreateBounded<WatchEvent>(
        new BoundedChannelOptions(changesMax) { SingleReader = true, SingleWriter = true }
    );
    private readonly TaskCompletionSource<ZNodeReply> _armed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The changes, in order.</summary>
    public ChannelReader<WatchEvent> Changes => _changes.Reader;

    /// <summary>The response to the AddWatch request. Every change after its zxid is delivered.</summary>
    public Task<ZNodeReply> Armed => _armed.Task;

    /// <inheritdoc/>
    public void Event(WatchEvent watchEvent, bool replayed)
    {
        if (!_changes.Writer.TryWrite(watchEvent))
        {
            Broken("Znodes are changing faster than the change feed can write.");
        }
    }

    /// <inheritdoc/>
    public void Reply(long tag, ZNodeReply reply) => _armed.TrySetResult(reply);

    /// <inheritdoc/>
    public void Flush()
    {
        // Nothing to do: each change wakes the reader.
    }

    /// <inheritdoc/>
    public void Broken(string reason)
    {
        _armed.TrySetResult(ZNodeReply.Refused(ZNodeError.ConnectionLoss, reason));
        _changes.Writer.TryComplete(new CoordinationUnavailableException(reason));
    }
}
