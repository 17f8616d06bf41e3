using System.Threading.Channels;
using StreamCoord.Client.Calls;
using StreamCoord.Groups;

namespace StreamCoord.Client.Consuming;

/// <summary>
/// Tracks the cursors of a consumer's partitions and which one the reader is processing. Safe for concurrent use; one reader at a time.
/// </summary>
/// <remarks>
/// A partition is released only after the reader has stopped processing it, so the next owner resumes after the last processed record.
/// </remarks>
internal sealed class ConsumerCursors(FetchLoop loop, long prefetchBytes) : IDisposable
{
    // Guards _cursors, _inHand and _handedBack. Taken before a cursor's lock.
    private readonly Lock _gate = new();

    // The current cursor of each assigned partition.
    private readonly Dictionary<TopicPartition, PartitionCursor> _cursors = [];
    private readonly PrefetchGate _held = new(prefetchBytes);

    // One token per ready fetch. The reader ignores tokens of removed or replaced cursors.
    private readonly Channel<PartitionCursor> _ready = Channel.CreateUnbounded<PartitionCursor>();

    // The cursor whose fetch the reader is processing, or null.
    private PartitionCursor? _inHand;

    // Completes when the reader releases _inHand. Created only when that partition is removed.
    private TaskCompletionSource? _handedBack;

    /// <summary>The size of the prefetched data, in bytes.</summary>
    public long HeldBytes => _held.HeldBytes;

    /// <summary>The cursors of all assigned partitions.</summary>
    public IReadOnlyList<PartitionCursor> All
    {
        get
        {
            lock (_gate)
            {
                return [.. _cursors.Values];
            }
        }
    }

    /// <summary>The cursor of a partition.</summary>
    /// <exception cref="StreamCoordException">The partition is not assigned to this consumer.</exception>
    public PartitionCursor Find(TopicPartition partition)
    {
        lock (_gate)
        {
            return _cursors.TryGetValue(partition, out PartitionCursor? cursor)
                ? cursor
                : throw new StreamCoordException(
                    ErrorCode.UnknownTopicOrPartition,
                    $"Partition {partition} is not assigned to this consumer. See {nameof(Consumer.Partitions)} for the current assignment."
                );
        }
    }

    /// <summary>Starts fetching from partitions.</summary>
    /// <param name="starts">The start offset of each partition, or <see cref="Offset.None"/> to apply the reset policy.</param>
    public void Add(IReadOnlyList<(TopicPartition Partition, Offset Start, LeaderEpoch Epoch)> starts)
    {
        foreach ((TopicPartition partition, Offset start, LeaderEpoch epoch) in starts)
        {
            Put(partition, start, epoch, isPaused: false);
        }
    }

    /// <summary>Replaces a partition's cursor with one at the given offset.</summary>
    public void Seek(TopicPartition partition, Offset to)
    {
        PartitionCursor former = Find(partition);
        Put(partition, to, LeaderEpoch.Unknown, former.IsPaused);
    }

