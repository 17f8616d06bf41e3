using StreamCoord.Groups.Storage;
using StreamCoord.Groups.Streams;
using static StreamCoord.Groups.Tests.Streams.StreamsHarness;

namespace StreamCoord.Groups.Tests.Streams;

public sealed class StreamsGroupTests
{
    private static readonly GroupEpoch Leaving = GroupEpoch.Leaving;

    private readonly StreamsHarness _app = new StreamsHarness().With(2, "in", "words", "counts");

    [Fact]
    public void TheFirstMember_WaitsForItsTopics_AndForOtherMembers()
    {
        _app.With(0, "words", "counts").Settings = _app.Settings with { InitialDelayMs = 3_000 };

        StreamsHeartbeatReply joined = _app.Send(Joining("a"));
        Assert.Equal((1, "", 3_000), (joined.Epoch.Value, Show(joined.Tasks), joined.HeartbeatIntervalMs));
        Assert.Equal([StreamsStatusCode.AssignmentDelayed, StreamsStatusCode.MissingInternalTopics], CodesOf(joined));
        Assert.Equal([("words", 2), ("counts", 2)], joined.MissingTopics.Select(topic => (topic.Name, topic.Partitions)));
        Assert.Equal(GroupState.NotReady, _app.Group.State);

        _app.With(2, "words", "counts");
        Assert.Null(_app.Beat("a", joined.Epoch, []).Tasks);
        Assert.Equal(GroupState.Assigning, _app.Group.State);

        _app.Pass(3_000);
        StreamsHeartbeatReply ready = _app.Beat("a", joined.Epoch);
        Assert.Equal((3, "0_0 0_1 1_0 1_1", 5_000), (ready.Epoch.Value, Show(ready.Tasks), ready.HeartbeatIntervalMs));
        Assert.Empty(ready.Statuses);
        Assert.Equal(GroupState.Stable, _app.Group.State);
    }

    [Fact]
    public void ATask_IsHandedOver_OnlyAfterItsOwnerHasClosedIt()
    {
        _app.Settings = _app.Settings with { Standbys = 1 };
        StreamsHeartbeatReply a = _app.Send(Joining("a"));
        StreamsHeartbeatReply b = _app.Send(Joining("b"));
        Assert.Equal(("(1_0)", 1_000), (Show(b.Tasks), b.HeartbeatIntervalMs));

        StreamsHeartbeatReply revoking = _app.Beat("a", a.Epoch);
        Assert.Equal((a.Epoch, "0_0 1_0"), (revoking.Epoch, Show(revoking.Tasks)));
        Assert.Null(_app.Beat("b", b.Epoch, b.Tasks).Tasks);
        Assert.Equal(GroupState.Reconciling, _app.Group.State);

        StreamsHeartbeatReply revoked = _app.Beat("a", a.Epoch, revoking.Tasks);
        Assert.Equal((b.Epoch, "0_0 1_0 (1_1)"), (revoked.Epoch, Show(revoked.Tasks)));
        Assert.Equal("0_1 1_1 (1_0)", Show(_app.Beat("b", b.Epoch).Tasks));
        Assert.Equal(GroupState.Stable, _app.Group.State);
    }

    [Fact]
    public void TasksThatALateHeartbeatGot_AreSentAgain_UntilTheMemberReportsThem()
    {
        StreamsHeartbeatReply a = _app.Send(Joining("a"));
        StreamsHeartbeatReply b = _app.Send(Joining("b"));
        _app.Beat("a", a.Epoch, _app.Beat("a", a.Epoch).Tasks);

        StreamsHeartbeatReply late = _app.Beat("b", b.Epoch);

        Assert.Equal((b.Epoch, "0_1 1_1"), (late.Epoch, Show(_app.Beat("b", b.Epoch).Tasks)));
        Assert.Null(_app.Beat("b", b.Epoch, late.Tasks).Tasks);
        Assert.Null(_app.Beat("b", b.Epoch).Tasks);
    }

    [Fact]
    public void AMemberThatKeepsARevokedTask_IsRemoved_AsIsASilentOne()
    {
        StreamsHeartbeatReply a = _app.Send(Joining("a"));
        StreamsHeartbeatReply b = _app.Send(Joining("b"));
        for (int ms = 0; ms < RebalanceTimeoutMs; ms += 30_000)
        {
            Assert.Equal("0_0 1_0", Show(_app.Beat("a", a.Epoch, a.Tasks).Tasks));
            Assert.Null(_app.Beat("b", b.Epoch).Tasks);
            _app.Pass(30_000);
        }

        Assert.Equal(ErrorCode.UnknownMemberId, _app.Beat("a", a.Epoch).Error);
        Assert.Equal("0_0 0_1 1_0 1_1", Show(_app.Beat("b", b.Epoch).Tasks));
        _app.Pass(45_000);
        Assert.Equal(GroupState.Empty, _app.Group.State);
    }

