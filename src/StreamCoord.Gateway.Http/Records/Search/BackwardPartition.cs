using StreamCoord.Api.Models;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// One partition of a <see cref="BackwardSearch"/>. A log can only be read forwards, so it reads ever earlier windows, and keeps the last
/// hits of each. Not thread-safe.
/// </summary>
internal sealed class BackwardPartition(RecordScan scan, OffsetRange range, Offset end, int hitsMax, int bytesMax)
{
    private const int WidthMax = 65_536;

    // The positions that the current window leads through, the newest last: its hits, and its start unless it had too many.
    private LinkedList<Stop> _stops = [];

    // The scan's tally at Position, counted while the current window was read.
    private ScanTally _tally;
    private int? _width;

    public int Number => range.Partition.Partition;

    /// <summary>Everything from this offset on has been searched and passed on.</summary>
    public Offset Position { get; private set; } = end;

    public long Remaining => Math.Max(0, Position - range.From);

    public ScanTally Covered { get; private set; }

    /// <summary>The time of the next hit, or else the latest that it can have if timestamps ascend.</summary>
    public long NewestMs { get; set; }

    /// <summary>Why some of its records were skipped, or null.</summary>
    public string? Failure { get; private set; } = range.Failure?.Detail;

    /// <summary>Reads a window, or moves to its next stop. Returns the hit there, if any.</summary>
    public async ValueTask<RecordPreview?> StepAsync()
    {
        Stop? reached = _stops.Last?.Value;
        if (reached is null)
        {
            _stops = await ReadWindowAsync();
            _tally = scan.Tally;
            _width = _stops.First!.Value.Hit is null ? Math.Min(4 * (_width ?? hitsMax), WidthMax) : null;
        }
        else
        {
            _stops.RemoveLast();
            (Position, Covered, _tally, NewestMs) = (
                reached.Offset,
                Covered + (_tally - reached.Before),
                reached.Before,
                reached.TimestampMs
            );
        }
        NewestMs = _stops.Last?.Value.Hit?.Timestamp ?? NewestMs;
        return reached?.Hit;
    }

    private async Task<LinkedList<Stop>> ReadWindowAsync()
    {
        OffsetRange window = range.Between(Offset.Max(range.From, Position + -(_width ?? hitsMax)), Position);
        var start = new Stop(window.From, NewestMs, scan.Tally, null);
        LinkedList<Stop> stops = [];
        bool hasAll = true;
        while (window.Count > 0)
        {
            Offset from = window.From;
            try
            {
                await scan.ReadAsync(window, record =>
                {
                    stops.AddLast(
                        new Stop(
                            record.Offset,
                            record.TimestampMs,
                            scan.Tally - new ScanTally(1, 0),
                            Previews.Of(range.Partition, record, bytesMax, scan.Decoder, window.Transaction)
                        )
                    );
                    if (stops.Count > hitsMax)
                    {
                        stops.RemoveFirst();
                        hasAll = false;
                    }
                    return new(true);
                });
            }
            catch (RequestException damage) when (window.From > from)
            {
                Failure ??= damage.Message;
            }
        }
        if (hasAll)
        {
            stops.AddFirst(start with { TimestampMs = window.FirstTimestampMs ?? NewestMs });
        }
        return stops;
    }

    private sealed record Stop(Offset Offset, long TimestampMs, ScanTally Before, RecordPreview? Hit);
}
