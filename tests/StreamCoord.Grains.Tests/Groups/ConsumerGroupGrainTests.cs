using System.Runtime.CompilerServices;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Tests.ZNodes;
using StreamCoord.Groups;
using StreamCoord.Groups.Storage;
using StreamCoord.Memory;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.TestSupport;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Tests.Groups;

/// <summary>Tests group formation and the durability of acknowledged changes on a silo.</summary>
[RunsIn(TestTier.Soak)]
public sealed class ConsumerGroupGrainTests : IAsyncDisposable
{
    private TreeSilo? _silo;
    private int? _partitions;

    [Fact]
    public async Task CommittedOffset_SurvivesARestart_WithItsGroup()
    {
        await StartAsync();
        Assert.Equal(ErrorCode.None, (await Client("g").CommitAsync(42)).Error);
        Assert.Equal(ErrorCode.None, (await Client("h").CommitAsync(7)).Error);
        Assert.Equal(ErrorCode.None, (await Client("h").CommitAsync(8, topic: "u")).Error);

        await _silo!.RestartAsync();

        Assert.Equal((42, 8), (await Client("g").FetchAsync(), await Client("h").FetchAsync("u")));
        FetchOffsetsReply all = await Client("h").Group.FetchOffsets(null);
        Assert.Equal(["t", "u"], all.Offsets.Select(offset => offset.Partition.Topic).Order());
        Assert.All(all.Offsets, offset => Assert.Equal((new LeaderEpoch(3), "m"), (offset.LeaderEpoch, offset.Metadata)));
        Assert.Equal(-1, await Client("i").FetchAsync());
    }

    [Fact]
    public async Task CommittedOffset_SurvivesAPowerFailure()
    {
        await StartAsync();
        var random = new Random(1);
        for (int offset = 0; offset < 5; offset++)
        {
            await Client("g").CommitAsync(offset);
            await _silo!.CrashAsync(random);
            Assert.Equal(offset, await Client("g").FetchAsync());
        }
    }

    [Fact]
    public async Task TwoMembers_Rebalance_AndEachGetsWhatTheLeaderGaveIt()
    {
        await StartAsync();
        GroupClient client = Client("g");
        JoinGroupReply first = await client.FormAsync();
        Task<JoinGroupReply> joining = client.JoinAsync();
        while (await client.HeartbeatAsync(first) != ErrorCode.RebalanceInProgress)
        {
            Assert.False(joining.IsCompleted);
        }

        JoinGroupReply leader = await client.JoinAsync(first.MemberId);
        JoinGroupReply follower = await joining;

        Assert.Equal((2, 2, leader.MemberId), (leader.GenerationId, follower.GenerationId, follower.Leader));
        Task<SyncGroupReply> waiting = client.SyncAsync(follower);
        SyncGroupReply[] synced = [await client.SyncAsync(leader), await waiting];
        Assert.Equal(
            [$"for {leader.MemberId}", $"for {follower.MemberId}"],
            synced.Select(reply => Encoding.UTF8.GetString(reply.Assignment.Span))
        );
        Assert.Equal(ErrorCode.None, (await client.CommitAsync(5, follower)).Error);
        Assert.Equal(ErrorCode.UnknownMemberId, (await client.CommitAsync(6)).Error);
        Assert.Equal(ErrorCode.IllegalGeneration, (await client.CommitAsync(6, first)).Error);
        Assert.Equal(5, await client.FetchAsync());
    }

    [Fact]
    public async Task StableGroup_ContinuesAfterARestart()
    {
        await StartAsync();
        JoinGroupReply member = await Client("g").FormAsync();
        await _silo!.RestartAsync();

        Assert.Equal(ErrorCode.None, await Client("g").HeartbeatAsync(member));
        GroupDescription description = await Client("g").Group.Describe();
        Assert.Equal((GroupState.Stable, "range"), (description.State, description.ProtocolName));
        Assert.Equal($"for {member.MemberId}", Encoding.UTF8.GetString(Assert.Single(description.Members).Assignment.Span));
    }

    [Fact]
    public async Task StoppingSilo_CompletesWaitingRequestsFirst()
    {
        await StartAsync();
        JoinGroupReply member = await Client("g").FormAsync();
        Task<JoinGroupReply> joining = Client("g").JoinAsync();
        while (await Client("g").HeartbeatAsync(member) != ErrorCode.RebalanceInProgress)
        {
            Assert.False(joining.IsCompleted);
        }
        await _silo!.RestartAsync();
        Assert.Equal(ErrorCode.NotCoordinator, (await joining).Error);
        Assert.Equal(GroupState.Stable, (await Client("g").Group.Describe()).State);
    }

