using StreamCoord.Coordination.Tree;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Grains.ZNodes;

/// <summary>
/// Encodes each transaction as one record batch and buffers the batches for a single append. Owns its memory; not thread-safe.
/// </summary>
internal sealed class TransactionBatches : ITransactionWriter, IDisposable
{
    private readonly RecordBatchBuilder _builder = new();
    private PooledBuffer _batches = new();
    private long _nowMs;

    /// <summary>The number of buffered bytes.</summary>
    public int WaitingBytes => _batches.WrittenBytes;

    /// <inheritdoc/>
    public void Begin(long nowMs) => _nowMs = nowMs;

    /// <inheritdoc/>
    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, ReadOnlySpan<byte> data = default) =>
        _builder.Append(_nowMs, key, value, data);

    /// <inheritdoc/>
    public void Delete(ReadOnlySpan<byte> key) => _builder.Append(_nowMs, key, NullableBytes.Null);

    /// <inheritdoc/>
    public void Commit() => _builder.BuildInto(_batches);

    /// <inheritdoc/>
    public void Abort() => _builder.Reset();

    /// <summary>Removes and returns all buffered batches. The caller disposes the result.</summary>
    public RecordData Take()
    {
        PooledBuffer taken = _batches;
        _batches = new PooledBuffer();
        return new RecordData(taken, taken.WrittenBytes);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _builder.Dispose();
        _batches.Dispose();
    }
}
