using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Shares;
using StreamCoord.Grains.Tests.Groups;
using StreamCoord.Grains.Tests.Partitions;
using StreamCoord.Groups;
using StreamCoord.Groups.Offsets;
using StreamCoord.Replication;
using StreamCoord.Shares;
using StreamCoord.TestSupport;

namespace StreamCoord.Grains.Tests.Recovery;

/// <summary>A partition gives up offsets 2 and 3, which were read, and then gets new records at 2, 3 and 4.</summary>
public sealed class ReusedOffsetTests : IAsyncLifetime
{
    private readonly PartitionSilo _silo = new()
    {
        Extension = silo =>
            silo.AddGroups(
                    new GroupOptions
                    {
                        InitialRebalanceDelayMs = 0,
                        OffsetsPartitions = 1,
                        LoadWaitMs = 60_000,
                    }
                )
                .AddShares(),
    };

    private GroupClient Group => new(_silo.Grains, "g");

    private ISharePartitions Shares => _silo.Services.GetRequiredService<ISharePartitions>();

    public async ValueTask InitializeAsync()
    {
        await _silo.RestartAsync();
        await _silo.CreateAsync("t");
        await AppendAsync(4);
    }

    public ValueTask DisposeAsync() => _silo.DisposeAsync();

    [Theory]
    [InlineData(4, 2)]
    [InlineData(1, 1)]
    public async Task AMemberWithoutLeaderEpochs_JoinsAgainOnce_AndSkipsNothing(long committed, long resumed)
    {
        var member = new ClassicClient(_silo.Grains, "g", 2);
        await member.JoinAsync();
        Assert.Equal(ErrorCode.None, await member.CommitAsync(committed));

        await ReplaceAsync();

        Assert.Equal(ErrorCode.UnknownMemberId, await member.CommitAsync(5));
        await (member = new ClassicClient(_silo.Grains, "g", 2)).JoinAsync();
        Assert.Equal(resumed, await Group.FetchAsync());
        await _silo.RestartAsync();
        Assert.Equal(ErrorCode.None, await member.On(_silo.Grains).CommitAsync(5));
        Assert.Equal(5, await Group.FetchAsync());
    }

    [Fact]
    public async Task AStoppedGroup_ResumesWhereTheKeptHistoryEnds()
    {
        var member = new ClassicClient(_silo.Grains, "g", 2);
        await member.JoinAsync();
        await member.CommitAsync(4);
        await member.Group.Leave([new(member.MemberId, null)]);
        await _silo.RestartAsync();

        await ReplaceAsync();

        Assert.Equal(2, await Group.FetchAsync());
    }

    [Fact]
    public async Task AnOffsetWithALeaderEpoch_IsMovedBackToo_ButOnlyOnce()
    {
        await CommitAsync(storedIn: null, named: new LeaderEpoch(0));

        await ReplaceAsync();

        Assert.Equal(2, await Group.FetchAsync());
        await CommitAsync(storedIn: null, named: new LeaderEpoch(0));
        Assert.Equal(4, await Group.FetchAsync());
    }

    [Fact]
    public async Task AnIdleMemberOfTheConsumerProtocol_JoinsAgain()
    {
        await CommitAsync(storedIn: null);
        var member = new ConsumerClient(_silo.Grains, "g", "c", "t");
        await member.UntilAsync(2);

        await ReplaceAsync();

        await Poll.UntilAsync(async () => await member.BeatAsync() == ErrorCode.UnknownMemberId);
        Assert.Equal(2, await Group.FetchAsync());
    }

    [Fact]
    public async Task AnOffset_ThatAnUndoPutsBack_IsMovedBackToo()
    {
        await ReplaceAsync();

        await CommitAsync(storedIn: new LeaderEpoch(0));

        Assert.Equal(2, await Group.FetchAsync());
    }

