using StreamCoord.Client;
using StreamCoord.Partitions;

namespace StreamCoord.Processing.Hosting;

/// <summary>One input partition of a task, with its next record and position. Owns its consumer. Not safe for concurrent use.</summary>
internal sealed class TaskInput : IAsyncDisposable
{
    /// <summary>Kept small, because a silo has many tasks and each may have a backlog.</summary>
    private const long PrefetchBytes = 4 * 1024 * 1024;

    private readonly CancellationTokenSource _closing;
    private readonly Consumer _consumer;
    private readonly IAsyncEnumerator<ConsumedBatch> _batches;
    private readonly Offset _endAtStart;
    private ConsumedBatch.RecordEnumerator _records;
    private Task<bool> _coming;
    private Offset _behindBatch;

    /// <summary>Starts reading the partition.</summary>
    /// <param name="client">The client.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="start">The start offset.</param>
    /// <param name="endAtStart">The current end offset.</param>
    /// <param name="stop">Ends the reading.</param>
    public TaskInput(StreamCoordClient client, TopicPartition partition, Offset start, Offset endAtStart, CancellationToken stop)
    {
        _consumer = client.CreateConsumer(
            new ConsumerOptions
            {
                Partitions = [partition],
                Starts = new Dictionary<TopicPartition, Offset> { [partition] = start },
                // Fail instead of silently skipping records that were deleted before they were processed.
                OffsetReset = OffsetReset.None,
                Isolation = IsolationLevel.ReadCommitted,
                PrefetchBytes = PrefetchBytes,
            }
        );
        (Partition, _behindBatch, _endAtStart) = (partition, start, endAtStart);
        _closing = CancellationTokenSource.CreateLinkedTokenSource(stop);
        _batches = _consumer.ReadBatchesAsync(_closing.Token).GetAsyncEnumerator(CancellationToken.None);
        _coming = _batches.MoveNextAsync().AsTask();
    }

    /// <summary>The partition.</summary>
    public TopicPartition Partition { get; }

    /// <summary>Whether a record is available.</summary>
    public bool HasRecord { get; private set; }

    /// <summary>The current record, valid until <see cref="MoveNext"/>.</summary>
    public ConsumedRecord Record => _records.Current;

    /// <summary>The offset of the next record to process.</summary>
    public Offset Next => HasRecord ? Record.Offset : _behindBatch;

    /// <summary>Completes when the next batch arrives or reading fails.</summary>
    public Task Coming => _coming;

    /// <summary>Whether all records up to the last known end offset are processed.</summary>
    public bool IsCaughtUp =>
        Next >= Offset.Max(_endAtStart, _consumer.Partitions is [var position] ? position.HighWatermark : Offset.None);

    /// <summary>Moves to the next fetched batch if there is no current record.</summary>
    /// <exception cref="ProcessingException">Records were deleted before they were processed.</exception>
    /// <exception cref="StreamCoordException">The partition cannot be read.</exception>
    public async ValueTask TakeAsync()
    {
        while (!HasRecord && _coming.IsCompleted)
        {
            try
            {
                await _coming.ConfigureAwait(false);
            }
            catch (OffsetGoneException gone) when (gone.Offset >= gone.LogStart)
            {
                throw new ProcessingException(
                    $"The application has processed {Partition} up to offset {gone.Offset}, but the partition has lost some of those "
                        + "records, or was created again. Restart the application. If this error stays, set its consumer group's offset.",
                    gone
                );
            }
            catch (OffsetGoneException gone)
            {
                throw new ProcessingException(
                    $"The application has processed {Partition} up to offset {gone.Offset}, "
                        + $"but the partition now starts at {gone.LogStart}: unprocessed records were deleted. "
                        + $"To skip them, set the offset of its consumer group to {gone.LogStart}.",
                    gone
                );
            }
            ConsumedBatch batch = _batches.Current;
            (_behindBatch, _records) = (batch.End, batch.GetEnumerator());
            MoveNext();
        }
    }

    /// <summary>Advances to the next fetched record. Requests another batch after the last one.</summary>
    public void MoveNext()
    {
        HasRecord = _records.MoveNext();
        if (!HasRecord)
        {
            _coming = _batches.MoveNextAsync().AsTask();
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        await ((Task)_coming).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _batches.DisposeAsync().ConfigureAwait(false);
        await _consumer.DisposeAsync().ConfigureAwait(false);
        _closing.Dispose();
    }
}
