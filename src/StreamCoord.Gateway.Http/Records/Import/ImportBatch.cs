using StreamCoord.Records;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>A batch that is being built, and the lines that its records come from. Owns pooled memory. Used by one import.</summary>
/// <param name="partition">The target partition, or null for any.</param>
internal sealed class ImportBatch(int? partition) : IDisposable
{
    private long _firstLine;
    private long _lastLine;

    /// <summary>The records.</summary>
    public RecordBatchBuilder Records { get; } = new();

    /// <summary>The source lines of the records. The batch must not be empty.</summary>
    public LineRange Lines => new(partition, _firstLine, _lastLine, _lastLine - _firstLine == Records.RecordCount - 1);

    /// <summary>Adds a line to the batch's range and returns the builder for its record.</summary>
    public RecordBatchBuilder ForLine(long line)
    {
        if (Records.RecordCount == 0)
        {
            _firstLine = line;
        }
        _lastLine = line;
        return Records;
    }

    /// <inheritdoc/>
    public void Dispose() => Records.Dispose();
}
