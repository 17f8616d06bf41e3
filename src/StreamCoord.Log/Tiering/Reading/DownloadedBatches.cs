using System.Buffers;
using StreamCoord.Memory;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Log.Tiering;

/// <summary>Checked blocks of an object, in pooled memory. Readers share it, and the cache disposes it when it has none.</summary>
internal sealed class DownloadedBatches(RecordData data) : IDisposable
{
    public void Dispose() => data.Dispose();

    /// <summary>Copies the batches between two offsets, searching from a position.</summary>
    public (RemoteRead Read, Offset Next) Copy(int position, Offset from, Offset to, int maxBytes, int batchBytesMax)
    {
        var batches = new BatchSequence(data.Bytes.Span[position..]);
        (int sizeBytes, Offset next) = (0, from);
        while (
            batches.MoveNext(out BatchHeader header, out _)
            && header.BaseOffset < to
            && (sizeBytes == 0 || sizeBytes + header.SizeBytes <= maxBytes)
        )
        {
            if (header.NextOffset <= from)
            {
                position += header.SizeBytes;
            }
            else if (header.SizeBytes > Math.Max(maxBytes, batchBytesMax))
            {
                return (new RemoteRead { NeededBytes = header.SizeBytes }, from);
            }
            else
            {
                (sizeBytes, next) = (sizeBytes + header.SizeBytes, header.NextOffset);
            }
        }
        IMemoryOwner<byte> copy = ByteArrays.RentOwned(sizeBytes);
        data.Bytes.Slice(position, sizeBytes).CopyTo(copy.Memory);
        return (new RemoteRead { Data = new RecordData(copy, sizeBytes) }, next);
    }
}

/// <summary>The result of a read from the tier. The receiver disposes the data.</summary>
/// <param name="Error">KAFKA_STORAGE_ERROR, which clients retry, unless the offset is deleted or lost.</param>
/// <param name="Message">The error message.</param>
/// <param name="SkipTo">Where the next records may be, if there are none at the offset.</param>
internal sealed record RemoteRead(ErrorCode Error = ErrorCode.None, string? Message = null, Offset? SkipTo = null)
{
    public RecordData Data { get; init; } = RecordData.Empty;

    public IReadOnlyList<AbortedTransaction> Aborted { get; init; } = [];

    public int NeededBytes { get; init; }
}