    [Fact]
    public async Task AnOpenTransaction_KeepsAMemberFromCommitting()
    {
        var member = new ClassicClient(_silo.Grains, "g", 2);
        await member.JoinAsync();
        PartitionReplica replica = await FindReplicaAsync();
        StoredGroup group = _silo.Services.GetRequiredService<OffsetsPartitions>().Of("g").Loaded!.Find("g");
        var pending = new CommittedOffset(new(4), LeaderEpoch.Unknown, "", 0, null) { TopicId = replica.TopicId, StoredIn = new(0) };
        lock (group.Gate)
        {
            group.Offsets.ApplyPending(producerId: 7, new("t", 0), pending, Offset.Zero);
        }

        await ReplaceAsync();

        Assert.Equal(ErrorCode.IllegalGeneration, await member.CommitAsync(5));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task AQueue_DeliversTheNewJobsOnce(bool restarts)
    {
        Assert.Equal([0, 1, 2, 3], await WorkAsync());
        if (restarts)
        {
            await _silo.RestartAsync();
        }

        await ReplaceAsync();

        Assert.Equal([2, 3, 4], await WorkAsync());
        await _silo.RestartAsync();
        Assert.Empty(await WorkAsync());
    }

    [Fact]
    public async Task AQueue_HoldsTheNewJobs_BeforeItHasNoticedThem()
    {
        await WorkAsync();
        PartitionReplica replica = await FindReplicaAsync();
        StartList starts = await _silo
            .Services.GetRequiredService<ShareRoutes>()
            .ToCoordinatorAsync("q", group => group.ListStarts(), (_, _) => new(null));
        var queue = new QueueStarts("q", long.MaxValue, starts);

        Assert.Equal(new Offset(4), queue.Find(replica.TopicId, "t", 0, replica.Log.Epoch)?.From);
        Assert.Equal(Offset.Zero, queue.Find(replica.TopicId, "t", 0, UncleanEpochs.After(replica.Log.Epoch))?.From);
    }

    private async Task CommitAsync(LeaderEpoch? storedIn, LeaderEpoch? named = null)
    {
        var offset = new OffsetToCommit(new("t", 0), new(4), named ?? LeaderEpoch.Unknown, null) { StoredIn = storedIn };
        Assert.Equal(
            ErrorCode.None,
            (await Group.Group.CommitOffsets(new(CommitOffsetsRequest.NoGeneration, "", null, -1, [offset]))).Error
        );
    }

    private async Task<List<long>> WorkAsync()
    {
        SharePartitionId partition = (await Shares.FindTopicAsync("t"))!.Find(0)!.Value;
        var request = new TakeRequest("worker", 100, 100_000, 0) { StartsAtEarliest = true };
        List<long> offsets = [];
        foreach (TakenRecords taken in await Shares.TakeAsync("q", [partition], request, TestContext.Current.CancellationToken))
        {
            taken.Data.Dispose();
            Assert.Equal(ErrorCode.None, taken.Error);
            offsets.AddRange(taken.Acquired.SelectMany(range => Enumerable.Sequence(range.First, range.Last, 1)));
        }
        foreach (long offset in offsets)
        {
            GroupReply reply = await Shares.AcknowledgeAsync("q", partition, "worker", [new(offset, offset, AcknowledgeType.Accept)]);
            Assert.Equal(ErrorCode.None, reply.Error);
        }
        return offsets;
    }

    private async Task ReplaceAsync()
    {
        PartitionReplica replica = await FindReplicaAsync();
        await replica.Leadership.TruncateAsync(new Offset(2), replica.Log.Epoch);
        await AppendAsync(3);
    }

    private async Task<PartitionReplica> FindReplicaAsync()
    {
        await _silo.Partition("t").Describe();
        return _silo.Services.GetRequiredService<ReplicaRegistry>().All.Single(each => each is { IsInternal: false, Partition: 0 });
    }

    private async Task AppendAsync(int count)
    {
        for (int i = 0; i < count; i++)
        {
            Assert.Equal(ErrorCode.None, (await _silo.AppendAsync("t", "value")).Error);
        }
    }
}
