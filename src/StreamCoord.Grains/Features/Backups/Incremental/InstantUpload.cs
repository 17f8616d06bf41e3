using System.Collections.Concurrent;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Backups;

/// <summary>Has the leaders upload what a draft lacks of one instant, side by side. Used once.</summary>
internal sealed class InstantUpload(Backup instant, DraftCopies draft, UploadTarget target, LeaderUploads leaders)
{
    private const int UploadsPerLeaderMax = 8;

    private readonly ConcurrentDictionary<string, LogCopy> _copies = new();
    private readonly ConcurrentDictionary<string, UploadedPart> _tiered = new();

    // The first offset that is still needed of each unfinished partition.
    private readonly ConcurrentDictionary<(TopicId TopicId, int Partition), Offset> _needed = new(
        instant.Cuts.Where(cut => cut.Start < cut.End).Select(cut => KeyValuePair.Create((cut.TopicId, cut.Partition.Partition), cut.Start))
    );

    private volatile PartitionCut? _deleted;
    private volatile PartitionCut? _missed;

    /// <summary>A partition whose topic was deleted before it could be uploaded. The instant is then of no use.</summary>
    public PartitionCut? Deleted => _deleted;

    /// <summary>A partition whose first records were deleted before they could be uploaded.</summary>
    public PartitionCut? Missed => _missed;

    /// <summary>Returns the instant's copies, without files.</summary>
    public async Task<BackupCopies> RunAsync(CancellationToken stop)
    {
        await instant.Pauses.KeepDuringAsync(UploadAllAsync, FindNeeds, stop);
        return new(target.KeyId, BackupCopies.Sorted(_copies), BackupCopies.Sorted(_tiered), new Dictionary<string, StoredBytes[]>());
    }

    private async Task UploadAllAsync(CancellationToken stop)
    {
        using var failed = CancellationTokenSource.CreateLinkedTokenSource(stop);
        await Task.WhenAll(
            instant
                .Cuts.Where(cut => cut.Start < cut.End)
                .GroupBy(
                    cut => leaders.FindLeader(cut.TopicId, cut.Partition.Partition),
                    (_, led) => new ConcurrentQueue<PartitionCut>(led)
                )
                .SelectMany(led => Enumerable.Range(0, UploadsPerLeaderMax).Select(_ => UploadEachAsync(led)))
        );

        async Task UploadEachAsync(ConcurrentQueue<PartitionCut> led)
        {
            try
            {
                while (led.TryDequeue(out PartitionCut? cut))
                {
                    await UploadAsync(cut, failed.Token);
                    _needed.TryRemove((cut.TopicId, cut.Partition.Partition), out _);
                }
            }
            catch
            {
                await failed.CancelAsync();
                throw;
            }
        }
    }

    private async Task UploadAsync(PartitionCut cut, CancellationToken stop)
    {
        string name = new TierPartition(cut.TopicId, cut.Partition.Partition).ToString();
        UploadedPart? uploaded = instant.FindUploaded is { } find ? await find(cut, stop) : null;
        long from = uploaded is null ? cut.Start.Value : (_tiered[name] = uploaded).End;
        if (from == cut.End.Value)
        {
            return;
        }
        var state = new CopyState(draft.Partitions.GetValueOrDefault(name));
        while (!state.IsComplete)
        {
            var step = new CopyStep(state, from, cut.End.Value, cut.Epoch.Value, instant.Zxid.Value);
            if (await leaders.StepAsync(target, cut, step, stop) is not { Copy: { } copy } next)
            {
                _deleted = cut;
                return;
            }
            (state, draft.Partitions[name]) = (next, copy);
            _needed[(cut.TopicId, cut.Partition.Partition)] = new(copy.End);
            draft.NoteChange();
        }
        _copies[name] = state.Copy!;
        if (state.Copy!.Start > from)
        {
            _missed = cut;
        }
    }

    private BackupNeeds FindNeeds()
    {
        (TopicId TopicId, int Partition, Offset From)[] left =
        [
            .. _needed.Select(each => (each.Key.TopicId, each.Key.Partition, each.Value)),
        ];
        return new([.. left.Select(each => each.TopicId).Distinct()], 0, Offset.Zero) { Partitions = left };
    }
}
