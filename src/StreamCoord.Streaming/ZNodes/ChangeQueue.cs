using Orleans.Streams;
using StreamCoord.Streaming.Cursors;
using StreamCoord.Streaming.Diagnostics;
using StreamCoord.ZNodes;

namespace StreamCoord.Streaming.ZNodes;

/// <summary>
/// Exposes znode changes as an Orleans stream queue, with one stream per configured path. Watches only wake the queue. Changes are read
/// from the tree's log at each subscriber's own position, so a slow subscriber does not delay others. The queue messages returned to
/// Orleans only prompt it to poll a stream's cursors.
/// </summary>
/// <remarks>
/// All calls and background work run on the queue's pulling agent, so there are no locks. Calls can interleave at awaits. Invariants:
/// _known &lt;= _looked, and _taken &lt;= _looked.
/// </remarks>
internal sealed class ChangeQueue(ZNodeStreamContext context) : IQueueAdapterReceiver, IQueueCache, ICallingQueue
{
    private const int ChangesPerRead = 1_000;

    /// <summary>How often the queue saves a checkpoint, and polls if no watch fires.</summary>
    private static readonly TimeSpan CheckpointInterval = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    private readonly List<ChangeCursor> _cursors = [];
    private readonly HashSet<StreamId> _calls = [];
    private TaskCompletionSource _woken = NewSignal();
    private TreeListener? _listener;
    private IStreamQueueCheckpointer<string>? _checkpoints;
    private long _savedAt;

    // _known is the last zxid announced to the agent, _looked the last one polled, and _taken the last one that all subscribers had
    // consumed at the previous checkpoint.
    private Zxid _known;
    private Zxid _looked;
    private Zxid _taken;

    /// <inheritdoc/>
    public StreamCursor? Thrown { get; set; }

    /// <inheritdoc/>
    public Task Initialize(TimeSpan timeout) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task<IList<IBatchContainer>> GetQueueMessagesAsync(int maxCount) => GetQueueMessagesAsync(maxCount, CancellationToken.None);

    /// <summary>Waits until there is a reason to poll cursors.</summary>
    public async Task<IList<IBatchContainer>> GetQueueMessagesAsync(int maxCount, CancellationToken cancellationToken)
    {
        // The streams announced by the previous call have their cursors by now.
        (_known, Thrown) = (_looked, null);
        _cursors.RemoveAll(cursor => cursor.HasEnded);
        try
        {
            while (_calls.Count == 0)
            {
                if (_listener is not null)
                {
                    await WaitAsync(cancellationToken);
                }
                await TryLookAsync(cancellationToken);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The silo is shutting down, or another silo is taking over the queue.
            return [];
        }
        IBatchContainer[] calls = [.. _calls.Select(stream => new ChangeBatch(stream, null, ChangePlace.Behind(_known).Token))];
        _calls.Clear();
        return calls;
    }

    /// <inheritdoc/>
    public Task MessagesDeliveredAsync(IList<IBatchContainer> messages) => Task.CompletedTask;

    /// <summary>Saves the delivery position and stops reading.</summary>
    public async Task Shutdown(TimeSpan timeout)
    {
        // Must run before the first await: Orleans disposed all cursors in this turn, and their unconsumed changes must still count.
        Zxid taken = FindTaken();
        await CloseAsync();
        if (_checkpoints is { } checkpoints)
        {
            using var late = new CancellationTokenSource(timeout, context.Time);
            Save(checkpoints, taken);
            await checkpoints.FlushAsync(late.Token);
        }
    }

    /// <inheritdoc/>
    public int GetMaxAddCount() => context.Options.Paths.Count;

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
    public IQueueCacheCursor GetCacheCursor(StreamId streamId, StreamSequenceToken? token) =>
        StreamCursor.TryRevive(this, streamId) ?? Follow(streamId, token is null ? ChangePlace.Behind(_known) : ChangePlace.Of(token));

    /// <inheritdoc/>
    public QueueCacheCursorResult<IQueueCacheCursor> TryGetCacheCursorAtPosition(
        StreamId streamId,
        StreamSubscriptionStartPosition startPosition
    ) =>
        startPosition == StreamSubscriptionStartPosition.Latest
            ? QueueCacheCursorResult<IQueueCacheCursor>.FromCursor(GetCacheCursor(streamId, null))
            : QueueCacheCursorResult<IQueueCacheCursor>.NotSupported;

    /// <inheritdoc/>
    public void Call(StreamId stream)
    {
        _calls.Add(stream);
        Wake();
    }

    /// <summary>Triggers a poll for changes.</summary>
    public void Wake() => _woken.TrySetResult();

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private ChangeCursor Follow(StreamId stream, ChangePlace from)
    {
        var cursor = new ChangeCursor(this, stream, from);
        _cursors.Add(cursor);
        Wake();
        return cursor;
    }

    private async Task WaitAsync(CancellationToken cancellationToken)
    {
        await _woken
            .Task.WaitAsync(CheckpointInterval, context.Time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        cancellationToken.ThrowIfCancellationRequested();
        if (_woken.Task.IsCompleted)
        {
            _woken = NewSignal();
        }
    }

    private async Task TryLookAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (_listener is { HasFailed: true })
            {
                await CloseAsync();
            }
            _listener ??= await TreeListener.StartAsync(context, Wake, cancellationToken);
            await LookAsync(_listener.Session, cancellationToken);
        }
        catch (ZNodeException failure)
        {
            StreamLog.TreeNotRead(context.Logger, failure.Message);
            await CloseAsync();
            await Task.Delay(RetryPause, context.Time, cancellationToken);
        }
    }

