using StreamCoord.Groups.Consumer;

namespace StreamCoord.Groups.Tests.Consumer;

/// <summary>A member's pattern matches the topics that its own client may describe.</summary>
public sealed class PatternTests
{
    private readonly ConsumerHarness _group = new();

    public PatternTests()
    {
        _group.SetTopic("t1", 2);
        _group.SetTopic("t2", 2);
    }

    [Fact]
    public void ADeniedTopic_GoesToTheMembersThatMaySeeIt_AndFollowsTheAcls()
    {
        Deny(("ann", "t2"), ("bob", "t1"));
        Join("ann");
        Join("bob");
        _group.Settle("ann", "bob");
        Assert.Equal(("t1 t1", "t2 t2"), (TopicsOf("ann"), TopicsOf("bob")));

        Deny(("ann", "t1"), ("bob", "t2"));
        _group.Settle("ann", "bob");
        Assert.Equal(("t2 t2", "t1 t1"), (TopicsOf("ann"), TopicsOf("bob")));
    }

    [Fact]
    public void NeitherANewCoordinator_NorATopicThatNobodyMaySee_ChangesTheAssignment()
    {
        Deny(("ann", "t2"), ("ann", "t3"));
        GroupEpoch epoch = Join("ann").Epoch;

        _group.Restart();
        _group.SetTopic("t3", 1);
        Deny(("ann", "t2"), ("ann", "t3"));
        _group.Settle("ann");

        Assert.Equal((epoch, "t1 t1"), (_group.Group.Epoch, TopicsOf("ann")));
    }

    [Fact]
    public void AStoredPatternThatDoesNotParse_IsReportedToItsMember()
    {
        GroupEpoch epoch = Join("ann").Epoch;
        _group.Durable.Apply(new SubscriptionChange("ann", _group.Durable.Subscriptions["ann"] with { TopicPattern = @"t.\Z" }));
        _group.Restart();

        Assert.Equal(ErrorCode.InvalidRegularExpression, _group.Beat("ann", epoch).Error);
        Assert.Equal(4, ConsumerHarness.Given(Join("ann")).Count);
    }

    private ConsumerHeartbeatReply Join(string user) =>
        _group.Must(ConsumerHarness.JoinRequest(user) with { TopicPattern = "t[[:digit:]]", Subscriber = new(user, "::1", ["Role:r"]) });

    private void Deny(params (string User, string Topic)[] denied) => _group.Image = _group.Image.Under(new Denials(denied));

    private string TopicsOf(string memberId) => string.Join(' ', _group.Image.NamesOf(_group.Assigned(memberId)).Select(one => one.Topic));

    private sealed class Denials((string User, string Topic)[] denied) : ITopicPermissions
    {
        public bool MayDescribe(Subscriber client, string topic) => !denied.Contains((client.Principal, topic));
    }
}
