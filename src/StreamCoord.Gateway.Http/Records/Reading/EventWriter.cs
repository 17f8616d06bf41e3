using System.Text;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// Formats fetched records as server-sent events. Each record is an unnamed event whose id is the stream position after it; unreadable data
/// is reported in a comment. The caller sends the buffer after each call. Not thread-safe.
/// </summary>
internal sealed class EventWriter(StreamPosition position, TopicDecoder? decoder) : IDisposable
{
    /// <summary>The number of bytes to buffer before sending.</summary>
    public const int PieceBytes = 64 * 1024;

    private readonly EventBuffer _events = new();

    /// <summary>What was written since <see cref="Clear"/>.</summary>
    public ReadOnlyMemory<byte> Written => _events.Bytes.WrittenMemory;

    /// <summary>Clears the buffer after it was sent.</summary>
    public void Clear() => _events.Clear();

    /// <summary>Writes a comment line, which clients ignore.</summary>
    public void WriteComment(string text) => _events.WriteComment(text);

    /// <summary>
    /// Writes a comment and an event that has the position as its id but no data. Clients store the id without raising an event.
    /// </summary>
    public void WritePosition(string text)
    {
        _events.Bytes.Write(Encoding.UTF8.GetBytes($": {text}\nid: "));
        position.Write(_events.Bytes);
        _events.Bytes.Write("\n\n"u8);
    }

    /// <summary>
    /// Writes a batch's records until <see cref="PieceBytes"/> are buffered. Returns true when the batch is finished and the position is
    /// past it. An unreadable batch is skipped with a comment.
    /// </summary>
    /// <param name="partition">The partition.</param>
    /// <param name="batch">The batch, positioned where the previous call stopped.</param>
    /// <param name="problem">The validation result of the stored batch.</param>
    /// <param name="highWatermark">Where to stop.</param>
    /// <param name="isShown">False to pass over the batch.</param>
    /// <param name="transaction">The mark of its records, or null.</param>
    public bool TryFinishBatch(
        int partition,
        RecordCursor batch,
        BatchProblem problem,
        Offset highWatermark,
        bool isShown,
        string? transaction
    )
    {
        Offset from = position[partition] ?? Offset.Zero;
        while (problem == BatchProblem.None && isShown && batch.MoveNext(out RecordSlice record))
        {
            if (record.Offset >= from && record.Offset < highWatermark)
            {
                position.Set(partition, record.Offset + 1);
                WriteRecord(partition, record, transaction);
                if (_events.Bytes.WrittenBytes >= PieceBytes)
                {
                    return false;
                }
            }
        }
        problem = problem == BatchProblem.None ? batch.Problem : problem;
        if (problem != BatchProblem.None)
        {
            WriteComment(
                $"partition {partition}: the records from offset {batch.Header.BaseOffset} to {batch.Header.LastOffset} cannot be read: "
                    + $"{problem.Describe()}"
            );
        }
        position.Set(partition, Offset.Max(from, Offset.Min(batch.Header.NextOffset, highWatermark)));
        return true;
    }

    /// <summary>Reports deleted or corrupt offsets in a comment and moves the position past them.</summary>
    public void WriteGap(int partition, FetchReply reply)
    {
        Offset next = reply.Error == ErrorCode.CorruptMessage ? reply.SkipTo : reply.LogStartOffset;
        WriteComment($"partition {partition}: {reply.Message} Resuming at offset {next}.");
        position.Set(partition, next);
    }

    /// <inheritdoc/>
    public void Dispose() => _events.Dispose();

    private void WriteRecord(int partition, in RecordSlice record, string? transaction)
    {
        if (record.SizeBytes > PieceBytes)
        {
            // Allocate once: growing the buffer would use 50% more memory.
            _events.Bytes.GetSpan(record.SizeBytes + PieceBytes);
        }
        _events.Bytes.Write("id: "u8);
        position.Write(_events.Bytes);
        _events.Bytes.Write("\n"u8);
        RecordJson.Write(_events.BeginData(), partition, record, decoder, transaction);
        _events.EndData();
    }
}
