using StreamCoord.Gateway.Http.Tests.Fakes;
using StreamCoord.Partitions;

namespace StreamCoord.Gateway.Http.Tests;

/// <summary>Conditional writes whose leader fails or cannot decide.</summary>
public sealed class KeyWriteTests
{
    [Theory]
    [InlineData(ErrorCode.OffsetNotAvailable)]
    [InlineData(ErrorCode.ConcurrentTransactions)]
    [InlineData(ErrorCode.UnstableOffsetCommit)]
    public async Task AnUndecidedCondition_IsSentAgain(ErrorCode error)
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        List<ConditionHandling> sent = RefuseOnce(host, error);

        Assert.Equal(201, (await PutAsync(host)).Status);
        Assert.Equal([ConditionHandling.Required, ConditionHandling.Required], sent);
    }

    [Theory]
    [InlineData(ErrorCode.RequestTimedOut)]
    [InlineData(ErrorCode.NotLeaderOrFollower)]
    [InlineData(ErrorCode.NotEnoughReplicasAfterAppend)]
    public async Task AWriteWithAnUnknownOutcome_IsNotSentAgain(ErrorCode error)
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        List<ConditionHandling> sent = RefuseOnce(host, error);

        Answer answer = await PutAsync(host);

        Assert.Equal((503, false, 1), (answer.Status, answer.HasRetryAfter, sent.Count));
        Assert.Contains("may have been written", answer.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task AnUndecidedCondition_DoesNotFailOtherRecords()
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        host.Cluster.Create("t");
        FakePartition partition = host.Cluster.Partition("t", 0);
        partition.AnswerAppend = request =>
            request.Data.Bytes.Span.IndexOf(AppendCondition.HeaderNameUtf8) < 0
                ? null
                : AppendReply.Refused(ErrorCode.ConcurrentTransactions, "Open.");

        Answer answer = await host.JsonAsync(
            HttpMethod.Post,
            $"{GatewayHost.V3Topics}/t/records:batch",
            """
            {"entries":[{"id":"1","value":{"type":"STRING","data":"a"}},
                        {"id":"2","value":{"type":"STRING","data":"b"}},
                        {"id":"3","headers":[{"name":"streamcoord.if","value":"a2V5LWFic2VudA=="}]},
                        {"id":"4","value":{"type":"STRING","data":"c"}}]}
            """
        );

        Assert.Equal("""[{"id":"3","error_code":50003,"message":"Open."}]""", answer.Json.GetProperty("failures").ToString());
        Assert.Equal(["a", "b", "c"], partition.Values);
    }

    private static List<ConditionHandling> RefuseOnce(GatewayHost host, ErrorCode error)
    {
        List<ConditionHandling> sent = [];
        host.Cluster.Create("t", 1, ("streamcoord.key.index", "true"));
        host.Cluster.Partition("t", 0).AnswerAppend = request =>
        {
            sent.Add(request.Conditions);
            return sent.Count == 1 ? AppendReply.Refused(error, "Refused.") : null;
        };
        return sent;
    }

    private static Task<Answer> PutAsync(GatewayHost host)
    {
        host.Client.DefaultRequestHeaders.Add("If-None-Match", "*");
        return host.SendAsync(HttpMethod.Put, "/v1/topics/t/keys/k?partition=0", new StringContent("v"));
    }
}