    /// <summary>Stops fetching from partitions and waits until the reader is no longer processing them.</summary>
    /// <returns>The removed cursors with their final positions.</returns>
    public async Task<IReadOnlyList<PartitionCursor>> RemoveAsync(
        IReadOnlyCollection<TopicPartition> partitions,
        TimeSpan patience,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        (List<PartitionCursor> removed, Task? handedBack) = Remove(partitions);
        if (handedBack is not null && patience > TimeSpan.Zero)
        {
            // The wait is limited, because the group does not wait indefinitely for a slow reader.
            await handedBack.WaitAsync(patience, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        removed.ForEach(cursor => cursor.GiveUp());
        return removed;
    }

    /// <summary>Removes partitions without waiting, because other members may already own them.</summary>
    public IReadOnlyList<PartitionCursor> Lose(IReadOnlyCollection<TopicPartition> partitions)
    {
        List<PartitionCursor> lost = Remove(partitions).Removed;
        lost.ForEach(cursor => cursor.GiveUp());
        lock (_gate)
        {
            // It may be in the middle of a revocation.
            if (_inHand is { } inHand && partitions.Contains(inHand.Partition))
            {
                inHand.GiveUp();
            }
        }
        return lost;
    }

    /// <summary>The offsets that are processed but not committed.</summary>
    public static IReadOnlyList<OffsetToCommit> Processed(IEnumerable<PartitionCursor> cursors) =>
        [
            .. cursors
                .Where(cursor => cursor.Processed != Offset.None && cursor.Processed != cursor.Committed)
                .Select(cursor => cursor.ToCommit(onlyProcessed: true)),
        ];

    /// <summary>Records a successful commit.</summary>
    public void Committed(IReadOnlyList<OffsetToCommit> offsets)
    {
        lock (_gate)
        {
            foreach (OffsetToCommit offset in offsets)
            {
                if (_cursors.TryGetValue(offset.Partition, out PartitionCursor? cursor))
                {
                    cursor.Committed = offset.Offset;
                }
            }
        }
    }

    /// <summary>Waits for a fetch and marks it as being processed. Returns null if the consumer is closed.</summary>
    /// <exception cref="StreamCoordException">A partition cannot be read, or the consumer is no longer a group member.</exception>
    public async ValueTask<(PartitionCursor Cursor, Prefetched Taken)?> TakeAsync(CancellationToken cancellationToken)
    {
        while (await _ready.Reader.WaitToReadAsync(cancellationToken).ConfigureAwait(false))
        {
            while (_ready.Reader.TryRead(out PartitionCursor? cursor))
            {
                if (TryTake(cursor) is { } taken)
                {
                    return (cursor, taken);
                }
            }
        }
        return null;
    }

    /// <summary>Signals that the reader has released the current fetch.</summary>
    public void Leave()
    {
        TaskCompletionSource? handedBack;
        lock (_gate)
        {
            _inHand = null;
            (handedBack, _handedBack) = (_handedBack, null);
        }
        handedBack?.SetResult();
    }

    /// <summary>Ends reading. The reader receives the exception, if there is one.</summary>
    public void Complete(Exception? reason) => _ready.Writer.TryComplete(reason);

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (PartitionCursor cursor in All)
        {
            cursor.Dispose();
        }
    }

    private Prefetched? TryTake(PartitionCursor cursor)
    {
        lock (_gate)
        {
            if (
                !_cursors.TryGetValue(cursor.Partition, out PartitionCursor? current)
                || !ReferenceEquals(current, cursor)
                || cursor.TryTake() is not { } taken
            )
            {
                return null;
            }
            if (taken.Failure is { } failure)
            {
                throw failure;
            }
            _inHand = cursor;
            return taken;
        }
    }

    private void Put(TopicPartition partition, Offset start, LeaderEpoch epoch, bool isPaused)
    {
        var cursor = new PartitionCursor(partition, start, _held, _ready.Writer) { StartEpoch = epoch, Epoch = epoch };
        if (isPaused)
        {
            cursor.Pause();
        }
        PartitionCursor? former;
        lock (_gate)
        {
            _cursors.Remove(partition, out former);
            _cursors.Add(partition, cursor);
        }
        former?.Dispose();
        _ = Background.Run(() => loop.RunAsync(cursor));
    }

    private (List<PartitionCursor> Removed, Task? HandedBack) Remove(IReadOnlyCollection<TopicPartition> partitions)
    {
        List<PartitionCursor> removed = [];
        Task? handedBack = null;
        lock (_gate)
        {
            foreach (TopicPartition partition in partitions)
            {
                if (_cursors.Remove(partition, out PartitionCursor? cursor))
                {
                    removed.Add(cursor);
                }
            }
            if (_inHand is { } inHand && partitions.Contains(inHand.Partition))
            {
                handedBack = (_handedBack ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }
        }
        removed.ForEach(cursor => cursor.Dispose());
        return (removed, handedBack);
    }
}