    [Fact]
    public void AnOlderEpoch_MayCommitOnlyTasksThatItHasHadSince_AlsoAfterAFailover()
    {
        StreamsHeartbeatReply a = _app.Send(Joining("a"));
        _app.Send(Joining("b"));
        _app.Beat("a", a.Epoch, _app.Beat("a", a.Epoch).Tasks);
        Assert.Equal(ErrorCode.StaleMemberEpoch, _app.Commit("a", a.Epoch, "in", 1));
        _app.Beat("b", Leaving);
        GroupEpoch now = _app.Beat("a", a.Epoch.Next()).Epoch;
        _app.FailOver();

        Assert.Equal(ErrorCode.None, _app.Commit("a", a.Epoch, "words", 0));
        Assert.Equal(ErrorCode.StaleMemberEpoch, _app.Commit("a", a.Epoch, "words", 1));
        Assert.Equal(ErrorCode.None, _app.Commit("a", now, "words", 1));
        Assert.Equal(ErrorCode.StaleMemberEpoch, _app.Commit("a", now.Next(), "words", 0));
        Assert.Equal(ErrorCode.UnknownMemberId, _app.Commit("", Leaving, "words", 0));
        Assert.Equal(ErrorCode.StaleMemberEpoch, _app.Group.CheckFetch(new("a", a.Epoch)).Error);
    }

    [Fact]
    public void ThePreviousEpoch_IsAccepted_OnlyWithTheRightTasks()
    {
        StreamsHeartbeatReply a = _app.Send(Joining("a"));
        _app.Send(Joining("b"));
        IReadOnlyList<StreamsTask> kept = _app.Beat("a", a.Epoch).Tasks!;
        GroupEpoch next = _app.Beat("a", a.Epoch, kept).Epoch;

        Assert.Equal(ErrorCode.FencedMemberEpoch, _app.Beat("a", a.Epoch).Error);
        Assert.Equal(ErrorCode.FencedMemberEpoch, _app.Beat("a", a.Epoch, a.Tasks).Error);
        Assert.Equal(ErrorCode.FencedMemberEpoch, _app.Beat("a", next.Next()).Error);
        Assert.Equal(kept, _app.Beat("a", a.Epoch, kept).Tasks);
        Assert.Equal((next, Show(kept)), _app.Send(Joining("a")) is var again ? (again.Epoch, Show(again.Tasks)) : default);
    }

    [Fact]
    public void ASourceThatGrowsOrIsDeleted_RevokesAllTasks()
    {
        StreamsHeartbeatReply a = _app.Send(Joining("a"));

        StreamsHeartbeatReply grown = _app.With(3, "in").Beat("a", a.Epoch);
        Assert.Equal(("", GroupState.NotReady), (Show(grown.Tasks), _app.Group.State));
        Assert.Equal([StreamsStatusCode.IncorrectlyPartitionedTopics], CodesOf(grown));

        Assert.Equal([StreamsStatusCode.MissingSourceTopics], CodesOf(_app.With(0, "in").Beat("a", a.Epoch, a.Tasks)));
    }

    [Fact]
    public void AnotherTopology_IsRefused_UntilTheGroupIsEmpty()
    {
        StreamsTopology changed = new(7, [Part("0", ["in"])]);
        _app.Send(Joining("a"));
        Assert.Equal(ErrorCode.None, _app.Send(Joining("b", topology: new(0, [.. WordCount.Subtopologies.Reverse()]))).Error);
        Assert.Contains("run another topology", _app.Send(Joining("c", topology: changed)).Message);

        _app.Beat("a", Leaving);
        _app.Beat("b", Leaving);

        Assert.Equal("0_0 0_1", Show(_app.Send(Joining("c", topology: changed)).Tasks));
        Assert.Equal([StreamsStatusCode.StaleTopology], CodesOf(_app.Send(Joining("a"))));
    }

    [Fact]
    public void AShutdown_ReachesEveryMember_UntilTheGroupIsEmpty()
    {
        _app.Send(Joining("a"));
        StreamsHeartbeatReply b = _app.Send(Joining("b"));
        _app.Send(new("a", Leaving) { RequestsShutdown = true });

        Assert.Equal([StreamsStatusCode.ShutdownApplication], CodesOf(_app.Beat("b", b.Epoch)));
        _app.Beat("b", Leaving);
        Assert.Empty(_app.Send(Joining("a")).Statuses);
    }

