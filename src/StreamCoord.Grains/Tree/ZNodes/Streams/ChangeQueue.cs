using Orleans.Providers.Streams.Common;
using Orleans.Streams;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes.Streams;

/// <summary>
/// Exposes the tree's log as an Orleans stream queue. Each subscriber has its own <see cref="ChangeCursor"/>, filled from the log on
/// demand, so nothing is read or cached without subscribers.
/// </summary>
/// <remarks>
/// Owns the cursors. Called only in the turns of one Orleans pulling agent; calls may interleave at awaits. The queue's messages carry no
/// data: they only make the agent poll the cursors.
/// </remarks>
internal sealed class ChangeQueue(TreeFeed feed, TreeHistory history) : IQueueAdapterReceiver, IQueueCache
{
    /// <summary>The only stream.</summary>
    public StreamId Stream { get; } = StreamId.Create(ZNodeChanges.Namespace, ZNodeChanges.Key);

    private readonly TaskCompletionSource _stopped = NewSignal();
    private readonly List<ChangeCursor> _cursors = [];

    // Completed and replaced whenever a cursor is added or removed.
    private TaskCompletionSource _cursorsChanged = NewSignal();

    // True once the first message has been returned.
    private bool _isAnnounced;

    /// <inheritdoc/>
    public Task Initialize(TimeSpan timeout) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task<IList<IBatchContainer>> GetQueueMessagesAsync(int maxCount) => GetQueueMessagesAsync(maxCount, CancellationToken.None);

    /// <summary>Waits until a cursor has changes, even without subscribers. The agent's timer does not fire meanwhile.</summary>
    public async Task<IList<IBatchContainer>> GetQueueMessagesAsync(int maxCount, CancellationToken cancellationToken)
    {
        await feed.Loaded;
        if (!_isAnnounced)
        {
            // The first message makes Orleans register the stream and attach its subscribers.
            _isAnnounced = true;
            return [Call()];
        }
        while (!cancellationToken.IsCancellationRequested && !_stopped.Task.IsCompleted)
        {
            bool hasFilled = false;
            foreach (ChangeCursor cursor in _cursors.ToArray())
            {
                hasFilled |= await cursor.TryFillAsync(history, NextOffset());
            }
            if (hasFilled)
            {
                return [Call()];
            }
            if (_cursors.Exists(cursor => !cursor.IsEmpty))
            {
                // A subscriber is busy; the agent will poll again.
                break;
            }
            await WaitAsync(cancellationToken);
        }
        return [];
    }

    /// <inheritdoc/>
    public Task MessagesDeliveredAsync(IList<IBatchContainer> messages) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task Shutdown(TimeSpan timeout)
    {
        _stopped.TrySetResult();
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public int GetMaxAddCount() => 1;

    /// <inheritdoc/>
    public void AddToCache(IList<IBatchContainer> messages) { }

    /// <inheritdoc/>
    public bool TryPurgeFromCache(out IList<IBatchContainer> purgedItems)
    {
        purgedItems = [];
        return false;
    }

    /// <inheritdoc/>
    public bool IsUnderPressure() => false;

    /// <inheritdoc/>
    public IQueueCacheCursor GetCacheCursor(StreamId streamId, StreamSequenceToken? token)
    {
        ChangeCursor cursor = token is null
            ? ChangeCursor.At(this, NextOffset())
            : ChangeCursor.After(this, new Zxid(token.SequenceNumber), token.EventIndex);
        _cursors.Add(cursor);
        SignalChange();
        return cursor;
    }

    /// <summary>Removes a cursor whose subscriber has left.</summary>
    public void Remove(ChangeCursor cursor)
    {
        _cursors.Remove(cursor);
        SignalChange();
    }

    // Subscribers from before a restart start after this token, so they receive every change since startup.
    private TransactionMessage Call() => new(Stream, [], 0, new EventSequenceTokenV2(feed.LoadedZxid.Value, int.MaxValue));

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private Offset NextOffset()
    {
        lock (feed.Tree.Gate)
        {
            return feed.Tree.NextOffset;
        }
    }

    private void SignalChange()
    {
        _cursorsChanged.TrySetResult();
        _cursorsChanged = NewSignal();
    }

    // All cursors are at the log end, so they all wait for the same transaction.
    private async Task WaitAsync(CancellationToken cancellationToken)
    {
        Task more =
            _cursors.Count == 0 ? _cursorsChanged.Task : feed.WaitOffsetAsync(new Offset(_cursors.Min(cursor => cursor.Next.Value) + 1));
        try
        {
            await await Task.WhenAny(more, _cursorsChanged.Task, _stopped.Task).WaitAsync(cancellationToken);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The silo is stopping, or another silo is taking over the queue.
        }
    }
}
