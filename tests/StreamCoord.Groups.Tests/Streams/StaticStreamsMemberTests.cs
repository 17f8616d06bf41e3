using static StreamCoord.Groups.Tests.Streams.StreamsHarness;

namespace StreamCoord.Groups.Tests.Streams;

public sealed class StaticStreamsMemberTests
{
    private const string Instance = "one";
    private const string AllTasks = "0_0 0_1 1_0 1_1";

    private static readonly GroupEpoch Restarting = GroupEpoch.LeavingForRestart;

    private readonly StreamsHarness _app = new StreamsHarness(new() { MembersMax = 2 }).With(2, "in", "words", "counts");

    [Fact]
    public void ARestart_KeepsTheTasksAndTheEpoch_InAFullGroup_ThroughAFailover()
    {
        StreamsHeartbeatReply a = Join("a");
        StreamsHeartbeatReply b = _app.Send(Joining("b"));
        IReadOnlyList<StreamsTask>? kept = Beat("a", a.Epoch).Tasks;

        Assert.Equal(Restarting, Beat("a", Restarting).Epoch);
        Assert.Equal("0_1 1_1", Show(_app.Beat("b", b.Epoch).Tasks));
        _app.FailOver();
        StreamsHeartbeatReply returned = Join("a2");

        Assert.Equal((b.Epoch, Show(kept), GroupState.Stable), (returned.Epoch, Show(returned.Tasks), _app.Group.State));
    }

    [Fact]
    public void AnInstanceId_HasOneOwner()
    {
        StreamsHeartbeatReply a = Join("a");
        Assert.Equal(ErrorCode.UnreleasedInstanceId, Join("a2").Error);
        Assert.Equal(ErrorCode.InvalidRequest, _app.Beat("a", Restarting).Error);

        Beat("a", Restarting);
        Assert.Equal(ErrorCode.FencedMemberEpoch, Beat("a", a.Epoch).Error);
        Assert.Equal(ErrorCode.UnknownMemberId, _app.Commit("a", Restarting, "in", 0));

        Join("a2");
        Assert.Equal(ErrorCode.FencedInstanceId, Beat("a", a.Epoch).Error);
        Assert.Equal(ErrorCode.FencedInstanceId, Beat("a", GroupEpoch.Leaving).Error);
        Beat("a2", GroupEpoch.Leaving);
        Assert.Equal(GroupState.Empty, _app.Group.State);
    }

    [Fact]
    public void AMemberThatDoesNotReturn_LosesItsTasksWithItsSession()
    {
        Join("a");
        Beat("a", Restarting);
        _app.Pass(44_000);
        StreamsHeartbeatReply b = _app.Send(Joining("b"));
        Assert.Empty(b.Tasks!);

        _app.Pass(1_000);

        Assert.Equal(AllTasks, Show(_app.Beat("b", b.Epoch).Tasks));
    }

    [Fact]
    public void AMemberThatAnOlderSiloStoredWithoutItsInstanceId_JoinsAgain()
    {
        StreamsHeartbeatReply a = _app.Send(Joining("a", "process"));
        Assert.Equal(ErrorCode.UnknownMemberId, Beat("a", a.Epoch).Error);

        Assert.Equal(AllTasks, Show(Join("a").Tasks));
        Assert.Equal(ErrorCode.None, Beat("a", a.Epoch).Error);
    }

    [Fact]
    public void AShutdown_EndsWhenAllHaveStopped()
    {
        Join("a");
        _app.Send(new("a", Restarting) { InstanceId = Instance, RequestsShutdown = true });

        StreamsHeartbeatReply returned = Join("a2");

        Assert.Equal((AllTasks, 0), (Show(returned.Tasks), returned.Statuses.Count));
    }

    private StreamsHeartbeatReply Join(string memberId) => _app.Send(Joining(memberId, "process") with { InstanceId = Instance });

    private StreamsHeartbeatReply Beat(string memberId, GroupEpoch epoch) => _app.Send(new(memberId, epoch) { InstanceId = Instance });
}
