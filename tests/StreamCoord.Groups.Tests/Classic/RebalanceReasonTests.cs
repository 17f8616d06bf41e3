using StreamCoord.Groups.Tests.Consumer;

namespace StreamCoord.Groups.Tests.Classic;

public sealed class RebalanceReasonTests
{
    [Fact]
    public void ClassicGroup_ReportsCauses_ButNotTheRejoinsThatFollow()
    {
        var harness = new GroupHarness();
        JoinGroupReply[] members = harness.Form(GroupHarness.Request() with { Reason = "deploy" }, GroupHarness.Request());
        harness.Leave((members[1].MemberId, null));
        harness.Complete(harness.Join(members[0].MemberId));
        harness.Pass(GroupHarness.SessionTimeoutMs);

        Assert.Equal(
            ["joined (client's reason: deploy).", "joined.", "left.", "timed out: it sent no heartbeat within session.timeout.ms."],
            harness.Group.TakeReasons().Select(reason => reason.Split(" at 127.0.0.1 ")[1])
        );
        Assert.Empty(harness.Group.TakeReasons());
    }

    [Fact]
    public void ConsumerGroup_ReportsTopicChangesAndTimeouts()
    {
        var harness = new ConsumerHarness();
        harness.SetTopic("t", 1);
        harness.Join("a", "t");
        harness.SetTopic("t", 2);
        harness.Settle("a");
        harness.Pass(ConsumerHarness.SessionTimeoutMs);

        Assert.Equal(
            [
                "Member a of client c at h joined.",
                "A subscribed topic was created, deleted or given more partitions, or its ACLs changed.",
                "Member a of client c at h timed out: it sent no heartbeat within session.timeout.ms.",
            ],
            harness.Group.TakeReasons()
        );
    }
}
