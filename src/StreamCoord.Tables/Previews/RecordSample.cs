using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Tables.Previews;

/// <summary>Some committed records of a topic, in bounded memory. Not thread-safe.</summary>
internal sealed class RecordSample(TableContext context) : IDisposable
{
    private const int RecordsAtEachEnd = 1_000;
    private const int PartitionsMax = 16;

    private readonly List<(int Partition, Offset From, int Count, FetchReply Read)> _parts = [];
    private long _sizeBytes;

    public delegate void Visitor(int partition, in RecordSlice record);

    private int BytesMax => context.Options.CommitBytes;

    /// <summary>Reads the newest records. It adds the oldest for a new table, and otherwise those with values in its rest.</summary>
    public async Task ReadAsync(IReadOnlyList<PartitionDescription> partitions, TableState? table)
    {
        if (partitions.FirstOrDefault(log => log.Error != ErrorCode.None) is { } failed)
        {
            throw new TableException($"The records of topic '{context.TopicName}' cannot be read: {failed.Message}");
        }
        (int Index, PartitionDescription Item)[] filled =
        [
            .. partitions.Index().Where(each => each.Item.HighWatermark > each.Item.LogStartOffset).Take(PartitionsMax),
        ];
        foreach ((int partition, PartitionDescription log) in filled)
        {
            (int count, int bytes) = (RecordsAtEachEnd / filled.Length, BytesMax / 8 / filled.Length);
            // Large records use up the bytes sooner, and the newest must be among those that are read.
            count = (int)Math.Clamp((double)bytes * (log.HighWatermark - log.LogStartOffset) / Math.Max(log.SizeBytes, 1), 1, count);
            long skipped = Math.Max(log.HighWatermark - log.LogStartOffset - count, 0);
            await ReadAsync(partition, log.LogStartOffset, table is null ? (int)Math.Min(count, skipped) : 0, bytes);
            await ReadAsync(partition, log.LogStartOffset + skipped, count, bytes);
            await ReadAsync(partition, new(log.HighWatermark.Value - 1), 1, 1);
        }
        foreach ((int partition, long offset) in (table?.Rest ?? []).Select(field => (field.Partition, field.Offset)).Distinct())
        {
            await ReadAsync(partition, new(offset), 1, 1);
        }
    }

    /// <summary>Returns the number of records.</summary>
    public int Visit(Visitor visit)
    {
        HashSet<(int, Offset)> visited = [];
        foreach ((int partition, Offset from, int count, FetchReply read) in _parts)
        {
            // Compressed records may be much larger than what was read.
            (var committed, int left, long leftBytes) = (new CommittedFilter(read.Aborted), count, BytesMax / _parts.Count);
            for (
                Memory<byte> rest = read.Data.Bytes;
                left > 0 && leftBytes > 0 && BatchHeader.TryRead(rest.Span, out BatchHeader header);
                rest = rest[header.SizeBytes..]
            )
            {
                bool isHidden = committed.IsDropped(header, rest.Span) || header.IsControl;
                using var records = new RecordCursor(rest);
                while (!isHidden && leftBytes > 0 && records.MoveNext(out RecordSlice record))
                {
                    if (record.Offset >= from && left-- > 0 && visited.Add((partition, record.Offset)))
                    {
                        leftBytes -= (record.Key?.Length ?? 0) + (record.Value?.Length ?? 0);
                        visit(partition, record);
                    }
                }
            }
        }
        return visited.Count;
    }

    public void Dispose() => _parts.ForEach(part => part.Read.Data.Dispose());

    private async Task ReadAsync(int partition, Offset from, int count, int bytes)
    {
        if (count > 0 && _sizeBytes < BytesMax)
        {
            FetchReply read = await context.Topic.FetchAsync(partition, from, bytes);
            _parts.Add((partition, from, count, read));
            _sizeBytes += read.Error is ErrorCode.None or ErrorCode.OffsetOutOfRange
                ? read.Data.Bytes.Length
                : throw new TableException($"Partition {partition} cannot be read: {read.Message}");
        }
    }
}
