using Orleans.Streams;
using StreamCoord.Streaming.Adapters;
using StreamCoord.Streaming.Cursors;
using StreamCoord.Streaming.Diagnostics;
using StreamCoord.Streaming.Events;
using StreamCoord.Streaming.News;

namespace StreamCoord.Streaming.Reading;

/// <summary>
/// Exposes one partition as an Orleans stream queue. Reads it into a <see cref="Backlog"/> that the cursors consume, and commits their
/// lowest position. The queue messages returned to Orleans carry no events; they only prompt it to poll a stream's cursors.
/// </summary>
/// <remarks>
/// All calls and background work run on the queue's pulling agent, so there are no locks. Calls can interleave at awaits.
/// </remarks>
internal sealed class PartitionQueue : IQueueAdapterReceiver, IQueueCache, ICallingQueue, IAsyncDisposable
{
    /// <summary>The records read before the agent is notified, so that delivery overlaps with reading.</summary>
    private const int RecordsPerCall = 1_000;

    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    private readonly ProviderContext _context;
    private readonly TopicPartition _partition;
    private readonly CancellationTokenSource _stopping = new();

    // The streams to announce to the agent, each with its first new offset.
    private readonly Dictionary<StreamId, Offset> _calls = [];
    private readonly Backlog _backlog;
    private readonly CatchUp _catchUp;
    private readonly Checkpoints _checkpoints;
    private TaskCompletionSource _changed = NewSignal();
    private Task? _listening;
    private LogTail? _tail;
    private (StreamCoordException Failure, LeaderEpoch Epoch)? _interruption;
    private TopicId _topicId;

    // The backlog start offset that has blocked reading since _heldSince; None if there is room.
    private Offset _heldAt = Offset.None;
    private long _heldSince;

    // The cursor that was last created for a token of another partition, until any cursor is polled.
    private EventCursor? _successor;

    /// <summary>Creates the queue. Reading starts with the first pull.</summary>
    public PartitionQueue(ProviderContext context, TopicPartition partition)
    {
        (_context, _partition, News) = (context, partition, context.NewsOf(partition));
        _catchUp = new CatchUp(context, partition, this, _stopping.Token);
        _backlog = new Backlog(Offset.Zero, _catchUp.ReadFor);
        _checkpoints = new Checkpoints(context, partition, _backlog);
    }

    /// <summary>See <see cref="StreamCoordStreamOptions.EventsPerCall"/>.</summary>
    public int EventsPerCall => _context.Options.EventsPerCall;

    /// <summary>The queue's mailbox.</summary>
    public IQueueNewsGrain News { get; }

    /// <inheritdoc/>
    public StreamCursor? Thrown { get; set; }

    /// <inheritdoc/>
    public Task Initialize(TimeSpan timeout) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task<IList<IBatchContainer>> GetQueueMessagesAsync(int maxCount) => GetQueueMessagesAsync(maxCount, CancellationToken.None);

    /// <summary>Waits until there are events or another reason to poll cursors.</summary>
    public async Task<IList<IBatchContainer>> GetQueueMessagesAsync(int maxCount, CancellationToken cancellationToken)
    {
        // The streams announced by the previous call have their cursors by now.
        Thrown = null;
        _backlog.Sweep();
        _listening ??= ListenAsync();
        try
        {
            while (!cancellationToken.IsCancellationRequested)
            {
                LogTail tail = _tail ?? await OpenAsync(cancellationToken);
                bool hasRoom = HasRoom();
                if (hasRoom && !await TryReadAsync(tail))
                {
                    continue;
                }
                _checkpoints.CommitIfDue(tail);
                if (_calls.Count > 0)
                {
                    return TakeCalls();
                }
                await WaitAsync(tail, hasRoom, cancellationToken);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The silo is shutting down, or another silo is taking over the queue.
        }
        return [];
    }

    /// <inheritdoc/>
    public Task MessagesDeliveredAsync(IList<IBatchContainer> messages) => Task.CompletedTask;

    /// <summary>Commits the delivery position and stops reading.</summary>
    public async Task Shutdown(TimeSpan timeout)
    {
        // Must run before the first await: Orleans disposed all cursors in this turn, and their unconsumed events must still count.
        _backlog.Trim();
        Offset delivered = _backlog.Checkpoint();
        await _stopping.CancelAsync();
        if (_tail is { } tail)
        {
            await _checkpoints.CommitLastAsync(tail, delivered, timeout);
        }
        await DisposeAsync();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_tail is { } tail)
        {
            _tail = null;
            await tail.DisposeAsync();
        }
        await _catchUp.DisposeAsync();
        _stopping.Dispose();
    }

