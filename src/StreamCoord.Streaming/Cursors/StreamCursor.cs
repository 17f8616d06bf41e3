using Orleans.Streams;

namespace StreamCoord.Streaming.Cursors;

/// <summary>
/// One subscriber's position in a stream. Reports errors to the subscriber by throwing. Orleans then requests a new cursor in the same
/// turn, and <see cref="TryRevive"/> returns this one again. Called only on the queue's pulling agent.
/// </summary>
internal abstract class StreamCursor(ICallingQueue queue, StreamId stream) : IQueueCacheCursor
{
    private IBatchContainer? _current;

    /// <summary>The stream.</summary>
    public StreamId Stream => stream;

    /// <summary>Set if the subscriber's last token, up to which Orleans first skips, says nothing about this cursor's events.</summary>
    public bool IsReplaced { get; set; }

    /// <inheritdoc/>
    public bool MoveNext()
    {
        if (IsReplaced)
        {
            // Return nothing while Orleans skips ahead to the last token: after a log truncation, new events can have lower tokens.
            IsReplaced = false;
            queue.Call(stream);
            return false;
        }
        try
        {
            _current = Take();
        }
        catch (Exception)
        {
            queue.Thrown = this;
            throw;
        }
        return _current is not null;
    }

    /// <inheritdoc/>
    public IBatchContainer GetCurrent(out Exception? exception)
    {
        exception = null;
        return _current!;
    }

    /// <inheritdoc/>
    public void Refresh(StreamSequenceToken token) { }

    /// <inheritdoc/>
    public void RecordDeliveryFailure() { }

    /// <inheritdoc/>
    public abstract void Dispose();

    /// <summary>Resumes and returns the stream's cursor that has just thrown, or returns null.</summary>
    public static StreamCursor? TryRevive(ICallingQueue queue, StreamId stream)
    {
        if (queue.Thrown is not { } thrown || thrown.Stream != stream)
        {
            return null;
        }
        queue.Thrown = null;
        thrown.IsReplaced = true;
        thrown.Revive();
        return thrown;
    }

    /// <summary>Marks the previous batch as delivered and returns the next, or null if none is available.</summary>
    /// <exception cref="Exception">An error for the subscriber, thrown once.</exception>
    protected abstract IBatchContainer? Take();

    /// <summary>Reactivates the cursor after Orleans has disposed it.</summary>
    protected abstract void Revive();
}