    [Fact]
    public void Endpoints_AreSentWhenTheyChange_WithThePartitionsOfAllThreads()
    {
        var member = new StreamsMember("p", 1, 0) { Endpoint = new("host", 50_000) };
        StreamsHeartbeatReply a = _app.Send(Joining("a") with { Member = member });
        Assert.Null(_app.Send(new("a", a.Epoch) { EndpointEpoch = a.EndpointEpoch }).Endpoints);
        StreamsHeartbeatReply b = _app.Send(Joining("b") with { Member = member });

        StreamsHeartbeatReply revoking = _app.Send(new("a", a.Epoch) { EndpointEpoch = a.EndpointEpoch });
        Assert.Equal([new("in", 0), new TopicPartition("words", 0)], Assert.Single(revoking.Endpoints!).Active);

        _app.Beat("a", a.Epoch, revoking.Tasks);
        _app.FailOver();
        EndpointPartitions all = Assert.Single(_app.Send(new("b", b.Epoch) { EndpointEpoch = revoking.EndpointEpoch }).Endpoints!);
        Assert.Equal((member.Endpoint, 4), (all.Endpoint, all.Active.Count));
    }

    [Fact]
    public void InvalidHeartbeats_AreRefused()
    {
        var small = new StreamsHarness(new() { MembersMax = 1 }).With(2, "in", "words", "counts");
        Assert.Equal(ErrorCode.GroupIdNotFound, small.Beat("a", new(1)).Error);
        GroupEpoch epoch = small.Send(Joining("a")).Epoch;
        StreamsHeartbeatRequest[] invalid =
        [
            Joining(""),
            Joining("a") with
            {
                Topology = null,
            },
            Joining("a") with
            {
                Owned = null,
            },
            Joining("a") with
            {
                Owned = [new("0", 0)],
            },
            Joining("a") with
            {
                Member = new("p", -1, 0),
            },
            Joining("a") with
            {
                Member = new("p", 1, 0) { RackId = "" },
            },
            Joining("a") with
            {
                Member = new(new string('p', 8_001), 1, 0),
            },
            Joining("a") with
            {
                Epoch = epoch,
            },
            new("a", GroupEpoch.LeavingForRestart),
            new("a", epoch) { Owned = [new("9", 0)] },
        ];

        Assert.All(invalid, request => Assert.Equal(ErrorCode.InvalidRequest, small.Send(request).Error));
        Assert.Equal(ErrorCode.UnknownMemberId, small.Beat("b", Leaving).Error);
        Assert.Equal(ErrorCode.GroupMaxSizeReached, small.Send(Joining("b")).Error);
        Assert.Equal(ErrorCode.None, small.Send(Joining("a")).Error);
    }

    [Fact]
    public void OnlyAnEmptyGroup_IsDeleted_AndLeavesNoRecord()
    {
        _app.Send(Joining("a"));
        Assert.Equal((ErrorCode.NonEmptyGroup, true), (_app.Group.TryEnd().Error, _app.Group.SubscribesTo("words")));
        _app.Beat("a", Leaving);
        Assert.Equal((ErrorCode.None, false), (_app.Group.TryEnd().Error, _app.Group.SubscribesTo("words")));

        _app.Write(_app.Group.ToDeletions());

        Assert.Equal(0, _app.RecordCount);
    }

    [Fact]
    public void Records_AreReadAsTheyWereWritten()
    {
        var member = new StreamsMember("p", 5, 6)
        {
            RackId = "r",
            Endpoint = new("h", 50_000),
            Tags = [new("zone", "z")],
        };
        StreamsTopology topology = new(3, [Part("0", ["a", "b"], [Topic("r", 2)], ["s"], [Topic("log")], new([1, 0], [0]))]);
        StreamsGroupChange[] changes =
        [
            new StreamsGroupChange.Mark(new(new(4), -9, 2)),
            new StreamsGroupChange.Member("m", member),
            new StreamsGroupChange.Topology(topology),
        ];

        Assert.All(changes, change =>
        {
            (byte[] key, byte[] value) = (StreamsGroupRecords.Key("g", change), StreamsGroupRecords.Value(change)!);
            Assert.Equal(value, StreamsGroupRecords.Value(StreamsGroupRecords.Read(key, value, isTombstone: false)!.Value.Change));
            Assert.Throws<GroupFormatException>(() => StreamsGroupRecords.Read(key, value.AsSpan(..8), isTombstone: false));
            // An older silo skips them.
            Assert.Null(GroupRecords.ReadKey(key));
        });
    }

    private static StreamsStatusCode[] CodesOf(StreamsHeartbeatReply reply) => [.. reply.Statuses.Select(status => status.Code)];
}
