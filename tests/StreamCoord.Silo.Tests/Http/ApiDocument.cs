using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Json.Schema;

namespace StreamCoord.Silo.Tests.Http;

/// <summary>An OpenAPI document. Its schemas are closed here, so that a response cannot have a member that they lack.</summary>
internal sealed partial class ApiDocument
{
    private readonly JsonObject _schemas;

    public ApiDocument(string text)
    {
        JsonNode root = JsonNode.Parse(text.Replace("#/components/schemas/", "#/$defs/", StringComparison.Ordinal))!;
        _schemas = root["components"]!["schemas"]!.AsObject();
        foreach (JsonNode? schema in _schemas.Select(each => each.Value))
        {
            schema!["additionalProperties"] = false;
        }
        Routes =
        [
            .. from path in root["paths"]!.AsObject()
            from method in path.Value!.AsObject()
            select new ApiOperation(method.Key.ToUpperInvariant(), path.Key, method.Value!),
        ];
    }

    public IReadOnlyList<ApiOperation> Routes { get; }

    public void Check(string method, string url, Reply reply)
    {
        ApiOperation route = Routes
            .Where(each => each.Method == method && Matches(each.Path, url.Split('?')[0]))
            .MaxBy(each => Placeholder().Replace(each.Path, "").Length)!;
        JsonObject responses = route.Json["responses"]!.AsObject();
        JsonNode declared = (reply.Status < 300 ? responses.First().Value : responses["default"])!["content"]!.AsObject().First().Value!;
        JsonObject schema = declared["schema"]!.DeepClone().AsObject();
        JsonObject used = [];
        AddReferenced(schema, used);
        schema["$defs"] = used;
        EvaluationResults result = JsonSchema
            .FromText(schema.ToJsonString(), new BuildOptions { SchemaRegistry = new(), Dialect = Dialect.Draft202012 })
            .Evaluate(reply.Json, new EvaluationOptions { OutputFormat = OutputFormat.List });
        IEnumerable<string> faults =
            from detail in result.Details ?? []
            from error in detail.Errors ?? []
            select $"{detail.InstanceLocation}: {error.Value}";
        Assert.True(result.IsValid, $"{method} {url}: {string.Join("; ", faults)} in {reply}");
    }

    private static bool Matches(string template, string path) =>
        Regex.IsMatch(path, $"^{Placeholder().Replace(template, name => name.Value == "{path}" ? ".*" : "[^/]+")}$");

    [GeneratedRegex(@"\{\w+\}")]
    private static partial Regex Placeholder();

    [GeneratedRegex(@"#/\$defs/(\w+)")]
    private static partial Regex Reference();

    private void AddReferenced(JsonNode schema, JsonObject used)
    {
        foreach (string name in Reference().Matches(schema.ToJsonString()).Select(match => match.Groups[1].Value))
        {
            if (used.TryAdd(name, _schemas[name]!.DeepClone()))
            {
                AddReferenced(_schemas[name]!, used);
            }
        }
    }
}

internal sealed record ApiOperation(string Method, string Path, JsonNode Json);
