using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// Imports lines of JSON record objects, in the format that reads return. A record is placed as by a copy. Empty lines and aborted records
/// are skipped. Used by one import.
/// </summary>
internal sealed class JsonLine(ImportTarget target, ImportBatches batches, ImportProgress progress) : IImportLine, IDisposable
{
    private readonly ImportRecord _record = new();

    public async ValueTask TakeAsync(ReadOnlyMemory<byte> line, long timestampMs)
    {
        if (line.Span.Trim(" \t\r"u8).IsEmpty)
        {
            return;
        }
        _record.Read(line.Span);
        if (_record.Transaction == TransactionOutcome.Aborted)
        {
            return;
        }
        if (_record.Transaction == TransactionOutcome.Pending)
        {
            throw new LineException(ImportErrors.Pending());
        }
        _record.Encode(target.Encoders);
        long recordBytes = _record.SizeBytesMax;
        if (!target.Fits(recordBytes))
        {
            throw new LineException(ImportErrors.TooLong(line.Length, target));
        }
        if (target.IsCompacted && _record.Key.IsNull)
        {
            throw new LineException(ImportErrors.NoKey(target));
        }
        int? partition = target.Partition ?? PartitionOfRecord();
        if (!progress.IsMissing(partition))
        {
            return;
        }
        if (target.FindExpiry(_record.TimestampMs ?? timestampMs, timestampMs) is { } expired)
        {
            throw new LineException(expired);
        }
        RecordBatchBuilder builder = await batches.ForAsync(partition, recordBytes);
        _record.AppendTo(builder, timestampMs);
    }

    /// <inheritdoc/>
    public void Dispose() => _record.Dispose();

    private int? PartitionOfRecord()
    {
        NullableBytes key = _record.Key;
        if (_record.Partition is { } partition)
        {
            return partition < (_record.PartitionCount ?? target.PartitionCount) || !key.IsNull
                ? target.Place(partition, _record.PartitionCount, key)
                : throw new LineException(
                    GatewayErrors.InvalidRequest(
                        $"The record names partition {partition}, but the topic has partitions 0 to {target.PartitionCount - 1}."
                    )
                );
        }
        return key.IsNull ? null : Partitioner.ForKey(key.Span, target.PartitionCount);
    }
}
