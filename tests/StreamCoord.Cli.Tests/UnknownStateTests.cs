using System.Text.Json.Nodes;

namespace StreamCoord.Cli.Tests;

/// <summary>A command that sums up a state does not succeed if it does not know a part of it.</summary>
public sealed class UnknownStateTests
{
    private readonly Dictionary<string, string> _answers = new()
    {
        ["/v3/clusters"] = """{"data":[{"cluster_id":"c"}]}""",
        ["/v3/clusters/c/brokers"] = """{"data":[{"broker_id":1,"host":"a"},{"broker_id":2,"host":"b"},{"broker_id":3,"host":"c"}]}""",
        ["/topics"] = """["t"]""",
        ["/topics/t"] = """
            {"partitions":[{"partition":0,"leader":1,"replicas":[{"broker":1,"in_sync":true},{"broker":2,"in_sync":true}]}]}
            """,
        ["/v1/quorum"] = """
            {"members":[{"broker_id":1,"is_voter":true,"is_alive":true},{"broker_id":2,"is_voter":true,"is_alive":true},
            {"broker_id":3,"is_voter":true,"is_alive":true}]}
            """,
        ["/v1/overview"] = """{"problems":[]}""",
    };

    [Fact]
    public async Task Status_DoesNotCountOnABrokerThatHasJustFailed()
    {
        Assert.Contains("1 more may fail", (await RunAsync("cluster status")).Done().Out, StringComparison.Ordinal);
        _answers["/v1/brokers?limit=1000"] = """{"items":[{"id":1,"is_alive":true,"is_silent":true}],"total":1}""";

        ToolResult status = await RunAsync("cluster status");

        Assert.Equal(ExitCodes.Refused, status.Code);
        Assert.EndsWith("0 under-replicated, 1 unknown", status.Lines[0], StringComparison.Ordinal);
        Assert.Equal(
            ["Voters: 1 (not responding), 2, 3; no more may fail.", "Broker 1 does not respond.", "unknown: t-0"],
            status.Lines[^3..]
        );
    }

    [Fact]
    public async Task Status_DoesNotCountOnAVoterThatIsNoBroker()
    {
        _answers["/v1/quorum"] = _answers["/v1/quorum"].Replace("\"broker_id\":3", "\"broker_id\":4", StringComparison.Ordinal);

        ToolResult status = await RunAsync("cluster status");

        Assert.Equal(ExitCodes.Refused, status.Code);
        Assert.Contains("Voters: 1, 2, 4 (not responding); no more may fail.", status.Lines);
    }

