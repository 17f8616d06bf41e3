using System.Net;
using System.Net.ServerSentEvents;
using System.Text;
using System.Text.Json;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Server;
using StreamCoord.TestSupport;

namespace StreamCoord.Silo.Tests.Browsing;

/// <summary>A server with ACLs, and the HTTP client of its super user.</summary>
public sealed class BrowsedServer : IAsyncLifetime
{
    public StreamCoordServerOptions Options { get; } =
        new()
        {
            Settings =
            {
                ["Authorization:Enabled"] = "true",
                ["Authorization:AllowIfNoAcl"] = "false",
                ["Authorization:SuperUsers"] = "User:ANONYMOUS",
                ["Orleans:TrustNetwork"] = "true",
                // The tests import timestamps of 1970.
                ["Topics:Defaults"] = "log.retention.ms=-1",
            },
        };

    public StreamCoordServer Server { get; private set; } = null!;

    public ApiClient Api { get; private set; } = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        Server = await StreamCoordServer.StartAsync(Options, Stop);
        Api = Connect();
    }

    public ValueTask DisposeAsync()
    {
        Api.Dispose();
        return Server.DisposeAsync();
    }

    public ApiClient Connect() => new(Server.HttpAddress, new SocketsHttpHandler());

    public Task<T> GetAsync<T>(string path) => Api.GetAsync<T>(path, Stop);

    public Task<T> AwaitAsync<T>(string path, Func<T, bool> holds) =>
        Poll.ForAsync(
            () => GetAsync<T>(path),
            holds,
            TimeSpan.FromSeconds(30),
            found => $"{path} returns {JsonSerializer.Serialize(found)}"
        );

    public async Task<string> ReadAsync(string path)
    {
        using HttpResponseMessage response = await Api.OpenAsync(HttpMethod.Get, path, Stop);
        return await response.Content.ReadAsStringAsync(Stop);
    }

    public static async Task<HttpStatusCode?> RefusalAsync(ApiClient api, string path) =>
        (
            await Assert.ThrowsAsync<HttpRequestException>(() =>
                api.SendAsync(path.Contains(":copy", StringComparison.Ordinal) ? HttpMethod.Post : HttpMethod.Get, path, null, Stop)
            )
        ).StatusCode;

    public Task PostAsync(string path, object body) => Api.SendAsync(HttpMethod.Post, path, JsonContent.Create(body), Stop);

    public Task CreateAsync(string topic, int partitions, params (string Name, string Value)[] configs) =>
        PostAsync(
            $"/v3/clusters/{Server.ClusterId}/topics",
            new
            {
                topic_name = topic,
                partitions_count = partitions,
                configs = configs.Select(each => new { each.Name, each.Value }),
            }
        );

    public Task CommitAsync(string group, string topic, long offset) =>
        PostAsync(
            $"/v1/groups/{ApiClient.Escape(group)}/offsets",
            new
            {
                offsets = new[]
                {
                    new
                    {
                        topic,
                        partition = 0,
                        offset,
                    },
                },
            }
        );

    public Task ProduceAsync(string topic, params IEnumerable<object> records) =>
        ImportAsync(topic, string.Join('\n', records.Select(record => JsonSerializer.Serialize(record))));

    public Task ImportAsync(string topic, string lines, string query = "") =>
        Api.SendAsync(
            HttpMethod.Put,
            $"/v1/topics/{topic}/records:import?{query}",
            new StringContent(lines, Encoding.UTF8, "application/x-ndjson"),
            Stop
        );

    public async Task<(RecordPreview[] Hits, SearchProgress Progress)> SearchAsync(string query, ApiClient? api = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"/v1/records:search?{query}");
        List<SseItem<string>> events = await (api ?? Api).StreamAsync(request, Stop).ToListAsync(Stop);
        Assert.Equal("progress", events[^1].EventType);
        return (
            [
                .. events
                    .Where(item => item.EventType == "hit")
                    .Select(item => JsonSerializer.Deserialize(item.Data, ApiJson.Default.RecordPreview)!),
            ],
            JsonSerializer.Deserialize(events[^1].Data, ApiJson.Default.SearchProgress)!
        );
    }

    public async Task<List<RecordPreview>> ListAllAsync(string topic, string query)
    {
        List<RecordPreview> records = [];
        string? cursor = null;
        do
        {
            RecordList page = await GetAsync<RecordList>(ApiClient.Query($"/v1/topics/{topic}/records?{query}", ("cursor", cursor)));
            records.AddRange(page.Records);
            cursor = page.Next;
        } while (cursor is not null);
        return records;
    }
}
