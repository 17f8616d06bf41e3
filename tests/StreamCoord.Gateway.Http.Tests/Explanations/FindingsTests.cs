using StreamCoord.Gateway.Http.Explanations;
using StreamCoord.Gateway.Http.Groups;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Tests.Explanations;

public sealed class FindingsTests
{
    [Theory]
    [InlineData("STABLE", 0, 0, "no lag")]
    [InlineData("STABLE", 10, 0, "not yet processed")]
    [InlineData("RECONCILING", 10, 0, "because it is rebalancing")]
    [InlineData("STABLE", 10, 120_000, "not committed for 2 minute")]
    [InlineData("STABLE", 5_000, 0, "mostly in one partition")]
    [InlineData("STABLE", 10, 0, "which is normal", 3.0, 50)]
    [InlineData("STABLE", 10, 0, "faster than .* 50 more .* Add members", 300.0, 50)]
    [InlineData("STABLE", 1, 0, "1 record behind, .* earlier records", 300.0)]
    public void Lag_HasItsCause(string state, long lag, long sinceCommitMs, string expected, double? age = null, double rate = 0)
    {
        var member = new GroupMemberView("m", null, "c", []);
        ConsumerLag[] lags = [new(new("t", 0), Offset.Zero, new Offset(lag), member), new(new("t", 1), Offset.Zero, Offset.Zero, member)];

        Assert.Matches(
            expected,
            Findings
                .OfGroup(
                    new GroupFacts(new GroupView("g", state, "CONSUMER", false, "", [member]), lags, [], null, sinceCommitMs)
                    {
                        LagSeconds = age,
                        RecordsPerSecond = rate,
                    }
                )
                .Summary
        );
    }

    [Theory]
    [InlineData(2, 9_000, "no in-sync replica is running: start broker 1")]
    [InlineData(1, 9_000, "wait for transaction 'pay'")]
    [InlineData(1, 100, "under-replicated, because broker 2 is down")]
    public void Topic_ShowsItsWorstProblem(int alive, long transactionAgeMs, string expected)
    {
        var topic = new TopicDescription("t", default, [new(0, new(1), [new(1), new(2)], [new(1)])], 2, new Dictionary<string, string>());

        Assert.Matches(
            expected,
            Findings.OfTopic(topic, new HashSet<NodeId> { new(alive) }, [], [new("pay", new("t", 0), transactionAgeMs, 60_000)]).Summary
        );
    }

    [Theory]
    [InlineData(2, "unknown, because broker 2 does not respond")]
    [InlineData(3, "all replicas are in sync")]
    public void Topic_IsUnknown_WhileOneOfItsBrokersIsSilent(int silent, string expected)
    {
        NodeId[] replicas = [new(1), new(2)];
        var topic = new TopicDescription("t", default, [new(0, new(1), replicas, replicas)], 2, new Dictionary<string, string>());

        Assert.Matches(expected, Findings.OfTopic(topic, new HashSet<NodeId>(replicas) { new(3) }, [new(silent)], []).Summary);
    }
}
