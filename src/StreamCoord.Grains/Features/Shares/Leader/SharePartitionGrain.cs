using Orleans.Concurrency;
using StreamCoord.Clocks;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Replicas;
using StreamCoord.Groups;
using StreamCoord.Groups.Shares;
using StreamCoord.Groups.Storage;
using StreamCoord.Partitions;
using StreamCoord.Shares;

namespace StreamCoord.Grains.Shares;

/// <summary>
/// Hosts a share partition beside its log: loads it once per leader epoch, forwards calls and runs its timer. Reentrant, so that
/// acknowledgements share a write.
/// </summary>
[Reentrant, NodePlacement, GrainType("share-partition")]
internal sealed class SharePartitionGrain(ShareServices services) : Grain, ISharePartitionGrain, IDisposable, IGetsForwardedCalls
{
    // For an operator, a partition that was added to the topic gets its state as it does for a worker.
    private static readonly TakeRequest NoRecords = new("", 0, 0, 0) { StartsAtEarliest = true };

    private string _groupId = "";
    private SharePartitionId _partition;
    private LiveSharePartition? _live;

    // At most one load runs, because each fences the one before.
    private Task _loading = Task.CompletedTask;
    private IGrainTimer? _timer;
    private long _dueMs = long.MaxValue;
    private bool _isPinned;

