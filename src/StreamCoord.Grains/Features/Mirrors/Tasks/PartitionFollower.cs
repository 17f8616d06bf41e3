using StreamCoord.Clocks;
using StreamCoord.Grains.Jobs;
using StreamCoord.Partitions;
using StreamCoord.Protocol.Kafka.Client;
using StreamCoord.Records;

namespace StreamCoord.Grains.Mirrors;

/// <summary>
/// Copies one partition: says where to fetch, and appends what arrives. At first, and after every error or change of the source's leader,
/// it fetches the last batch again and compares it. That detects a truncated or recreated source without stored state. If the source no
/// longer has that batch, its leader epoch decides. Used on its grain's scheduler.
/// </summary>
internal sealed class PartitionFollower(
    MirroredLog target,
    RemotePartition source,
    Func<RemotePartition, LeaderEpoch, Task<Offset?>> findEpochEnd,
    TimeProvider time,
    Action<string> warn,
    Attempts attempts
)
{
    private const int RetryDelayMs = 500;

    // Where the log will end after the appends in flight.
    private Offset _next = target.Log.EndOffset;
    private Offset _sourceStart = Offset.Zero;
    private long _retryAtMs;

    // The source's leader epoch of the batch that ends at an offset. The copy has its own epochs, so only this instance knows it.
    private (Offset End, LeaderEpoch Epoch) _copied = (Offset.None, LeaderEpoch.Unknown);

    // Rises with each restart, so that the response to an earlier fetch is ignored.
    private int _attempt;

    // Only the newest fetch counts. A fetcher that was replaced may still have one in flight.
    private int _fetches;
    private bool _isClosed;

    // The responses that have withheld its records since the last one that did not.
    private int _withheld;

    // The responses that are being checked or written. Never fails.
    private Task _taking = Task.CompletedTask;

    public RemotePartition Source { get; private set; } = source;

    public bool IsVerified { get; private set; }

    public bool HasDiverged { get; private set; }

    public string? Problem { get; private set; }

    public bool IsStalled => _withheld >= FetchEffort.StalledAfter;

    public Offset? SourceEnd { get; private set; }

    /// <summary>When the copy last had everything, in milliseconds since 1970.</summary>
    public long CaughtUpMs { get; set; }

    public void Redirect(RemotePartition changed)
    {
        if (changed != Source)
        {
            (Source, IsVerified, _retryAtMs, _attempt) = (changed, false, 0, _attempt + 1);
        }
    }

    /// <summary>Completes when this instance will change the log no more.</summary>
    public Task CloseAsync()
    {
        (_isClosed, _attempt) = (true, _attempt + 1);
        return _taking;
    }

    /// <summary>Returns the next fetch, or null if none is due.</summary>
    public Fetch? Plan(long steadyMs)
    {
        if (_isClosed || HasDiverged || steadyMs < _retryAtMs || (!IsVerified && !_taking.IsCompleted))
        {
            return null;
        }
        _next = IsVerified ? _next : target.Log.EndOffset;
        bool compares = !IsVerified && _next > target.Log.StartOffset;
        return new Fetch(this, Offset.Max(_sourceStart, compares ? _next + -1 : _next), _attempt, ++_fetches);
    }

    public void Note(Served served) =>
        _withheld = served switch
        {
            Served.Withheld => Math.Min(_withheld + 1, FetchEffort.StalledAfter),
            Served.PassedOver => _withheld,
            _ => 0,
        };

    public void Fail(Fetch fetch, string? problem)
    {
        if (fetch.Attempt == _attempt)
        {
            (Problem, IsVerified, _attempt) = (problem, false, _attempt + 1);
            _retryAtMs = problem is null ? 0 : time.Read().SteadyMs + RetryDelayMs;
        }
    }

    /// <summary>Handles OFFSET_OUT_OF_RANGE, given the source's start offset. One such error alone may be a race in the broker.</summary>
    public void Relocate(Fetch fetch, Offset start)
    {
        if (fetch.Attempt == _attempt && start <= fetch.From && fetch.From <= _next && !IsVerified)
        {
            Diverge(fetch, $"The source ends before offset {_next}, which was copied.");
            return;
        }
        _sourceStart = start;
        Fail(fetch, null);
    }

    /// <summary>
    /// Takes a response. The task completes when its memory is free. If <see cref="IsVerified"/> is true on return, the next fetch can be
    /// planned at once.
    /// </summary>
    public Task TakeAsync(Fetch fetch, RemoteRecords records, ClockReading now)
    {
        if (fetch.Attempt != _attempt || fetch.Number != _fetches)
        {
            return Task.CompletedTask;
        }
        SourceEnd = records.HighWatermark;
        if (IsVerified && records.Bytes.IsEmpty && records.HighWatermark == _next)
        {
            CaughtUpMs = now.NowMs;
            if (records.Start <= target.FollowedStart)
            {
                return Task.CompletedTask;
            }
        }
        return _taking = RunAsync(_taking);

        async Task RunAsync(Task earlier)
        {
            if (await attempts.TryAsync(() => CopyAsync(fetch, records, now)) is { } problem)
            {
                Fail(fetch, problem);
            }
            await earlier;
        }
    }

    private async Task CopyAsync(Fetch fetch, RemoteRecords records, ClockReading now)
    {
        FetchedBatches batches = FetchedBatches.Read(records.Bytes).From(fetch.From);
        if (batches.Bytes.IsEmpty && (batches.IsOldFormat || records.HighWatermark < _next))
        {
            Fail(
                fetch,
                batches.IsOldFormat
                    ? FetchedBatches.OldFormatProblem
                    : $"The source ends before offset {_next}, which was copied. If that lasts, run 'streamcoord mirror resync'."
            );
            return;
        }
        if (!IsVerified && !(IsVerified = await VerifyAsync(fetch, batches, records, now) && fetch.Attempt == _attempt))
        {
            return;
        }
        batches = batches.From(_next);
        if (!batches.Bytes.IsEmpty)
        {
            if (batches.First.BaseOffset < _next)
            {
                Diverge(fetch, $"The source has another batch at offset {batches.First.BaseOffset}.");
                return;
            }
            if (target.Log.Maintenance.Refusal is { } full)
            {
                Fail(fetch, full.Message);
                return;
            }
            WatchCompaction(batches, records.HighWatermark, now);
            _copied = (batches.Next, batches.LastEpoch);
            (Offset end, _next) = (_next, batches.Next);
            await target.AppendAsync(batches.Bytes, end);
        }
        Problem = fetch.Attempt == _attempt ? null : Problem;
        await target.FollowStartAsync(records.Start);
    }

    private async Task<bool> VerifyAsync(Fetch fetch, FetchedBatches batches, RemoteRecords records, ClockReading now)
    {
        if (batches.Bytes.IsEmpty && records.HighWatermark != fetch.From)
        {
            // Other partitions have filled the response.
            return false;
        }
        if (fetch.From < _next)
        {
            using RecordData last = await target.ReadBatchAsync(fetch.From);
            switch (MirrorBatches.AreSame(last.Bytes.Span, batches.Bytes.Span))
            {
                case true:
                    _copied = (_next, batches.First.LeaderEpoch);
                    break;
                case false:
                    Diverge(fetch, $"The source has another record at offset {fetch.From}.");
                    break;
                default:
                    await CheckEpochAsync(fetch, records);
                    break;
            }
        }
        else if ((batches.Bytes.IsEmpty ? fetch.From : Offset.Min(fetch.From, batches.First.BaseOffset)) is var start && start > _next)
        {
            await target.SkipToAsync(start, now.NowMs);
            if (_next > Offset.Zero)
            {
                warn($"{MirrorLosses.Overtaken} {_next} to {fetch.From + -1} before they were copied.");
            }
            _next = start;
        }
        else if (_next > target.Log.StartOffset)
        {
            await CheckEpochAsync(fetch, records);
        }
        return !HasDiverged;
    }

    // For a source that has compacted or deleted the last copied batch. A log changes its past only in a new leader epoch.
    private async Task CheckEpochAsync(Fetch fetch, RemoteRecords records)
    {
        bool isKnown = _copied.End == _next && _copied.Epoch > LeaderEpoch.Unknown;
        if (isKnown && _copied.Epoch.Value == Source.LeaderEpoch)
        {
            return;
        }
        Offset? epochEnd = isKnown ? await findEpochEnd(Source, _copied.Epoch) : null;
        if (epochEnd is { } end && end < _next)
        {
            Diverge(fetch, $"The source has replaced its records from offset {end} on.");
        }
        // A broker reports its start for an epoch that it has deleted. A source that ends where the copy does is idle.
        else if ((epochEnd ?? records.Start) <= records.Start && records.HighWatermark > _next)
        {
            warn(
                $"{MirrorLosses.Uncompared} {_next + -1}, the last that was copied. If the source had an unclean election or was restored "
                    + $"meanwhile, delete the topic here to copy it again. {MirrorRemedies.BeforeDeletion}"
            );
        }
    }

    // A tombstone or marker that the copy lacks was written after CaughtUpMs, and the source keeps it for delete.retention.ms.
    private void WatchCompaction(FetchedBatches batches, Offset sourceEnd, ClockReading now)
    {
        bool isEmpty = _next <= target.Log.StartOffset;
        bool hasGaps = batches.RecordCount < batches.Next - _next;
        bool isLate =
            !isEmpty && hasGaps && target.Log.Config is { Compacts: true } config && now.AgeMs(CaughtUpMs) > config.DeleteRetentionMs;
        if (isLate)
        {
            warn(
                "The copy lagged for longer than delete.retention.ms, and may have missed tombstones and transaction markers. "
                    + $"Delete the topic here to copy it again. {MirrorRemedies.BeforeDeletion}"
            );
        }
        CaughtUpMs = isEmpty || isLate || batches.Next >= sourceEnd ? now.NowMs : CaughtUpMs;
    }

    private void Diverge(Fetch fetch, string problem)
    {
        HasDiverged = fetch.Attempt == _attempt;
        Fail(fetch, $"{problem} It was truncated or recreated.");
    }

    internal readonly record struct Fetch(PartitionFollower Follower, Offset From, int Attempt, int Number);
}
