using Microsoft.Extensions.Logging;
using StreamCoord.Clocks;
using StreamCoord.Groups;
using StreamCoord.Groups.Shares;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Shares;

namespace StreamCoord.Grains.Shares;

/// <summary>
/// A share partition in one term: connects its rules to the log, the clock and the store. Called only by its grain, one turn at a time;
/// methods interleave at awaits.
/// </summary>
internal sealed partial class LiveSharePartition(SharePartition core, ShareTerm term, ShareServices services, Action changed) : IDisposable
{
    private static readonly TimeSpan StoreTimeout = TimeSpan.FromSeconds(10);

    // Redeliveries have their own reader, so that new records are read only once.
    private readonly ShareReader _ahead = new(term, 256 * 1024);
    private readonly ShareReader _behind = new(term, 64 * 1024);
    private readonly DeadLetterWriter _deadLetters = new(core, term, services, changed);
    private readonly WaitingWorkers _workers = new(core, term, services.Time, services.Replicas.HandingOver);
    private readonly CompletionWatch _completions = new(core, term, services.Time, changed);
    private readonly RecordAdmission _admission = new(term.GroupId, term.Partition.Topic);

    // The last take in line for the readers.
    private Task _taking = Task.CompletedTask;
    private long _logStart = -1;
    private long _storingVersion;
    private long _countedDeleted = core.Deleted;
    private bool _hasTaken;
    private (long Offset, long TimestampMs) _oldest = (-1, 0);

    // An unread offset that is known to be a job.
    private long _nextJob = -1;

    public ShareTerm Term => term;

    /// <summary>True from the creation of the state until the first take.</summary>
    public bool IsNew { get; set; }

    public bool IsBusy => core.InFlight > 0 || core.IsArchiving;

    public long NextDeadlineMs => core.NextDeadlineMs;

    private long NowMs => services.Time.Read().SteadyMs;

    /// <inheritdoc cref="CompletionWatch.Resume"/>
    public void ResumeTransactions(ShareSnapshot stored) =>
        _completions.Resume(stored.InTransactions?.Where(offset => offset < core.End) ?? []);

    /// <summary>Catches up with the settings, retention and the clock.</summary>
    public void Advance()
    {
        core.Settings = term.Settings;
        if (term.Log.StartOffset.Value > _logStart)
        {
            _logStart = term.Log.StartOffset.Value;
            core.SkipDeleted(_logStart);
            CountDeleted();
        }
        ClockReading now = services.Time.Read();
        core.FollowClock(now);
        core.Advance(now.SteadyMs);
    }

    /// <summary>Starts the background work that the changes call for.</summary>
    public void Carry()
    {
        if (_countedDeleted < core.Deleted)
        {
            CountDeleted();
        }
        if (_storingVersion < core.Version)
        {
            _storingVersion = core.Version;
            term.StoreAsync(core).Ignore();
        }
        _deadLetters.Start();
        _workers.Notify();
    }

    public async Task<TakenRecords> TakeAsync(TakeRequest request)
    {
        Task<TakenRecords> taking = TakeAfterAsync(_taking, request);
        _taking = Task.WhenAny(taking);
        TakenRecords taken = await taking;
        if ((core.Settings.OrdersByKey || request.StoresLocks) && taken.Acquired.Count > 0)
        {
            // Otherwise a new leader could deliver a key's previous record after this one, or these records while they are locked.
            await StoreAsync();
        }
        return taken;
    }

    public async Task<GroupReply> WaitAsync(string memberId, int waitMs)
    {
        await _workers.WaitAsync(memberId, TimeSpan.FromMilliseconds(waitMs));
        return GroupReply.Done;
    }

    public async Task<GroupReply> AcknowledgeAsync(string memberId, IReadOnlyList<Acknowledgement> acknowledgements)
    {
        bool isInTransaction = acknowledgements is [{ Type: AcknowledgeType.AcceptInTransaction }];
        long before = core.Version;
        GroupReply reply = core.Acknowledge(memberId, acknowledgements, NowMs);
        if (
            reply.Error != ErrorCode.None
            || (core.Version == before && acknowledgements.All(answer => answer.Type == AcknowledgeType.Renew))
        )
        {
            return reply;
        }
        if (isInTransaction)
        {
            return await _completions.AddAsync(acknowledgements[0].First, acknowledgements[0].Transaction!, StoreAsync());
        }
        await StoreAsync();
        return reply;
    }

    public async Task<JobList> ListAsync(JobQuery query)
    {
        using var handling = new JobHandling(core, term, _admission, services.Time);
        return await handling.ListAsync(query);
    }

