using StreamCoord.Clocks;
using StreamCoord.Grains.Replicas;
using StreamCoord.Groups;
using StreamCoord.Groups.Shares;
using StreamCoord.Log;
using StreamCoord.Partitions;
using StreamCoord.Replication;
using StreamCoord.Shares;

namespace StreamCoord.Grains.Shares;

/// <summary>
/// A silo's right to serve a share partition, and the writer of its state. It ends with the leader epoch, or when the coordinator fences
/// it. It outlasts a change of coordinator, so that the locks do. Called only by its grain.
/// </summary>
internal sealed class ShareTerm(string groupId, SharePartitionId partition, LeaderTerm leader, ShareServices services)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    // The coordinator completes it when the state is opened.
    private Guid _writer = ShareWriters.Propose(Guid.NewGuid());
    private bool _hasEnded;

    // The newest durable version, and the write in flight.
    private long _stored;
    private Task _writing = Task.CompletedTask;

    public string GroupId => groupId;

    public SharePartitionId Partition => partition;

    public PartitionLog Log => leader.Log;

    public bool HasEnded =>
        _hasEnded |= leader.HasEnded || services.Replicas.HandingOver.IsCancellationRequested || services.Store.IsSuspended(groupId);

    /// <summary>A failed record of the dead letter topic is already there, and writing it again would never end.</summary>
    public ShareSettings Settings =>
        services.Store.SettingsOf(groupId) is var set && !set.DropsFailed && (set.DeadLetterTopic ?? DefaultLetters) == partition.Topic
            ? set with
            {
                DeadLetterTopic = null,
                DropsFailed = true,
            }
            : set;

    private string DefaultLetters => field ??= services.DeadLetters.DefaultOf(groupId);

    public static ShareException NotLeader(SharePartitionId partition) =>
        new(ErrorCode.NotLeaderOrFollower, $"This node does not serve {partition.Named} now. Refresh metadata and retry.");

    public void End() => _hasEnded = true;

    public void RequireLease()
    {
        if (services.Store.IsSuspended(groupId))
        {
            throw new ShareException(ErrorCode.NotLeaderOrFollower, IShareStore.DescribeSuspension(groupId));
        }
        if (HasEnded || !leader.HoldsLease)
        {
            throw NotLeader(partition);
        }
    }

    public async Task<ShareSnapshot?> OpenAsync(long? start)
    {
        OpenedShare opened = await services.Store.OpenAsync(groupId, partition, _writer, start);
        if (start is not null || opened.Error != ErrorCode.GroupIdNotFound)
        {
            // Share consumers do not expect a coordinator's errors from a fetch.
            ShareException.ThrowIfFailed(opened.Error.IsRetriable() ? ErrorCode.NotLeaderOrFollower : opened.Error, opened.Message);
        }
        _writer = opened.Writer ?? _writer;
        return opened.State;
    }

    /// <summary>Loads the state, without what it says about offsets that the partition has given up since (ADR 0064).</summary>
    public async Task<SharePartition> LoadAsync(ShareSnapshot stored, IPartitionGrain log)
    {
        Offset end = Log.EndOffset;
        bool needsEpoch = stored.Head is { StoredIn: null, End: > 0 };
        if (stored.Head.StoredIn is { } storedIn && UncleanEpochs.IsBetween(storedIn, leader.Epoch))
        {
            EpochEndReply kept = await log.FindEpochEnd(UncleanEpochs.LastOf(storedIn), leader.Epoch);
            end = kept is { Error: ErrorCode.None, EndOffset.Value: >= 0 } ? kept.EndOffset : throw NotLeader(partition);
            needsEpoch = true;
        }
        var core = new SharePartition(stored, end.Value, Settings, services.Time.Read());
        if (needsEpoch)
        {
            core.MarkChanged();
        }
        return core;
    }

    public Task<GroupReply> AddCompletionAsync(long offset, JobTransaction transaction) =>
        services.Store.AddCompletionAsync(groupId, partition, _writer, offset, transaction);

    /// <summary>Returns null if the coordinator cannot tell now.</summary>
    public async Task<IReadOnlyDictionary<long, bool>?> ListCompletionsAsync()
    {
        CompletionList list = await services.Store.ListCompletionsAsync(groupId, partition, _writer);
        _hasEnded |= list.Error != ErrorCode.None && !list.Error.IsRetriable();
        return list.Offsets;
    }

    /// <summary>Returns true when all changes so far are durable, or false if the term ends first.</summary>
    public async Task<bool> StoreAsync(SharePartition core)
    {
        long wanted = core.Version;
        while (_stored < wanted && !HasEnded)
        {
            await (_writing.IsCompleted ? _writing = WriteAsync(core) : _writing);
        }
        return _stored >= wanted;
    }

    private async Task WriteAsync(SharePartition core)
    {
        try
        {
            // Lets the acknowledgements that are already queued join this write.
            await Task.Yield();
            (long version, ShareSnapshot changes) = (core.Version, core.TakeChanges(services.Time.Read(), mayPatch: true));
            changes = changes with { Head = changes.Head with { StoredIn = leader.Epoch } };
            while (!HasEnded)
            {
                GroupReply reply = await services.Store.WriteAsync(groupId, partition, _writer, version, changes);
                if (reply.Error == ErrorCode.None)
                {
                    _stored = version;
                    return;
                }
                _hasEnded |= !reply.Error.IsRetriable();
                await Task.Delay(RetryDelay, services.Time);
            }
        }
        catch
        {
            // A later write would lack these pages.
            End();
            throw;
        }
    }
}
