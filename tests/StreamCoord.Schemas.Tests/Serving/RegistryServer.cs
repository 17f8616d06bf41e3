using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using StreamCoord.Server;

namespace StreamCoord.Schemas.Tests.Serving;

/// <summary>A silo in this process, and a client that checks the registry's responses.</summary>
internal sealed class RegistryServer(StreamCoordServer server) : IAsyncDisposable
{
    public const string MediaType = "application/vnd.schemaregistry.v1+json";

    public StreamCoordServer Server => server;

    public string Url => server.HttpAddress.GetLeftPart(UriPartial.Authority);

    public HttpClient Http { get; } = new() { BaseAddress = server.HttpAddress };

    public static async Task<RegistryServer> StartAsync(string? directory = null, params (string Key, string Value)[] settings)
    {
        var options = new StreamCoordServerOptions { DataDirectory = directory };
        foreach ((string key, string value) in settings)
        {
            options.Settings[key] = value;
        }
        return new RegistryServer(await StreamCoordServer.StartAsync(options));
    }

    /// <summary>
    /// Fails unless the response is the expected error code, or has all of the expected JSON. Single quotes stand for double.
    /// </summary>
    public async Task<JsonNode?> ExpectAsync(string call, object? body, object expected)
    {
        using var request = new HttpRequestMessage(new HttpMethod(call.Split(' ')[0]), call.Split(' ')[1]);
        request.Content = body is null
            ? null
            : new StringContent(body as string ?? JsonSerializer.Serialize(body), Encoding.UTF8, MediaType);
        using HttpResponseMessage response = await Http.SendAsync(request);
        string text = await response.Content.ReadAsStringAsync();
        JsonNode? actual = JsonNode.Parse(text is "" ? "null" : text);
        bool isExpected = expected is int code
            ? (int)response.StatusCode == (code < 1_000 ? code : code / 100)
                && (int?)actual!["error_code"] == code
                && actual["message"] is not null
            : response.IsSuccessStatusCode && Includes(actual, JsonNode.Parse(((string)expected).Replace('\'', '"')));
        Assert.True(isExpected, $"{call}: expected {expected}, but got {(int)response.StatusCode} {text}");
        return actual;
    }

    public Task<JsonNode?> ExpectAsync(string call, object expected) => ExpectAsync(call, null, expected);

    public Task<JsonNode?> RegisterAsync(string subject, string schema, object expected) =>
        ExpectAsync($"POST /subjects/{subject}/versions", new { schema }, expected);

    /// <summary>An Avro record of int fields. A name that ends in '?' has a default.</summary>
    public static string RecordOf(params string[] fields) =>
        JsonSerializer.Serialize(
            new
            {
                type = "record",
                name = "R",
                fields = fields.Select<string, object>(name =>
                    name is [.. var bare, '?']
                        ? new
                        {
                            name = bare,
                            type = "int",
                            @default = 0,
                        }
                        : new { name, type = "int" }
                ),
            }
        );

    public ValueTask DisposeAsync()
    {
        Http.Dispose();
        return server.DisposeAsync();
    }

    private static bool Includes(JsonNode? actual, JsonNode? expected) =>
        (actual, expected) switch
        {
            (JsonObject found, JsonObject wanted) => wanted.All(field => Includes(found[field.Key], field.Value)),
            (JsonArray found, JsonArray wanted) => found.Count == wanted.Count && found.Zip(wanted, Includes).All(isIncluded => isIncluded),
            _ => JsonNode.DeepEquals(actual, expected),
        };
}