    [Fact]
    public async Task Status_ShowsTheListForAnyone_OnlyIfTheClustersOwnCannotBeRead()
    {
        (_answers["/health/problems?scope=silo"], _answers["/health/ready"]) = ("Further problems after a login", "Healthy");
        _answers["/v1/overview"] =
            """{"problems":[{"subject":{"kind":"cluster","name":""},"message":"Voter down.","kind":"voter-down"}]}""";
        string error = (await RunAsync("cluster status")).Error;
        Assert.Contains("Voter down.", error, StringComparison.Ordinal);
        Assert.DoesNotContain("after a login", error, StringComparison.Ordinal);

        _answers["/v1/overview"] = FakeGateway.Unavailable;
        Assert.Contains("after a login", (await RunAsync("cluster status")).Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("problems", true)]
    [InlineData("problems --user ann:wrong", false)]
    public async Task ARefusal_NamesTheWaysToLogIn_IfNoneWasUsed(string command, bool namesThem)
    {
        _answers["/v1/overview"] = FakeGateway.Unauthorized;

        ToolResult refusal = await RunAsync(command);

        Assert.Equal((ExitCodes.Refused, namesThem), (refusal.Code, refusal.Error.Contains("--profile", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Status_OfASiloThatIsNotReady_IsJsonToo()
    {
        _answers["/health/problems?scope=silo"] = "No contact.";

        ToolResult status = await RunAsync("cluster status -o json");

        Assert.Equal((ExitCodes.Refused, "No contact."), (status.Code, (string?)JsonNode.Parse(status.Out)!["problems"]![0]));
    }

    [Theory]
    [InlineData(FakeGateway.Hangs)]
    [InlineData(FakeGateway.Unavailable)]
    public async Task Status_WithoutAMajority_DoesWithoutTheTopics(string topics)
    {
        (_answers["/v1/quorum"], _answers["/topics"]) = (FakeGateway.Unavailable, topics);

        ToolResult status = await RunAsync("cluster status");

        Assert.Equal(ExitCodes.Refused, status.Code);
        Assert.EndsWith("the partitions are unknown", status.Lines[0], StringComparison.Ordinal);
        Assert.Contains("No majority", status.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("problems", "null", ExitCodes.Refused)]
    [InlineData("problems", "\"silo-silent\"", ExitCodes.Refused)]
    [InlineData("problems", "\"coordinator-unread\"", ExitCodes.Refused)]
    [InlineData("problems", "\"disk-filling\"", ExitCodes.Done)]
    [InlineData("cluster status", "null", ExitCodes.Refused)]
    [InlineData("cluster status", "\"store-unreachable\"", ExitCodes.Refused)]
    [InlineData("cluster status", "\"silo-silent\"", ExitCodes.Refused)]
    [InlineData("cluster status", "\"disk-filling\"", ExitCodes.Done)]
    public async Task AProblem_DecidesTheExitCode_ByItsKind(string command, string kind, int code)
    {
        _answers["/v1/overview"] = $$"""{"problems":[{"subject":{"kind":"cluster","name":""},"message":"m","kind":{{kind}}}]}""";

        Assert.Equal(code, (await RunAsync(command)).Code);
    }

    [Fact]
    public async Task TierStatus_FailsWithoutTheReportOfALeader()
    {
        _answers["/v1/tier"] = """{"location":"l","topics":[],"problems":["Node 2: It did not respond."]}""";
        _answers["/v1/topics/t/tier"] = """{"items":[],"total":1}""";

        ToolResult[] results = [await RunAsync("tier status"), await RunAsync("tier status t")];

        Assert.All(results, result => Assert.Equal(ExitCodes.Refused, result.Code));
        Assert.Contains("did not respond", results[0].Out, StringComparison.Ordinal);
        Assert.Contains("Some partitions could not be read", results[1].Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task TierStatus_OfATopic_FailsOnAProblemOfTheTier()
    {
        _answers["/v1/tier"] = """{"location":"l","topics":[],"problems":["Node 2: The bucket refuses uploads."]}""";
        _answers["/v1/topics/t/tier"] = """{"items":[{"partition":0,"reason":"r"}],"total":1}""";

        ToolResult status = await RunAsync("tier status t");

        Assert.Equal((ExitCodes.Refused, true), (status.Code, status.Error.Contains("refuses uploads", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task MorePartitions_NeedConsent_IfTheUsageIsUnknown()
    {
        _answers["/v3/clusters/c/topics/t"] = """{"topic_name":"t"}""";

        ToolResult refusal = await RunAsync("topics alter t --partitions 2");

        Assert.Equal((ExitCodes.Refused, true), (refusal.Code, refusal.Error.Contains("usage is unknown", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("copying", "null", ExitCodes.Refused)]
    [InlineData("copying", "3", ExitCodes.Done)]
    [InlineData("paused", "null", ExitCodes.Done)]
    public async Task MirrorStatus_FailsWithoutTheLagOfARunningCopy(string state, string lag, int code)
    {
        _answers["/v1/mirrors/m"] = $$"""
            {"name":"m","bootstrap_servers":"a:1","state":"{{state}}","settings":{},"groups":[],"problems":[],"warnings":[],
            "topics":[{"name":"t","state":"{{state}}","partitions":1,"lag":{{lag}},"promoted_at":[]}]}
            """;

        ToolResult status = await RunAsync("mirror status m");

        Assert.Equal(code, status.Code);
        Assert.Matches($"t +{state} +1 +{(lag == "null" ? "unknown" : lag)}", status.Out);
    }

    private async Task<ToolResult> RunAsync(string command)
    {
        await using var gateway = new FakeGateway(_answers);
        return await Tool.RunAsync([.. command.Split(' '), "--url", gateway.Url]);
    }
}
