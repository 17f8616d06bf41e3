using StreamCoord.Records;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// Batches the records of one import and keeps a few appends in flight while the next batch is built. Batches of records without a
/// partition are distributed round-robin. Owns pooled memory. Used by one import, one call at a time.
/// </summary>
internal sealed class ImportBatches(ImportTarget target, IReadOnlyList<PartitionImport> lanes, int firstLane, ImportProgress progress)
    : IDisposable
{
    /// <summary>The maximum number of appends in flight.</summary>
    public const int InFlightMax = 4;

    /// <summary>The total size of partial batches of keyed records at which all of them are sent.</summary>
    private const long PendingBytesMax = 16 * 1024 * 1024;

    private readonly ImportBatch _unplaced = new(partition: null);
    private readonly Dictionary<int, ImportBatch> _placed = [];
    private readonly Queue<PartitionImport> _inFlight = [];
    private int _nextLane = firstLane;
    private long _placedBytes;

    /// <summary>Whether any partial batch is waiting to be sent.</summary>
    public bool HasUnsent => _placedBytes > 0 || _unplaced.Records.RecordCount > 0;

    /// <summary>The lines of records that were not sent.</summary>
    public IEnumerable<LineRange> Unsent =>
        _placed.Values.Append(_unplaced).Where(batch => batch.Records.RecordCount > 0).Select(batch => batch.Lines);

    /// <summary>
    /// Returns a builder with room for a record without a partition, or null if <see cref="ForAnyAsync"/> must make room.
    /// </summary>
    /// <param name="recordBytes">The upper bound of the record's encoded size.</param>
    public RecordBatchBuilder? TryForAny(long recordBytes) =>
        _unplaced.Records.SizeBytes + recordBytes <= target.BatchBytesTarget || _unplaced.Records.RecordCount == 0
            ? _unplaced.ForLine(progress.Line)
            : null;

    /// <summary>Returns a builder with room for a record of a partition, or of any.</summary>
    public ValueTask<RecordBatchBuilder> ForAsync(int? partition, long recordBytes) =>
        partition is { } number ? ForPartitionAsync(number, recordBytes) : ForAnyAsync(recordBytes);

    /// <summary>Like <see cref="TryForAny"/>, but first sends the current batch if it is full.</summary>
    public async ValueTask<RecordBatchBuilder> ForAnyAsync(long recordBytes)
    {
        if (TryForAny(recordBytes) is null)
        {
            await SendUnplacedAsync();
        }
        return _unplaced.ForLine(progress.Line);
    }

    /// <summary>As <see cref="ForAnyAsync"/>, for a record that belongs to a partition.</summary>
    public async ValueTask<RecordBatchBuilder> ForPartitionAsync(int partition, long recordBytes)
    {
        if (_placedBytes + recordBytes > PendingBytesMax)
        {
            await SendPlacedAsync();
        }
        if (!_placed.TryGetValue(partition, out ImportBatch? batch))
        {
            _placed.Add(partition, batch = new ImportBatch(partition));
        }
        if (batch.Records.SizeBytes + recordBytes > target.BatchBytesTarget && batch.Records.RecordCount > 0)
        {
            _placedBytes -= batch.Records.SizeBytes;
            await SendAsync(lanes[partition], batch);
        }
        _placedBytes += recordBytes;
        return batch.ForLine(progress.Line);
    }

    /// <summary>Sends all partial batches.</summary>
    public async Task SendAsync()
    {
        await SendPlacedAsync();
        if (_unplaced.Records.RecordCount > 0)
        {
            await SendUnplacedAsync();
        }
    }

    /// <summary>Sends what is left and waits until everything is durable.</summary>
    public async Task FinishAsync()
    {
        await SendAsync();
        while (_inFlight.TryDequeue(out PartitionImport? lane))
        {
            await lane.SettleAsync();
        }
    }

    /// <summary>Waits for the appends in flight, ignoring failures. Sends nothing more.</summary>
    public async Task AbandonAsync()
    {
        foreach (PartitionImport lane in _inFlight)
        {
            await lane.SettleAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _unplaced.Dispose();
        foreach (ImportBatch batch in _placed.Values)
        {
            batch.Dispose();
        }
    }

    private async Task SendUnplacedAsync()
    {
        PartitionImport lane = lanes[_nextLane];
        _nextLane = (_nextLane + 1) % lanes.Count;
        await SendAsync(lane, _unplaced);
    }

    private async Task SendPlacedAsync()
    {
        foreach ((int partition, ImportBatch batch) in _placed)
        {
            if (batch.Records.RecordCount > 0)
            {
                await SendAsync(lanes[partition], batch);
            }
        }
        _placedBytes = 0;
    }

    private async Task SendAsync(PartitionImport lane, ImportBatch batch)
    {
        while (_inFlight.Count >= InFlightMax)
        {
            await _inFlight.Peek().SettleAsync();
            _inFlight.Dequeue();
        }
        await lane.SendAsync(batch);
        _inFlight.Enqueue(lane);
    }
}