    private IPartitionGrain Log => GrainFactory.GetGrain<IPartitionGrain>(_partition.Named.ToString());

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        (_groupId, _partition) = ShareRoutes.ParseKey(this.GetPrimaryKeyString());
        _timer = this.RegisterGrainTimer(TickAsync, new(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan) { Interleave = true });
        return Task.CompletedTask;
    }

    public void Dispose()
    {
        _live?.Dispose();
        _live = null;
    }

    public Task<TakenRecords> Take(TakeRequest request) =>
        RunAsync(live => live.TakeAsync(request), (error, message) => TakenRecords.Refused(_partition, error, message), request);

    public Task<GroupReply> Wait(string memberId, int waitMs) => RunAsync(live => live.WaitAsync(memberId, waitMs), Refuse);

    public Task<GroupReply> Acknowledge(string memberId, IReadOnlyList<Acknowledgement> acknowledgements) =>
        RunAsync(live => live.AcknowledgeAsync(memberId, acknowledgements), Refuse);

    public Task<GroupReply> Release(string memberId) =>
        _live is null ? Task.FromResult(GroupReply.Done) : RunAsync(live => live.ReleaseAsync(memberId), Refuse);

    public Task<JobList> List(JobQuery query) => RunAsync(live => live.ListAsync(query), JobList.Refused, NoRecords);

    public Task<JobChangeReply> Change(JobChange change) => RunAsync(live => live.ChangeAsync(change), JobChangeReply.Refused, NoRecords);

    public async Task<ShareProgress> Describe(bool reloads)
    {
        if (reloads)
        {
            await Task.WhenAny(_loading);
            _live?.Dispose();
            OnChanged();
        }
        return await RunAsync(
            live => live.DescribeAsync(),
            (error, message) => error == ErrorCode.InvalidRecordState ? new(_partition) : new(_partition, error) { Problem = message }
        );
    }

    private static GroupReply Refuse(ErrorCode error, string message) => new(error, message);

    // Without a take, missing state is not created.
    private async Task<T> RunAsync<T>(Func<LiveSharePartition, Task<T>> action, Func<ErrorCode, string, T> refuse, TakeRequest? take = null)
    {
        try
        {
            while (!_loading.IsCompleted)
            {
                await _loading;
            }
            if (_live is not { Term.HasEnded: false })
            {
                OnChanged();
                await (_loading = LoadAsync(take));
            }
            if (_live is not { } live)
            {
                return refuse(
                    take is null ? ErrorCode.InvalidRecordState : ErrorCode.LeaderNotAvailable,
                    $"Group '{_groupId}' has taken no records of {_partition.Named}."
                );
            }
            live.Term.RequireLease();
            live.Advance();
            return await action(live);
        }
        catch (ShareException refusal)
        {
            return refuse(refusal.Error, refusal.Message);
        }
        catch (GroupFormatException malformed)
        {
            return refuse(ErrorCode.UnknownServerError, $"The state of group '{_groupId}' cannot be read: {malformed.Message}");
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            return refuse(ErrorCode.CoordinatorNotAvailable, $"The state of group '{_groupId}' is unavailable: {failure.Brief()}");
        }
        finally
        {
            OnChanged();
        }
    }

    // A leader whose disk has failed needs a new epoch, which no producer may ask for.
    private async Task<LeaderTerm?> FindTermAsync(PartitionReplica? replica)
    {
        if (replica is { IsLeading: true, Log.NeedsEpoch: true })
        {
            await services.Attempts.TryAsync(replica.EnsureTermAsync);
        }
        return replica?.FindTerm();
    }

    private async Task LoadAsync(TakeRequest? take)
    {
        // This also lets a replica that should lead begin to.
        PartitionDescription log = await Log.Describe();
        ShareException.ThrowIfFailed(log.Error, log.Message);
        PartitionReplica? replica = await services.Replicas.FindAsync(_partition.TopicId, _partition.Partition);
        // The name may belong to another topic by now, while this one is kept for an undo.
        replica = replica?.IsOf(_partition.Topic) == true ? replica : null;
        var term = new ShareTerm(_groupId, _partition, await FindTermAsync(replica) ?? throw ShareTerm.NotLeader(_partition), services);
        term.RequireLease();
        ShareSnapshot? stored = await term.OpenAsync(null);
        if ((stored ?? (take is null ? null : await term.OpenAsync(await FindStartAsync(take, term.Settings)))) is { } state)
        {
            SharePartition core = await term.LoadAsync(state, Log);
            term.RequireLease();
            _live = new LiveSharePartition(core, term, services, OnChanged) { IsNew = stored is null };
            _live.ResumeTransactions(state);
        }
    }

    private async Task<long> FindStartAsync(TakeRequest take, ShareSettings settings)
    {
        long timestampMs =
            ShareConfigs.AgeOf(settings.OffsetReset) is { } age ? Math.Max(0, services.Time.Read().NowMs - (long)age.TotalMilliseconds)
            : settings.OffsetReset == "earliest" || (settings.OffsetReset is null && take.StartsAtEarliest) ? OffsetTimestamps.Earliest
            : OffsetTimestamps.Latest;
        // The end is read first, so that a record that arrives in between is not skipped.
        OffsetReply end = await Log.FindOffset(OffsetTimestamps.Latest, settings.Isolation);
        OffsetReply found = end.Error == ErrorCode.None ? await Log.FindOffset(timestampMs, settings.Isolation) : end;
        ShareException.ThrowIfFailed(found.Error, found.Message);
        return (found.Offset == Offset.None ? end : found).Offset.Value;
    }

    private void OnChanged()
    {
        if (_live is not { } live)
        {
            return;
        }
        live.Carry();
        _live = live.Term.HasEnded ? null : live;
        // Locks exist only in memory.
        if (_isPinned != _live is { IsBusy: true })
        {
            _isPinned = !_isPinned;
            DelayDeactivation(_isPinned ? Timeout.InfiniteTimeSpan : TimeSpan.Zero);
        }
        if (_live?.NextDeadlineMs < _dueMs)
        {
            _dueMs = live.NextDeadlineMs;
            long waitMs = Math.Clamp(_dueMs - services.Time.Read().SteadyMs, 1, TimeSpan.MillisecondsPerDay);
            _timer!.Change(TimeSpan.FromMilliseconds(waitMs), Timeout.InfiniteTimeSpan);
        }
    }

    private Task TickAsync()
    {
        _dueMs = long.MaxValue;
        _live?.Advance();
        OnChanged();
        return Task.CompletedTask;
    }
}
