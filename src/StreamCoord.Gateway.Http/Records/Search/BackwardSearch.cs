using StreamCoord.Api.Models;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// Searches all partitions of one topic from their ends, and merges the hits by time. It always advances the partition that may have the
/// newest hit, so a recent record is found without reading old ones.
/// </summary>
internal sealed class BackwardSearch : ISearch
{
    private const int HitsAheadMax = 1_000;
    private const int FailuresMax = 10;

    private readonly RecordScan _scan;
    private readonly BackwardPartition[] _partitions;
    private readonly PriorityQueue<BackwardPartition, (long, int)> _open = new(Comparer<(long, int)>.Create((a, b) => b.CompareTo(a)));

    private BackwardSearch(RecordScan scan, BackwardPartition[] partitions)
    {
        (_scan, _partitions) = (scan, partitions);
        Array.ForEach(partitions, Offer);
    }

    public bool IsComplete => _open.Count == 0;

    public SearchProgress Progress
    {
        get
        {
            SearchProgress progress = _scan.Describe(_partitions.Aggregate(default(ScanTally), (sum, each) => sum + each.Covered));
            progress = progress with
            {
                IsPartial = progress.IsPartial || Array.Exists(_partitions, each => each.Failure is not null),
                Warnings = [.. progress.Warnings, .. _partitions.Select(each => each.Failure).OfType<string>().Take(FailuresMax)],
            };
            if (!_open.TryPeek(out BackwardPartition? next, out _))
            {
                return progress;
            }
            var positions = new Offset[_partitions[^1].Number + 1];
            Array.ForEach(_partitions, each => positions[each.Number] = each.Position);
            return progress with
            {
                Remaining = _partitions.Sum(each => each.Remaining),
                Covered = "Older records are left to search.",
                Next = new MergeCursor(next.NewestMs, next.Number, next.Position, positions).ToString(),
            };
        }
    }

    public static async Task<ISearch> BeginAsync(
        RecordScan scan,
        RangeReader reader,
        MergeCursor? cursor,
        int bytesMax,
        CancellationToken stop
    ) =>
        new BackwardSearch(
            scan,
            await scan.Ranges.SelectAsync(async range =>
            {
                Offset end =
                    cursor is null || range.Failure is not null
                        ? range.To
                        : await cursor.FindPositionAsync(reader, range.Partition.Partition, range, stop);
                return new BackwardPartition(scan, range, Offset.Min(end, range.To), (HitsAheadMax / scan.Ranges.Count) + 1, bytesMax)
                {
                    NewestMs = cursor?.TimestampMs ?? long.MaxValue,
                };
            })
        );

    public async Task StepAsync(Func<RecordPreview, ValueTask<bool>> visit)
    {
        // It stays in the queue until its step has succeeded, so that a failed search can be continued.
        RecordPreview? hit = await _open.Peek().StepAsync();
        Offer(_open.Dequeue());
        if (hit is not null)
        {
            await visit(hit);
        }
    }

    private void Offer(BackwardPartition partition)
    {
        if (partition.Remaining > 0)
        {
            _open.Enqueue(partition, (partition.NewestMs, partition.Number));
        }
    }
}
