using StreamCoord.Events;
using StreamCoord.Partitions;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// Appends an import's batches to one partition, with at most one append in flight to preserve order. Counts only durable records. Used by
/// one import, one call at a time. The records may be copies, so the conditions in their headers are not checked.
/// </summary>
internal sealed class PartitionImport(int partition, IPartitionGrain leader, ImportProgress progress)
{
    private Task<AppendReply>? _inFlight;
    private RecordData? _data;
    private int _recordsInFlight;
    private LineRange? _linesInFlight;

    /// <summary>The partition's number.</summary>
    public int Partition => partition;

    /// <summary>How many records are durable.</summary>
    public long RecordCount { get; private set; }

    /// <summary>The offset of the first record; <see cref="Offset.None"/> as long as none is durable.</summary>
    public Offset FirstOffset { get; private set; } = Offset.None;

    /// <summary>The offset of the last record; <see cref="Offset.None"/> as long as none is durable.</summary>
    public Offset LastOffset { get; private set; } = Offset.None;

    /// <summary>Sends a batch after the previous append completes. The batch is empty on return.</summary>
    /// <exception cref="RequestException">The previous append failed.</exception>
    public async Task SendAsync(ImportBatch batch)
    {
        await SettleAsync();
        _recordsInFlight = batch.Records.RecordCount;
        _linesInFlight = batch.Lines;
        progress.Send(_linesInFlight);
        _data = batch.Records.Build();
        _inFlight = leader.Append(
            new AppendRequest(_data, RequiredAcks.All) { Conditions = ConditionHandling.Ignored, Writer = Origin.Current.Writer }
        );
    }

    /// <summary>Waits for the append in flight, if any.</summary>
    /// <exception cref="RequestException">The append failed.</exception>
    public async Task SettleAsync()
    {
        if (_inFlight is not { } inFlight)
        {
            return;
        }
        _inFlight = null;
        AppendReply reply = await inFlight;
        _data?.Dispose();
        RequestException.ThrowIfFailed(reply.Error, reply.Message);
        progress.Confirm(_linesInFlight!);
        RecordCount += _recordsInFlight;
        FirstOffset = FirstOffset == Offset.None ? reply.BaseOffset : FirstOffset;
        LastOffset = reply.LastOffset;
    }
}
