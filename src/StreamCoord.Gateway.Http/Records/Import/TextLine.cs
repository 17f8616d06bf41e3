using System.Text.Unicode;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>Imports each text line unchanged as the value of a record without a key.</summary>
/// <param name="target">The topic.</param>
/// <param name="batches">Receives the records.</param>
/// <param name="progress">Selects the lines to import.</param>
/// <param name="isUtf8">Whether the client declared UTF-8.</param>
internal sealed class TextLine(ImportTarget target, ImportBatches batches, ImportProgress progress, bool isUtf8) : IImportLine
{
    public ValueTask TakeAsync(ReadOnlyMemory<byte> line, long timestampMs)
    {
        // A blank line is a text, but not a value of another format.
        if (!progress.IsMissing(target.Partition) || (target.Encoders.Value is not null && line.Span.Trim(" \t\r"u8).IsEmpty))
        {
            return ValueTask.CompletedTask;
        }
        if (isUtf8 && !Utf8.IsValid(line.Span))
        {
            throw new LineException(
                GatewayErrors.InvalidRequest(
                    "The line is not valid UTF-8, the declared charset. Specify the actual encoding, such as charset=windows-1252."
                )
            );
        }
        if (target.IsCompacted)
        {
            throw new LineException(ImportErrors.NoKey(target));
        }
        line = target.Encoders.Value is { } encoder ? encoder.Encode(line) : line;
        long recordBytes = RecordBatchBuilder.RecordSizeBytesMax(0, line.Length);
        if (!target.Fits(recordBytes))
        {
            throw new LineException(ImportErrors.TooLong(line.Length, target));
        }
        if (target.Partition is null && batches.TryForAny(recordBytes) is { } builder)
        {
            builder.Append(timestampMs, NullableBytes.Null, line.Span);
            return ValueTask.CompletedTask;
        }
        return TakeSlowAsync(line, recordBytes, timestampMs);
    }

    private async ValueTask TakeSlowAsync(ReadOnlyMemory<byte> line, long recordBytes, long timestampMs) =>
        (await batches.ForAsync(target.Partition, recordBytes)).Append(timestampMs, NullableBytes.Null, line.Span);
}
