using System.Text.Json;
using Confluent.Kafka;
using StreamCoord.TestSupport;

namespace StreamCoord.Silo.Tests.Http;

public sealed class ConsumerRouteTests(ApiSilo api) : IClassFixture<ApiSilo>
{
    private readonly string _name = $"n{Guid.NewGuid():N}";

    [Fact]
    public async Task APoll_IsRepeated_UntilItsReceiptIsCommitted()
    {
        await CreateAsync(partitions: 1, records: 3);
        await JoinAsync("a");

        (string[] lost, string stale) = await PollAsync("a", "limit=2");
        (string[] again, string receipt) = await PollAsync("a", "limit=2");

        Assert.Equal(["0", "1"], lost);
        Assert.Equal(lost, again);
        Assert.Equal((409, 204, 204), (await CommitAsync("a", stale), await CommitAsync("a", receipt), await CommitAsync("a", receipt)));
        Assert.Equal(["2"], (await PollAsync("a")).Values);
        await JoinAsync("a");
        Assert.Equal(["2"], (await PollAsync("a")).Values);
    }

    [Fact]
    public async Task AName_BelongsToTheMemberThatJoinedLast()
    {
        await CreateAsync(partitions: 2, records: 2);
        await JoinAsync("a");
        await PollAsync("a");

        var config = new ConsumerConfig
        {
            BootstrapServers = api.Silo.Kafka,
            GroupId = _name,
            GroupInstanceId = "a",
            EnableAutoCommit = false,
        };
        using (IConsumer<Ignore, Ignore> other = new ConsumerBuilder<Ignore, Ignore>(config).Build())
        {
            other.Subscribe(_name);
            await Poll.UntilAsync(async () => (await api.SendAsync($"POST {PathOf("a")}/poll?wait_ms=100")).Status == 404);
        }

        await JoinAsync("a");
        Assert.Equal(2, (await PollAsync("a")).Values.Length);
    }

