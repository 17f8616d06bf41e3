using StreamCoord.Api.Models;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>One partition's records for a merged page, read ahead in small chunks in either direction. Not thread-safe.</summary>
internal sealed class MergeSource(
    RangeReader reader,
    OffsetRange log,
    Offset position,
    bool isBackwards,
    int bytesMax,
    RecordDecoder decoder
)
{
    private const int ChunkMax = 1_000;

    private readonly Queue<RecordPreview> _ahead = new();

    // Where the next chunk begins, or ends if reading backwards.
    private Offset _edge = Offset.Min(position, log.To);
    private int _chunk;

    /// <summary>Separates the records taken from the rest: those below it are on one side.</summary>
    public Offset Position { get; private set; } = position;

    public Offset End => log.To;

    /// <summary>Returns the next record, or null after the last. Each chunk is twice as long as the previous one.</summary>
    public async Task<RecordPreview?> PeekAsync(int firstChunk, CancellationToken stop)
    {
        if (_ahead.Count == 0)
        {
            _chunk = Math.Min(Math.Max(firstChunk, 2 * _chunk), ChunkMax);
            (await (isBackwards ? ReadBackwardsAsync(stop) : ReadForwardsAsync(stop))).ForEach(_ahead.Enqueue);
        }
        return _ahead.TryPeek(out RecordPreview? next) ? next : null;
    }

    public RecordPreview Take()
    {
        RecordPreview record = _ahead.Dequeue();
        Position = new Offset(isBackwards ? record.Offset : record.Offset + 1);
        return record;
    }

    private async Task<List<RecordPreview>> ReadForwardsAsync(CancellationToken stop)
    {
        OffsetRange range = log.Between(_edge, log.To);
        List<RecordPreview> records = await reader.PreviewAsync(range, _chunk, bytesMax, decoder, stop);
        _edge = range.From;
        return records;
    }

    // A log can only be read forwards. The window grows across compaction gaps, and shrinks if it holds more than a chunk.
    private async Task<List<RecordPreview>> ReadBackwardsAsync(CancellationToken stop)
    {
        long width = _chunk;
        while (_edge > log.From)
        {
            Offset from = Offset.Max(log.From, _edge + -width);
            List<RecordPreview> records = await reader.PreviewAsync(log.Between(from, _edge), _chunk + 1, bytesMax, decoder, stop);
            if (records.Count > _chunk)
            {
                width /= 2;
                continue;
            }
            (_edge, width) = (from, 2 * width);
            if (records.Count > 0)
            {
                records.Reverse();
                return records;
            }
        }
        return [];
    }
}
