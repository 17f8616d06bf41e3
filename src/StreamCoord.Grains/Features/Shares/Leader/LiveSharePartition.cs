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

    // The last take in line for the readers.
    private Task _taking = Task.CompletedTask;
    private long _logStart = -1;
    private long _storingVersion;
    private (long Offset, long TimestampMs) _oldest = (-1, 0);

    public ShareTerm Term => term;

    /// <summary>True from the creation of the state until the first take.</summary>
    public bool IsNew { get; set; }

    public bool IsBusy => core.InFlight > 0 || core.IsArchiving;

    public long NextDeadlineMs => core.NextDeadlineMs;

    private long NowMs => services.Time.Read().SteadyMs;

    /// <summary>Catches up with the settings, retention and the clock.</summary>
    public void Advance()
    {
        core.Settings = term.Settings;
        if (term.Log.StartOffset.Value > _logStart)
        {
            _logStart = term.Log.StartOffset.Value;
            long deleted = core.SkipDeleted(_logStart);
            services.Metrics.CountDeleted(term.GroupId, term.Partition.Topic, deleted);
            if (deleted > 0)
            {
                LogDeleted(services.Logger, deleted, term.Partition.Named, term.GroupId);
            }
        }
        core.Advance(NowMs);
    }

    /// <summary>Starts the background work that the changes call for.</summary>
    public void Carry()
    {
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
        if (core.Settings.OrdersByKey && taken.Acquired.Count > 0)
        {
            // Otherwise a new leader could deliver a key's previous record after this one.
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
        GroupReply reply = core.Acknowledge(memberId, acknowledgements, NowMs);
        if (reply.Error == ErrorCode.None && acknowledgements.Any(answer => answer.Type != AcknowledgeType.Renew))
        {
            await StoreAsync();
        }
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
        ShareProgress progress = core.Describe(term.Partition, term.Log.HighWatermark.Value);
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
        var delivery = new Delivery(core, term.GroupId, request, new PooledBuffer());
        IsolationLevel isolation = core.Settings.Isolation;
        long end = term.Log.ReadableEnd(isolation).Value;
        try
        {
            while (!delivery.IsFull && core.FindNext(delivery.Position, end) is { } offset)
            {
                ShareReader reader = offset < core.End ? _behind : _ahead;
                core.Skip(offset, await reader.SeekAsync(offset, isolation));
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
        (bool isFirst, IsNew) = (IsNew, false);
        return delivery.ToReply(term.Partition) with { IsFirst = isFirst };
    }

    [LoggerMessage(
        2652,
        LogLevel.Warning,
        "Up to {Count} records of {Partition} were deleted before share group '{GroupId}' finished them. "
            + "Raise the topic's retention, or add workers."
    )]
    private static partial void LogDeleted(ILogger logger, long count, TopicPartition partition, string groupId);
}