    private async Task LookAsync(ZNodeSession session, CancellationToken cancellationToken)
    {
        Zxid now = await session.SyncAsync(cancellationToken);
        bool isFirst = _checkpoints is null;
        _checkpoints ??= await LoadAsync(now, cancellationToken);
        foreach (ChangeCursor cursor in _cursors.Where(cursor => !cursor.IsEmpty))
        {
            cursor.HasMore = true;
        }
        // Most subscribers of a stream are at the same position, so they share one read.
        foreach (
            IGrouping<(StreamId Stream, ChangePlace Next), ChangeCursor> same in _cursors
                .Where(cursor => cursor.IsEmpty)
                .ToLookup(cursor => (cursor.Stream, cursor.Next))
        )
        {
            await ReadAsync(session, [.. same], now, cancellationToken);
        }
        if (isFirst || now > _looked)
        {
            _calls.UnionWith(context.Streams.Keys);
        }
        _looked = now;
        if (context.Time.GetElapsedTime(_savedAt) >= CheckpointInterval)
        {
            // Save the position from one interval earlier, so that recent subscribers are accounted for.
            Save(_checkpoints, _taken);
            (_taken, _savedAt) = (FindTaken(), context.Time.GetTimestamp());
        }
    }

    /// <summary>Reads the next changes for cursors at the same position.</summary>
    private async Task ReadAsync(ZNodeSession session, ChangeCursor[] cursors, Zxid now, CancellationToken cancellationToken)
    {
        (StreamId stream, ChangePlace next) = (cursors[0].Stream, cursors[0].Next);
        List<WatchEvent> changes = [];
        int known = next.Index;
        try
        {
            if (next.After > now)
            {
                throw new ZNodeException(ZNodeError.DataInconsistency, $"The tree is only at zxid {now}: it was recreated or restored.");
            }
            await foreach (WatchEvent change in session.ReadChangesAsync(context.Streams[stream], next.After, cancellationToken))
            {
                // The checkpoint cannot pass this poll, so a restart would repeat a later change. Its watch triggers the next poll.
                if (change.Zxid > now)
                {
                    break;
                }
                if (change.Zxid == next.Zxid && known-- > 0)
                {
                    continue;
                }
                changes.Add(change);
                if (changes.Count == ChangesPerRead)
                {
                    break;
                }
            }
        }
        catch (ZNodeException gone) when (gone.Error == ZNodeError.DataInconsistency)
        {
            Array.ForEach(cursors, cursor => cursor.Skip(now, gone.Message));
            _calls.Add(stream);
            return;
        }
        foreach (ChangeCursor cursor in cursors)
        {
            changes.ForEach(cursor.Add);
            cursor.HasMore = changes.Count == ChangesPerRead;
            if (!cursor.HasMore)
            {
                cursor.Pass(now);
            }
        }
        if (changes.Count > 0)
        {
            _calls.Add(stream);
        }
    }

    private async Task<IStreamQueueCheckpointer<string>> LoadAsync(Zxid now, CancellationToken cancellationToken)
    {
        IStreamQueueCheckpointer<string> checkpoints = await context.OpenCheckpointsAsync(cancellationToken);
        Zxid kept = Zxid.TryParse(await checkpoints.Load(cancellationToken), out Zxid found) && found <= now ? found : now;
        (_known, _looked, _taken) = (kept, kept, kept);
        return checkpoints;
    }

    private Zxid FindTaken() => _cursors.Select(cursor => cursor.Taken).Append(_looked).Min();

    private void Save(IStreamQueueCheckpointer<string> checkpoints, Zxid taken) =>
        checkpoints.Update(taken.ToString(), context.Time.GetUtcNow().UtcDateTime, CancellationToken.None);

    private async Task CloseAsync()
    {
        if (_listener is { } listener)
        {
            _listener = null;
            await listener.DisposeAsync();
        }
    }
}
