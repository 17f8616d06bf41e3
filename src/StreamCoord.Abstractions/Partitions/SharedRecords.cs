using System.Buffers;

namespace StreamCoord.Partitions;

/// <summary>Batches that several readers use. Their memory returns to the pool when every share has been disposed. Thread-safe.</summary>
/// <param name="data">The batches.</param>
/// <param name="details">What else a reader needs to know. It is released with them.</param>
internal sealed class SharedRecords<T>(RecordData data, T details) : IMemoryOwner<byte>
{
    // Guards the two fields below.
    private readonly Lock _lock = new();
    private (RecordData Data, T Details)? _read = (data, details);
    private int _shareCount;

    Memory<byte> IMemoryOwner<byte>.Memory => _read!.Value.Data.Bytes;

    /// <summary>Returns null if the batches are larger, or if all shares have been disposed.</summary>
    public (RecordData Data, T Details)? TryShare(int bytesMax = int.MaxValue)
    {
        lock (_lock)
        {
            if (_read is not { } read || read.Data.Bytes.Length > bytesMax)
            {
                return null;
            }
            _shareCount++;
            return (new RecordData(this, read.Data.Bytes.Length), read.Details);
        }
    }

    // Called once by each share.
    void IDisposable.Dispose()
    {
        lock (_lock)
        {
            if (--_shareCount == 0)
            {
                _read!.Value.Data.Dispose();
                _read = null;
            }
        }
    }
}
