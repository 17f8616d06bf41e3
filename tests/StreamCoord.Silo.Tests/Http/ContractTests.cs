using System.Text.Json;
using System.Text.RegularExpressions;

namespace StreamCoord.Silo.Tests.Http;

/// <summary>Calls every route of the OpenAPI document, on a silo that has something for most of them.</summary>
public sealed partial class ContractTests(ApiSilo api) : IClassFixture<ApiSilo>, IAsyncLifetime
{
    private readonly string _name = $"n{Guid.NewGuid():N}";
    private string _cluster = "";

    public async ValueTask InitializeAsync()
    {
        _cluster = (await api.CallAsync("GET /v3/clusters")).GetProperty("data")[0].GetProperty("cluster_id").ToString();
        await CallAsync("POST /v1/topics", """{"name":"{topic}","partitions":1,"configs":{"streamcoord.key.index":"true"}}""");
        await CallAsync(
            "POST /v1/topics/{topic}/records",
            """{"key":"{key}","value":"v","headers":[{"name":"h","value":"x"},{"name":"n"}]}"""
        );
        await CallAsync(
            "POST /v1/topics/{topic}/records:batch",
            """{"records":[{"key_base64":"/w==","value_base64":"/w=="},{"value":null}]}"""
        );
        await CallAsync("POST /v1/znodes/{path}", "data");
        await CallAsync("POST /consumers/{group}", """{"name":"{instance}","auto.offset.reset":"earliest","auto.commit.enable":false}""");
        await CallAsync(
            "POST /consumers/{group}/instances/{instance}/assignments",
            """{"partitions":[{"topic":"{topic}","partition":0}]}"""
        );
        await CallAsync("POST /v1/groups/{group}/offsets", """{"offsets":[{"topic":"{topic}","partition":0,"offset":0}]}""");
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public async Task EveryRoute_RefusesAnUnknownName_AndChangesNothing()
    {
        string before = await DescribeAsync();
        List<string> accepted = [];

        foreach (
            ApiOperation route in api.Document.Routes.Where(route =>
                route.Path != "/" && !route.Path.StartsWith("/iceberg", StringComparison.Ordinal)
            )
        )
        {
            string call = Fill($"{route.Method} {route.Path}");
            await RequireRefusalAsync($"{call}?zzz=1", null, "parameter");
            if (
                route.Method != "HEAD"
                && route.Json["requestBody"]?.ToJsonString().Contains("\"binary\"", StringComparison.Ordinal) != true
            )
            {
                string query = route.Path.EndsWith(":finish", StringComparison.Ordinal) ? $"?topic_id={Guid.Empty}" : "";
                await RequireRefusalAsync(call + query, """{"zzz":1}""", "member");
            }
        }

        Assert.Empty(accepted);
        Assert.Equal(before, await DescribeAsync());

        async Task RequireRefusalAsync(string call, string? body, string kind)
        {
            Reply reply = await api.SendAsync(call, body);
            if (reply is not (400, "") && !reply.Text.Contains($"The {kind} 'zzz' is unknown.", StringComparison.Ordinal))
            {
                accepted.Add($"{call}: {reply}");
            }
        }
    }

    [Theory]
    [InlineData("POST /v1/topics", """{"name":"t","config":{}}""", "'config' is unknown. The nearest is 'configs'.")]
    [InlineData("POST /v1/topics", """{"partitions":1}""", "'name' is required.")]
    [InlineData("POST /v1/topics/{topic}/records", """{"key":"k"}""", "has no 'value'")]
    [InlineData("POST /v1/topics/{topic}/records", """{"value":"a","value":"b"}""", "Duplicate property 'value'")]
    [InlineData(
        "POST /v1/topics/{topic}/records:batch",
        """{"records":[{"value":"v"},{"Value":"v"}]}""",
        "'records[1].Value' is unknown. The nearest is 'value'."
    )]
    [InlineData("POST /v1/topics/{topic}/records:batch", """{"records":[{"value":"v"},null]}""", "'records[1]' must not be null.")]
    [InlineData(
        "POST /v1/topics/{topic}/records:batch",
        """{"records":[{"value":"v"},{"value":"v","partition":1}]}""",
        "Partition not found."
    )]
    [InlineData("POST /topics/{topic}", """{"records":[{"vaule":"dg=="}]}""", "'records[0].vaule' is unknown. The nearest is 'value'.")]
    [InlineData("POST /v3/clusters/{cluster}/topics/{topic}/records", """{"records":[{"value":"dg=="}]}""", "'records' is unknown.")]
    [InlineData("PUT /v3/clusters/{cluster}/topics/{topic}/configs/{config}", """{"retention.ms":"-1"}""", "'retention.ms' is unknown.")]
    [InlineData("PUT /v3/clusters/{cluster}/topics/{topic}/configs/{config}", "{}", "'value' is required.")]
    [InlineData("POST /v1/records:copy?topic={topic}&target={topic}&txet=a", null, "'txet' is unknown. The nearest is 'text'.")]
    [InlineData("PUT /v1/znodes/{path}?acl=world:anyone:r", null, "only with view=acl")]
    [InlineData("DELETE /v1/znodes/{path}", "version 3", "takes no body")]
    public async Task AMistake_IsNamed_AndChangesNothing(string call, string? body, string message)
    {
        string before = await DescribeAsync();

        Reply reply = await api.SendAsync(Fill(call), body is null ? null : Fill(body));

        Assert.Contains(message, reply.Text, StringComparison.Ordinal);
        Assert.Equal(before, await DescribeAsync());
    }

    [Fact]
    public async Task EveryResponse_MatchesItsSchema()
    {
        const string Record = """ "key":{"type":"STRING","data":"k"},"value":{"type":"JSON","data":{"a":1}} """;
        await CallAsync("POST /v3/clusters/{cluster}/topics/{topic}/records", $"{{{Record}}}");
        await CallAsync(
            "POST /v3/clusters/{cluster}/topics/{topic}/records:batch",
            $$"""{"entries":[{"id":"a",{{Record}}},{"id":"b","partition_id":9}]}"""
        );
        await CallAsync("POST /v1/tx", $$"""{"records":[{"topic":"{topic}",{{Record}}}],"ops":[{"op":"create","path":"/{path}/a"}]}""");
        await CallAsync("POST /topics/{topic}", """{"records":[{"value":"dg=="},{"partition":9}]}""");
        await CallAsync("POST /v1/topics/{topic}/records:import", "line");
        await CallAsync("PUT /v1/topics/{topic}/keys/{key}", "value");
        await CallAsync("POST /v1/znodes:multi", """{"ops":[{"op":"check","path":"/"},{"op":"set","path":"/{path}/a"}]}""");
        await CallAsync("POST /v1/queues", """{"name":"q{group}","topic":"{topic}"}""");
        await CallAsync("POST /v1/queues/q{group}/topics/{topic}/take");
        await CallAsync("GET /v1/topics/{topic}/partitions/0/records?decode=readable");
        await CallAsync("GET /consumers/{group}/instances/{instance}/records?decode=readable");
        foreach (string view in (string[])["/a", "?view=stat", "?view=children", "?view=acl"])
        {
            await CallAsync("GET /v1/znodes/{path}" + view);
        }
        int succeeded = 0;

        foreach (ApiOperation route in api.Document.Routes.Where(route => route.Method == "GET"))
        {
            string path = route.Path.StartsWith("/v1/queues", StringComparison.Ordinal)
                ? route.Path.Replace("{group}", "q{group}", StringComparison.Ordinal)
                : route.Path;
            succeeded += (await api.SendAsync(Fill($"GET {path}"))).Status == 200 ? 1 : 0;
        }

        Assert.InRange(succeeded, 100, int.MaxValue);
    }

    [GeneratedRegex(@"\{(\w+)\}")]
    private static partial Regex Placeholder();

    private Task<JsonElement> CallAsync(string call, string? body = null) => api.CallAsync(Fill(call), body is null ? null : Fill(body));

    private string Fill(string text) =>
        Placeholder()
            .Replace(text, name => name.Groups[1].Value switch
                {
                    "cluster" => _cluster,
                    "partition" or "offset" => "0",
                    "broker" => "1",
                    "config" => text.Contains("{topic}", StringComparison.Ordinal) ? "retention.ms" : "log.retention.ms",
                    "command" => "ruok",
                    "namespace" => "default",
                    _ => _name,
                });

    // Every change of a topic, a config, a user, an ACL or a znode is in the audit or changes one of these.
    private async Task<string> DescribeAsync() =>
        string.Join(
            '\n',
            (await CallAsync("GET /v1/changes?limit=1000")).GetProperty("total"),
            await CallAsync("GET /v1/topics/{topic}/partitions/0/offset"),
            await CallAsync("GET /v3/clusters/{cluster}/topics/{topic}/configs"),
            await CallAsync("GET /v3/clusters/{cluster}/consumer-groups/{group}/lags"),
            await CallAsync("GET /consumers/{group}/instances/{instance}/assignments"),
            await CallAsync("GET /v1/znodes/{path}")
        );
}