    public async Task<JobChangeReply> ChangeAsync(JobChange change)
    {
        using var handling = new JobHandling(core, term, _admission, services.Time);
        JobChangeReply reply = await handling.ChangeAsync(change);
        await StoreAsync();
        return reply;
    }

    public async Task<GroupReply> ReleaseAsync(string memberId)
    {
        core.Release(memberId, NowMs);
        await StoreAsync();
        return GroupReply.Done;
    }

    public async Task<ShareProgress> DescribeAsync()
    {
        // Being described keeps the grain active, even without workers.
        if (core.InFlight == 0 && _taking.IsCompleted)
        {
            FreeReaders();
        }
        (long readable, long committed) = (term.Log.ReadableEnd(core.Settings.Isolation).Value, term.Log.HighWatermark.Value);
        if (core.End < readable && core.End != _nextJob && core.InFlight == 0)
        {
            using var handling = new JobHandling(core, term, _admission, services.Time);
            _nextJob = await handling.SkipToJobAsync(readable) ? core.End : -1;
            core.NoteSkipped();
        }
        ShareProgress progress = core.Describe(term.Partition, committed) with
        {
            Blocked = core.Settings.Isolation == IsolationLevel.ReadCommitted ? Math.Max(0, committed - Math.Max(readable, core.End)) : 0,
        };
        if (progress.Depth > 0 && _oldest.Offset != progress.Start)
        {
            using var reader = new ShareReader(term, 1_024);
            await reader.SeekAsync(progress.Start, IsolationLevel.ReadUncommitted);
            _oldest = reader.HasRecord ? (progress.Start, reader.Record.TimestampMs) : (-1, 0);
        }
        return progress with
        {
            OldestAgeMs = progress.Depth > 0 && _oldest.TimestampMs > 0 ? Math.Max(0, services.Time.Read().AgeMs(_oldest.TimestampMs)) : 0,
            Problem = _deadLetters.Problem ?? progress.Problem,
            LeaderEpoch = term.Log.Epoch,
        };
    }

    /// <summary>Ends the term. A take in flight still uses its buffers, so those are left to the garbage collector.</summary>
    public void Dispose()
    {
        term.End();
        _workers.Notify();
        if (_taking.IsCompleted)
        {
            FreeReaders();
        }
    }

    private void CountDeleted()
    {
        (long count, _countedDeleted) = (core.Deleted - _countedDeleted, core.Deleted);
        services.Metrics.CountDeleted(term.GroupId, term.Partition.Topic, count);
        if (count > 0)
        {
            LogDeleted(services.Logger, count, term.Partition.Named, term.GroupId);
        }
    }

    private void FreeReaders()
    {
        _ahead.Dispose();
        _behind.Dispose();
    }

    private async Task StoreAsync()
    {
        _storingVersion = core.Version;
        if (!await term.StoreAsync(core).WaitAsync(StoreTimeout, services.Time))
        {
            throw ShareTerm.NotLeader(term.Partition);
        }
    }

    private async Task<TakenRecords> TakeAfterAsync(Task previous, TakeRequest request)
    {
        await previous;
        var delivery = new Delivery(core, _admission, request, new PooledBuffer());
        IsolationLevel isolation = core.Settings.Isolation;
        long end = term.Log.ReadableEnd(isolation).Value;
        try
        {
            while (!delivery.IsFull && core.FindNext(delivery.Position, end) is { } offset)
            {
                ShareReader reader = offset < core.End ? _behind : _ahead;
                core.SkipAfterRead(offset, await reader.SeekAsync(offset, isolation), term.Log.StartOffset.Value);
                delivery.TakeBatch(reader, services.Time.Read());
                // A long run of waiting records is stored in small writes.
                Carry();
            }
        }
        catch (ShareException) when (delivery.Count > 0)
        {
            // These records are locked, so they are delivered. The next take meets the error again.
        }
        if (core.End >= end && delivery.Count == 0)
        {
            FreeReaders();
        }
        TakenRecords taken = delivery.ToReply(term.Partition) with { IsFirst = IsNew, HasLoaded = !_hasTaken };
        (IsNew, _hasTaken) = (false, true);
        core.NoteSkipped();
        return taken;
    }

    [LoggerMessage(
        2652,
        LogLevel.Warning,
        "Up to {Count} records of {Partition} were deleted before share group '{GroupId}' finished them. "
            + "Let retention wait for them with share.retention.wait.enable, or add workers."
    )]
    private static partial void LogDeleted(ILogger logger, long count, TopicPartition partition, string groupId);
}