    [Fact]
    public async Task SilentMember_LosesItsSession_AndAnUncalledGroupToo()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UnixEpoch.AddYears(50));
        await StartAsync(time: time);
        await Client("g").FormAsync();
        await PassAsync(time, GroupClient.SessionTimeoutMs - 1_000);
        Assert.Equal(GroupState.Stable, (await Client("g").Group.Describe()).State);
        await UntilEmptyAsync(time, "g");

        await Client("h").FormAsync();
        await _silo!.RestartAsync();
        await UntilEmptyAsync(time, "h");
    }

    [Fact]
    public async Task APauseOfTheSilo_ExpelsOnlyTheMembersThatStaySilent()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UnixEpoch.AddYears(50));
        await StartAsync(time: time);
        JoinGroupReply member = await Client("g").FormAsync();
        await Client("silent").FormAsync();

        time.Advance(TimeSpan.FromSeconds(15));
        await PassAsync(time, 3_000);

        Assert.Equal(ErrorCode.None, await Client("g").HeartbeatAsync(member));
        await UntilAsync(time, async () =>
        {
            Assert.Equal(ErrorCode.None, await Client("g").HeartbeatAsync(member));
            return (await Client("silent").Group.Describe()).State == GroupState.Empty;
        });
    }

    [Fact]
    public async Task APauseOfTheSilo_KeepsAMemberOfTheNewProtocolToo()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UnixEpoch.AddYears(50));
        _silo = await TreeSilo.StartAsync(new() { Time = time, Silo = silo => silo.AddBrokers().AddGroups(new GroupOptions()) });
        var member = new ConsumerClient(_silo.Grains, "g", "m", "t");
        await UntilAsync(time, async () => await member.BeatAsync() == ErrorCode.None);

        time.Advance(TimeSpan.FromSeconds(50));
        await PassAsync(time, 3_000);

        Assert.Equal(ErrorCode.None, await member.BeatAsync());
        await UntilEmptyAsync(time, "g");
    }

    [Fact]
    public async Task Offsets_AreForgotten_AfterTheRetention_WithTheirGroup()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UnixEpoch.AddYears(50));
        await StartAsync(
            new GroupOptions
            {
                OffsetsRetentionMs = 60_000,
                RetentionCheckIntervalMs = 10_000,
                InitialRebalanceDelayMs = 0,
            },
            time
        );
        await Client("g").CommitAsync(1);
        time.Advance(TimeSpan.FromMilliseconds(50_000));
        await Client("g").CommitAsync(2, topic: "u");
        await Client("g").Group.Maintain();
        Assert.Equal(1, await Client("g").FetchAsync());

        time.Advance(TimeSpan.FromMilliseconds(10_000));
        await Poll.UntilAsync(async () =>
        {
            await Client("g").Group.Maintain();
            return await Client("g").FetchAsync() == -1;
        });
        Assert.Equal(2, await Client("g").FetchAsync("u"));
        await UntilAsync(time, async () => (await ListAsync()).Count == 0);
        await _silo!.RestartAsync();
        Assert.Equal(-1, await Client("g").FetchAsync("u"));
    }

    [Fact]
    public async Task NearTheLimitOnGroups_TheLongestIdleGo_ButNoneWithinSevenDays()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UnixEpoch.AddYears(50));
        long others = 0;
        var limits = new ClientLimits(1 << 30, new SocketShare(10_000, () => 10_000), time) { Groups = new("groups", 100, "wait", time) };
        await StartAsync(time: time, limits: limits);
        limits.Groups.Measure = () =>
            Volatile.Read(ref others) + _silo!.Services.GetRequiredService<OffsetsPartitions>().Loaded.Sum(term => term.Count);
        await Client("oldest").CommitAsync(1);
        time.Advance(TimeSpan.FromDays(1));
        await Client("old").CommitAsync(1);
        time.Advance(TimeSpan.FromDays(8));
        await Client("recent").CommitAsync(1);

        Volatile.Write(ref others, 58);
        await UntilGoneAsync("oldest");
        Assert.Equal(1, await Client("old").FetchAsync());
        Volatile.Write(ref others, 70);
        await UntilGoneAsync("old");
        Assert.Equal(1, await Client("recent").FetchAsync());

        Task UntilGoneAsync(string groupId) =>
            Poll.UntilAsync(async () =>
            {
                time.Advance(TimeSpan.FromMinutes(10));
                return await Client(groupId).FetchAsync() == -1;
            });
    }

    [Fact]
    public async Task Groups_AreListed_Described_AndDeleted()
    {
        await StartAsync();
        Assert.Empty(await ListAsync());
        Assert.Equal(
            (ErrorCode.GroupIdNotFound, GroupState.Dead),
            ((await Client("g").Group.Describe()).Error, (await Client("g").Group.Describe()).State)
        );
        Assert.Equal(ErrorCode.GroupIdNotFound, (await Client("g").Group.Delete()).Error);
        Assert.Empty(await ListAsync());
        JoinGroupReply member = await Client("g").FormAsync();
        await Client("g").CommitAsync(1, member);
        await Client("offsets").CommitAsync(1);
        Assert.Equal(
            [new GroupListing("g", "consumer", GroupState.Stable), new GroupListing("offsets", "", GroupState.Empty)],
            (await ListAsync()).OrderBy(group => group.GroupId, StringComparer.Ordinal)
        );

        Assert.Equal(ErrorCode.NonEmptyGroup, (await Client("g").Group.Delete()).Error);
        Assert.Equal(
            ErrorCode.None,
            Assert.Single((await Client("g").Group.Leave([new LeavingMember(member.MemberId, null)])).Members).Error
        );
        Assert.Equal(ErrorCode.None, (await Client("g").Group.Delete()).Error);

        Assert.Equal(-1, await Client("g").FetchAsync());
        Assert.Equal("offsets", Assert.Single(await ListAsync()).GroupId);
        await _silo!.RestartAsync();
        Assert.Equal("offsets", Assert.Single(await ListAsync()).GroupId);
        Assert.Equal(ErrorCode.None, (await Client("g").CommitAsync(3)).Error);
    }

    [Fact]
    public async Task Offsets_AreDeleted_ForUnsubscribedTopics()
    {
        await StartAsync();
        await Client("g").CommitAsync(1);
        await Client("g").CommitAsync(2, topic: "u");
        OffsetsReply deleted = await Client("g").Group.DeleteOffsets([new TopicPartition("t", 0), new TopicPartition("none", 3)]);
        Assert.Equal([ErrorCode.None, ErrorCode.None], deleted.Partitions.Select(partition => partition.Error));
        Assert.Equal(ErrorCode.GroupIdNotFound, (await Client("h").Group.DeleteOffsets([new TopicPartition("t", 0)])).Error);
        await _silo!.RestartAsync();
        Assert.Equal((-1, 2), (await Client("g").FetchAsync(), await Client("g").FetchAsync("u")));
    }

    [Fact]
    public async Task MetadataThatIsTooLong_FailsAlone()
    {
        await StartAsync();
        OffsetsReply reply = await Client("g").CommitAsync(1, metadata: new string('x', 4_097));
        Assert.Equal((ErrorCode.None, ErrorCode.OffsetMetadataTooLarge), (reply.Error, Assert.Single(reply.Partitions).Error));
        Assert.Equal(-1, await Client("g").FetchAsync());
    }

    [Fact]
    public async Task Commit_OfMoreThanABatchHolds_LeavesNothing()
    {
        await StartAsync();
        GroupClient client = Client("g");
        // Each offset has the maximum 4 KiB of metadata. Together they exceed a coordinator batch.
        OffsetToCommit[] offsets =
        [
            .. Enumerable
                .Range(0, 4_200)
                .Select(partition => new OffsetToCommit(
                    new TopicPartition("t", partition),
                    new Offset(7),
                    LeaderEpoch.Unknown,
                    new string('m', 4_096)
                )),
        ];

        OffsetsReply reply = await client.Group.CommitOffsets(
            new CommitOffsetsRequest(CommitOffsetsRequest.NoGeneration, "", null, -1, offsets)
        );

        Assert.Equal(ErrorCode.InvalidCommitOffsetSize, reply.Error);
        Assert.Equal(-1, await client.FetchAsync());
        Assert.Equal(ErrorCode.None, (await client.CommitAsync(8)).Error);
        Assert.Equal(8, await client.FetchAsync());
    }

    [Fact]
    public async Task FailingDisk_CostsOnlyWhatWasNotAcknowledged()
    {
        await StartAsync();
        Assert.Equal(ErrorCode.None, (await Client("g").CommitAsync(1)).Error);
        _silo!.Disk.FlushFailures = 1;
        Assert.Equal(ErrorCode.NotCoordinator, (await Client("g").CommitAsync(2)).Error);
        Assert.Equal(1, await Client("g").FetchAsync());
        Assert.Equal(ErrorCode.None, (await Client("g").CommitAsync(3)).Error);
        Assert.Equal(3, await Client("g").FetchAsync());
    }

    [Fact]
    public async Task TermBegunElsewhere_FencesTheCoordinator_AndWaitersAreNotified()
    {
        await StartAsync();
        JoinGroupReply member = await Client("g").FormAsync();
        Task<JoinGroupReply> waiting = Client("g").JoinAsync();
        while (await Client("g").HeartbeatAsync(member) != ErrorCode.RebalanceInProgress)
        {
            Assert.False(waiting.IsCompleted);
        }
        TermReply rival = await Log("g").BeginTerm();
        Assert.Equal(ErrorCode.None, rival.Error);

        // The coordinator does not need a failed append to notice, and writes again only in a term of its own.
        Assert.Equal(ErrorCode.NotCoordinator, (await waiting).Error);
        Assert.Equal(ErrorCode.None, await Client("g").HeartbeatAsync(member));
        Assert.Equal(ErrorCode.None, (await Client("g").CommitAsync(2, member)).Error);
        Assert.True((await Log("g").Describe()).LeaderEpoch > rival.Epoch);
        Assert.Equal(2, await Client("g").FetchAsync());
    }

    [Fact]
    public async Task RequestWhileTheLogIsRead_MayWaitNoLongerThanTheOptionSays()
    {
        var mayLoad = new TaskCompletionSource();
        _silo = await TreeSilo.StartAsync(
            new TreeSiloOptions
            {
                Silo = silo =>
                    silo.AddGroups(new GroupOptions { LoadWaitMs = 0 })
                        .AddOutgoingGrainCallFilter(async call =>
                        {
                            bool isLoad =
                                call.MethodName == nameof(IPartitionGrain.BeginTerm)
                                && $"{call.TargetId}".Contains(CoordinatorTopics.ConsumerOffsets, StringComparison.Ordinal);
                            await (isLoad ? mayLoad.Task : Task.CompletedTask);
                            await call.Invoke();
                        }),
            }
        );
        OffsetsReply reply = await Client("g").CommitAsync(1);
        mayLoad.SetResult();
        Assert.Equal(ErrorCode.CoordinatorLoadInProgress, reply.Error);
        while (reply.Error == ErrorCode.CoordinatorLoadInProgress)
        {
            reply = await Client("g").CommitAsync(1);
        }
        Assert.Equal(ErrorCode.None, reply.Error);
    }

    [Fact]
    public async Task ManyGroupsAtOnce_AreAllDurable()
    {
        await StartAsync(new GroupOptions { OffsetsPartitions = 3 });
        await Task.WhenAll(
            Enumerable
                .Range(0, 200)
                .Select(async number =>
                {
                    for (int offset = 0; offset < 5; offset++)
                    {
                        Assert.Equal(ErrorCode.None, (await Client($"g{number}").CommitAsync(offset + number)).Error);
                    }
                })
        );
        await _silo!.RestartAsync();
        Assert.All(
            await Task.WhenAll(Enumerable.Range(0, 200).Select(async number => await Client($"g{number}").FetchAsync() - number)),
            offset => Assert.Equal(4, offset)
        );
        Assert.Equal(200, (await ListAsync()).Count);
    }

    [Fact]
    public async Task PartitionCount_StaysWhatItWas_WhateverTheOptionSaysLater()
    {
        await StartAsync(new GroupOptions { OffsetsPartitions = 3 });
        await Client("g").CommitAsync(1);
        _partitions = 5;
        await _silo!.RestartAsync();
        Assert.Equal(1, await Client("g").FetchAsync());
        TopicReply topic = await _silo!.Grains.GetGrain<ITopicGrain>(CoordinatorTopics.ConsumerOffsets).Describe();
        Assert.Equal(3, topic.Topic!.Partitions.Count);
    }

    [Fact]
    public async Task Clients_ReadTheTopic_ButNeitherWriteNorDeleteIt()
    {
        await StartAsync();
        JoinGroupReply member = await Client("g").FormAsync();
        await Client("g").CommitAsync(9, member);

        Assert.Equal(
            [new GroupRecordKey("g", null), new GroupRecordKey("g", new TopicPartition("t", 0))],
            await FetchedRecords.ReadKeysAsync(Log("g"))
        );
        using var builder = new RecordBatchBuilder();
        builder.Append(1, GroupRecords.MetadataKey("g"), NullableBytes.Null);
        Assert.Equal(ErrorCode.InvalidTopicException, (await Log("g").Append(new AppendRequest(builder.Build(), RequiredAcks.All))).Error);
        var topic = _silo!.Grains.GetGrain<ITopicGrain>(CoordinatorTopics.ConsumerOffsets);
        Assert.Equal(ErrorCode.InvalidTopicException, (await topic.Delete()).Error);
        Assert.Equal(ErrorCode.InvalidTopicException, (await topic.SetPartitionCount(100, false)).Error);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Offsets_ThatExceedOneBatch_CanBeDeleted(bool deletesGroup)
    {
        await StartAsync();
        // Every key contains the group id, so these tombstones need more than 16 MiB.
        string groupId = new('g', 8_000);
        TopicPartition[] partitions = [.. Enumerable.Range(0, 2_200).Select(partition => new TopicPartition("t", partition))];
        IConsumerGroupGrain group = Client(groupId).Group;
        foreach (TopicPartition[] half in partitions.Chunk(1_100))
        {
            OffsetToCommit[] offsets = [.. half.Select(partition => new OffsetToCommit(partition, Offset.Zero, LeaderEpoch.Unknown, ""))];
            var request = new CommitOffsetsRequest(CommitOffsetsRequest.NoGeneration, "", null, -1, offsets);
            Assert.Equal(ErrorCode.None, (await group.CommitOffsets(request)).Error);
        }

        Assert.Equal(ErrorCode.None, deletesGroup ? (await group.Delete()).Error : (await group.DeleteOffsets(partitions)).Error);

        Assert.Empty((await group.FetchOffsets(null)).Offsets);
        await _silo!.RestartAsync();
        Assert.Equal(-1, await Client(groupId).FetchAsync());
        Assert.Empty((await Client(groupId).Group.FetchOffsets(null)).Offsets);
    }

    public async ValueTask DisposeAsync()
    {
        if (_silo is not null)
        {
            await _silo.DisposeAsync();
        }
    }

    private async Task StartAsync(GroupOptions? options = null, FakeTimeProvider? time = null, ClientLimits? limits = null)
    {
        options ??= new GroupOptions { InitialRebalanceDelayMs = 0 };
        _silo = await TreeSilo.StartAsync(
            new TreeSiloOptions
            {
                Time = time,
                Silo = silo =>
                {
                    silo.AddGroups(_partitions is { } count ? new GroupOptions { OffsetsPartitions = count } : options);
                    if (limits is not null)
                    {
                        silo.Services.AddSingleton(limits);
                    }
                },
            }
        );
    }

    private GroupClient Client(string groupId) => new(_silo!.Grains, groupId);

    private IPartitionGrain Log(string groupId) =>
        _silo!.Grains.GetGrain<IPartitionGrain>(
            new TopicPartition(CoordinatorTopics.ConsumerOffsets, CoordinatorTopics.PartitionOf(groupId, 50)).ToString()
        );

    private async Task<IReadOnlyList<GroupListing>> ListAsync()
    {
        ListGroupsReply reply = await _silo!.Grains.GetGrain<IGroupCatalogueGrain>(0).List();
        Assert.True(reply.Error == ErrorCode.None, reply.Message);
        return reply.Groups;
    }

    private async Task UntilEmptyAsync(FakeTimeProvider time, string groupId) =>
        await UntilAsync(time, async () => (await ListAsync()).Any(group => group.GroupId == groupId && group.State == GroupState.Empty));

    private static Task UntilAsync(
        FakeTimeProvider time,
        Func<Task<bool>> condition,
        [CallerArgumentExpression(nameof(condition))] string text = ""
    ) =>
        Poll.UntilAsync(
            () =>
            {
                time.Advance(TimeSpan.FromMilliseconds(500));
                return condition();
            },
            text,
            pauseMsMax: 1
        );

    private async Task PassAsync(FakeTimeProvider time, int ms)
    {
        for (int passed = 0; passed < ms; passed += 1_000)
        {
            time.Advance(TimeSpan.FromMilliseconds(1_000));
            await ListAsync();
        }
    }
}