    [Fact]
    public async Task ConsumersThatComeAndGo_CommitEveryRecord()
    {
        await CreateAsync(partitions: 4, records: 40);
        HashSet<string> processed = [];
        await JoinAsync("a");
        (string[] first, string receipt) = await PollAsync("a", "limit=5");

        await JoinAsync("b");
        await Poll.UntilAsync(async () => (await PollAsync("b", "wait_ms=100")).Values is not []);
        Assert.Equal((5, 409), (first.Length, await CommitAsync("a", receipt)));
        await ProcessAsync("b");
        await api.CallAsync($"DELETE {PathOf("b")}");
        await Poll.UntilAsync(async () => await ProcessAsync("a") == 40);

        JsonElement lags = await api.CallAsync($"GET /v1/groups/{_name}/reset-plan?to=latest");
        Assert.All(lags.GetProperty("items").EnumerateArray(), each => Assert.Equal(10, each.GetProperty("committed_offset").GetInt32()));

        async Task<int> ProcessAsync(string consumer)
        {
            (string[] values, string polled) = await PollAsync(consumer, "limit=7&wait_ms=100");
            processed.UnionWith(await CommitAsync(consumer, polled) == 204 ? values : []);
            return processed.Count;
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task FromLatest_IsTheEndAtTheFirstJoin_AndSkipsNothingAfterIt(bool hasOtherMember)
    {
        await CreateAsync(partitions: 1, records: 3);
        if (hasOtherMember)
        {
            await api.CallAsync($"POST /v1/topics/{_name}-other/records", """{"value":"other"}""");
            await api.CallAsync($"PUT {PathOf("b")}", $$"""{"topics":["{{_name}}-other"]}""");
            await PollAsync("b");
        }
        string cluster = (await api.CallAsync("GET /v3/clusters")).GetProperty("data")[0].GetProperty("cluster_id").ToString();
        await JoinAsync("a", "latest");
        await api.CallAsync($"POST /v1/topics/{_name}/records", """{"value":"new"}""");
        Assert.Equal(["new"], (await PollAsync("a")).Values);

        await api.CallAsync($"PATCH /v3/clusters/{cluster}/topics/{_name}", """{"partitions_count":2}""");
        await api.CallAsync($"POST /v1/topics/{_name}/records", """{"value":"added","partition":1}""");
        await JoinAsync("a", "latest");

        Assert.Equal(["added", "new"], (await PollAsync("a")).Values.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("PUT /v1/groups/{0}/consumers/a", """{"topics":["misspelt"]}""", 404)]
    [InlineData("POST /v1/groups/{0}/offsets", """{"offsets":[{"topic":"{0}","partition":2,"offset":0}]}""", 404)]
    [InlineData("GET /v1/topics/{0}/partitions/0/records?value_format=bad", "", 400)]
    [InlineData("PUT /v1/groups/%20/consumers/a", """{"topics":["{0}"]}""", 400)]
    [InlineData("POST /v1/topics/{0}/records", """{"value":{"a":1}}""", 422)]
    [InlineData("POST /v1/topics/{0}/records:batch", """{"records":[{"value":"a"},{"value":"b","timestamp":1799459373000000}]}""", 400)]
    [InlineData("POST /consumers/{0}", """{"auto.commit.enable":"\ud800"}""", 422)]
    [InlineData("POST /consumers/{0}", """{"fetch.min.bytes":"\ud800"}""", 422)]
    public async Task UntidyInput_IsRefused_AndWritesNothing(string request, string body, int status)
    {
        await CreateAsync(partitions: 2, records: 2);

        Reply reply = await api.SendAsync(
            request.Replace("{0}", _name, StringComparison.Ordinal),
            body.Replace("{0}", _name, StringComparison.Ordinal)
        );

        Assert.True(reply.Status == status, reply.Text);
        JsonElement next = await api.CallAsync(
            $"POST /v1/topics/{_name}/records:batch",
            """{"records":[{"value":"a","partition":0},{"value":"b","partition":1}]}"""
        );
        Assert.All(next.GetProperty("records").EnumerateArray(), each => Assert.Equal(1, each.GetProperty("offset").GetInt32()));
    }

    [Fact]
    public async Task AProducer_FollowsATopicThatGrows_OrAllowsLargerRecords()
    {
        await api.CallAsync("POST /v1/topics", $$$"""{"name":"{{{_name}}}","partitions":1,"configs":{"max.message.bytes":"200"}}""");
        string cluster = (await api.CallAsync("GET /v3/clusters")).GetProperty("data")[0].GetProperty("cluster_id").ToString();
        string large = $$"""{"value":"{{new string('x', 300)}}"}""";
        Assert.Equal(413, (await api.SendAsync($"POST /v1/topics/{_name}/records", large)).Status);

        await api.CallAsync($"PUT /v3/clusters/{cluster}/topics/{_name}/configs/max.message.bytes", """{"value":"1000"}""");
        await api.CallAsync($"POST /v1/topics/{_name}/records", large);
        await api.CallAsync($"PATCH /v3/clusters/{cluster}/topics/{_name}", """{"partitions_count":2}""");
        JsonElement written = await api.CallAsync($"POST /v1/topics/{_name}/records", """{"value":"v","partition":1}""");

        Assert.Equal(1, written.GetProperty("partition").GetInt32());
        Assert.Equal(409, (await api.SendAsync("POST /v1/topics", $$"""{"name":"{{_name}}"}""")).Status);
    }

    private string PathOf(string consumer) => $"/v1/groups/{_name}/consumers/{consumer}";

    private async Task CreateAsync(int partitions, int records)
    {
        await api.CallAsync("POST /v1/topics", JsonSerializer.Serialize(new { name = _name, partitions }));
        var batch = new { records = Enumerable.Range(0, records).Select(i => new { value = $"{i}", partition = i % partitions }) };
        await api.CallAsync($"POST /v1/topics/{_name}/records:batch", JsonSerializer.Serialize(batch));
    }

    private Task<JsonElement> JoinAsync(string consumer, string from = "earliest") =>
        api.CallAsync($"PUT {PathOf(consumer)}", $$"""{"topics":["{{_name}}"],"from":"{{from}}"}""");

    private async Task<(string[] Values, string Receipt)> PollAsync(string consumer, string query = "")
    {
        string wait = query.Contains("wait_ms", StringComparison.Ordinal) ? "" : "&wait_ms=30000";
        JsonElement polled = await api.CallAsync($"POST {PathOf(consumer)}/poll?{query}{wait}");
        return (
            [.. polled.GetProperty("records").EnumerateArray().Select(record => $"{record.GetProperty("value")}")],
            $"{polled.GetProperty("receipt")}"
        );
    }

    private async Task<int> CommitAsync(string consumer, string receipt) =>
        (await api.SendAsync($"POST {PathOf(consumer)}/commit", $$"""{"receipt":"{{receipt}}"}""")).Status;
}