    /// <inheritdoc/>
    public int GetMaxAddCount() => RecordsPerCall;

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
        if (StreamCursor.TryRevive(this, streamId) is { } revived)
        {
            return revived;
        }
        EventPlaces places = PlacesOf(streamId);
        if (token is null || EventPlaces.Of(token) == places)
        {
            return Follow(streamId, token is null ? _backlog.EndOffset : places.NextOf(token, _backlog.Checkpoint()));
        }

        // The subscriber's last event is from another partition. While Orleans registers a stream, it keeps the new events awaited.
        _successor = Follow(streamId, _backlog.FindAwaited(streamId));
        _successor.IsReplaced = true;
        return _successor;
    }

    /// <inheritdoc/>
    public QueueCacheCursorResult<IQueueCacheCursor> TryGetCacheCursorAtPosition(
        StreamId streamId,
        StreamSubscriptionStartPosition startPosition
    ) =>
        QueueCacheCursorResult<IQueueCacheCursor>.FromCursor(
            StreamCursor.TryRevive(this, streamId)
                ?? Follow(streamId, startPosition == StreamSubscriptionStartPosition.Latest ? _backlog.EndOffset : Offset.None)
        );

    /// <inheritdoc/>
    public void Call(StreamId stream)
    {
        _calls.TryAdd(stream, _backlog.EndOffset);
        _changed.TrySetResult();
    }

    /// <summary>The tokens of a stream's events in this partition.</summary>
    public EventPlaces PlacesOf(StreamId stream) => new(_context.Queues.IsAt(_partition, stream.Key.Span) ? null : _partition.Partition);

    /// <summary>Called after a follower has polled for events.</summary>
    public void Taken(Follower follower)
    {
        _successor = null;
        _catchUp.ReadFor(follower);
        if (_heldAt != Offset.None)
        {
            _changed.TrySetResult();
        }
    }

    /// <summary>Called when a cursor is disposed.</summary>
    public void End(EventCursor cursor)
    {
        // A subscriber refuses a delivery if another partition's came in between. Orleans then gets a new cursor for that token, and
        // disposes the refused one in the same turn. The new one takes its place, so that no event is lost or repeated.
        if (_successor is { } successor && successor.Stream == cursor.Stream && cursor.Follower.HasInHand)
        {
            _backlog.End(successor.Follower);
            (successor.Follower, _successor) = (cursor.Follower, null);
            successor.Follower.Repeat();
            return;
        }
        _backlog.End(cursor.Follower);
    }

    private async Task ListenAsync()
    {
        CancellationToken stopping = _stopping.Token;
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                foreach (QueueNews news in await News.Take())
                {
                    await OnNewsAsync(news);
                }
            }
            catch (Exception failure) when (failure.IsUnavailable())
            {
                await Task.Delay(RetryPause, _context.Time, stopping)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            }
        }
    }

    private async ValueTask OnNewsAsync(QueueNews news)
    {
        if (_stopping.IsCancellationRequested)
        {
            // Put the notification back for the queue's next owner.
            await News.Tell(news);
            return;
        }
        if (news.Problem is { } problem)
        {
            _backlog.Find(news.FollowerId)?.Report(problem);
        }
        Call(news.Stream);
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private EventCursor Follow(StreamId stream, Offset from)
    {
        Follower follower = _backlog.Follow(stream, from);
        follower.IsIdleGuest = PlacesOf(stream).Guest is not null;
        return new EventCursor(this, follower);
    }

    private List<IBatchContainer> TakeCalls()
    {
        List<IBatchContainer> calls = [.. _calls.Select(call => EventBatch.Call(call.Key, PlacesOf(call.Key).At(call.Value)))];
        _calls.Clear();
        return calls;
    }

    /// <summary>
    /// Whether the backlog has room. When it is full, the slowest subscriber blocks the others for <c>HoldUpMs</c>, then switches to
    /// reading the log.
    /// </summary>
    private bool HasRoom()
    {
        _backlog.Trim();
        while (_backlog.SizeBytes >= _context.Options.BacklogBytes)
        {
            if (_heldAt != _backlog.StartOffset)
            {
                (_heldAt, _heldSince) = (_backlog.StartOffset, _context.Time.GetTimestamp());
            }
            if (_context.Time.GetElapsedTime(_heldSince).TotalMilliseconds < _context.Options.HoldUpMs)
            {
                return false;
            }
            _backlog.PushOut();
            _backlog.Trim();
        }
        _heldAt = Offset.None;
        return true;
    }

    /// <summary>Reads the available records. Returns false if the read fails.</summary>
    private async ValueTask<bool> TryReadAsync(LogTail tail)
    {
        try
        {
            for (int i = 0; i < RecordsPerCall && await tail.TryMoveNextAsync(); i++)
            {
                Take(tail.Current);
            }
            _backlog.Advance(tail.Next);
            return true;
        }
        catch (StreamCoordException failure)
        {
            StreamLog.NotRead(_context.Logger, _partition, failure.Brief());
            (_interruption, _tail) = ((failure, tail.Epoch), null);
            await tail.DisposeAsync();
            return false;
        }
    }

    private void Take(in ConsumedRecord record)
    {
        ReadOnlySpan<byte> key = record.Key is { } bytes ? bytes.Span : default;
        if (key.IsEmpty)
        {
            _backlog.Advance(record.Offset + 1);
            return;
        }
        StreamId stream = _context.Queues.StreamOf(_partition, key);
        _calls.TryAdd(stream, record.Offset);
        _backlog.Add(stream, record.Offset, record.Value);
    }

    private async Task WaitAsync(LogTail tail, bool hasRoom, CancellationToken cancellationToken)
    {
        Task changed = _changed.Task;
        Task ready = hasRoom
            ? tail.Ready
            : Task.Delay(TimeSpan.FromMilliseconds(_context.Options.HoldUpMs), _context.Time, cancellationToken);
        await Task.WhenAny(ready, changed, _checkpoints.Due).WaitAsync(cancellationToken);
        if (changed.IsCompleted)
        {
            _changed = NewSignal();
        }
    }

    /// <summary>Opens the log at the group's checkpoint, at the previous position, or after an unreadable range.</summary>
    private async Task<LogTail> OpenAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                TopicId topicId = (await _context.Topics.DescribeAsync(_partition.Topic, cancellationToken)).TopicId;
                Offset next = _backlog.EndOffset;
                if (topicId != _topicId)
                {
                    Offset start = _topicId == default ? await _checkpoints.FindStartAsync(cancellationToken) : Offset.Zero;
                    _backlog.GoOnAt(start, stream => new EventGapException(
                        stream,
                        PlacesOf(stream),
                        next,
                        start,
                        "The topic was deleted and recreated."
                    ));
                }
                else if (_interruption is ({ } failure, var epoch))
                {
                    Offset resumeAt = await _checkpoints.FindResumeAsync(failure, epoch, next, cancellationToken);
                    if (resumeAt == next)
                    {
                        await Task.Delay(RetryPause, _context.Time, cancellationToken);
                    }
                    _backlog.GoOnAt(resumeAt, stream => new EventGapException(
                        stream,
                        PlacesOf(stream),
                        next,
                        resumeAt,
                        "The log was truncated because its leader lost events."
                    ));
                }
                (_topicId, _interruption) = (topicId, null);
                return _tail = new LogTail(_context.Client, _partition, _backlog.EndOffset, _context.GroupId);
            }
            catch (StreamCoordException failure)
            {
                StreamLog.NotRead(_context.Logger, _partition, failure.Brief());
                await Task.Delay(RetryPause, _context.Time, cancellationToken);
            }
        }
    }
}
