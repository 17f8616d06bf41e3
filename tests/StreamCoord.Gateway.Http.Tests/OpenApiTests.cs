using System.Text.Json;

namespace StreamCoord.Gateway.Http.Tests;

public sealed class OpenApiTests
{
    [Fact]
    public async Task The_document_describes_every_operation()
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        Answer answer = await host.GetAsync("/openapi/v1.json");
        Assert.Equal(200, answer.Status);
        List<(string Path, JsonElement Operation)> operations =
        [
            .. answer
                .Json.GetProperty("paths")
                .EnumerateObject()
                .SelectMany(path => path.Value.EnumerateObject().Select(operation => ($"{operation.Name} {path.Name}", operation.Value))),
        ];

        Assert.StartsWith("3.1.", answer.Json.GetProperty("openapi").GetString(), StringComparison.Ordinal);
        Assert.Equal(279, operations.Count);
        Assert.Contains("get /v1/topics/{topic}/records:stream", operations.Select(o => o.Path));
        Assert.Contains("post /v3/clusters/{cluster}/topics/{topic}/records:batch", operations.Select(o => o.Path));
        Assert.Contains("get /consumers/{group}/instances/{instance}/records", operations.Select(o => o.Path));
        Assert.Contains("head /v1/znodes/{path}", operations.Select(o => o.Path));
        Assert.Equal(operations.Count, operations.Select(o => o.Operation.GetProperty("operationId").GetString()).Distinct().Count());
        Assert.Contains("getKafkaTopic", operations.Select(o => o.Operation.GetProperty("operationId").GetString()));
        Assert.Equal(
            "basic",
            answer.Json.GetProperty("components").GetProperty("securitySchemes").GetProperty("basic").GetProperty("scheme").GetString()
        );
        Assert.All(operations, o => Assert.False(string.IsNullOrWhiteSpace(o.Operation.GetProperty("summary").GetString())));
        Assert.All(operations, o =>
            Assert.Contains(o.Operation.GetProperty("responses").EnumerateObject(), response => response.Name.StartsWith('2'))
        );
        Assert.All(operations.Where(o => o.Path.Contains("{topic}", StringComparison.Ordinal)), o =>
            Assert.Contains(o.Operation.GetProperty("parameters").EnumerateArray(), parameter =>
                parameter.GetProperty("name").GetString() == "topic"
            )
        );
        Assert.All(operations.Where(o => o.Path.Contains("{path}", StringComparison.Ordinal)), o =>
            Assert.Contains(o.Operation.GetProperty("parameters").EnumerateArray(), parameter =>
                parameter.GetProperty("name").GetString() == "path"
            )
        );
    }

    [Fact]
    public async Task Every_JSON_body_has_a_model()
    {
        await using GatewayHost host = await GatewayHost.StartAsync();

        IEnumerable<string?> untyped =
            from endpoint in host.Endpoints
            where
                endpoint.Metadata.GetMetadata<ApiBody>() is { Model: null, ContentTypes: var types } && types.Any(IsJson)
                || endpoint.Metadata.GetMetadata<ApiAnswer>() is { Model: null, ContentType: { } type } && IsJson(type)
            select endpoint.DisplayName;

        Assert.Empty(untyped);

        static bool IsJson(string type) => type is "application/json" || type.EndsWith("+json", StringComparison.Ordinal);
    }
}
