using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Confluent.Kafka;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Server;
using StreamCoord.TestSupport;

namespace StreamCoord.Silo.Tests.Events;

/// <summary>A server with ACLs, the super user admin, and the users alice and bob without permissions.</summary>
public sealed class AuditedServer : IAsyncLifetime
{
    public const string Password = "secret";

    public StreamCoordServer Server { get; private set; } = null!;

    public string? DataDirectory { get; init; }

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() =>
        Server = await StreamCoordServer.StartAsync(
            new StreamCoordServerOptions
            {
                DataDirectory = DataDirectory,
                Settings =
                {
                    ["Authorization:Enabled"] = "true",
                    ["Authorization:AllowIfNoAcl"] = "false",
                    ["Authorization:SuperUsers"] = "User:admin",
                    ["Kafka:Security"] = "SaslPlaintext",
                    ["Kafka:SaslUsers"] = $"admin:{Password},alice:{Password},bob:{Password}",
                    ["Orleans:TrustNetwork"] = "true",
                    ["ZooKeeper:TickTimeMs"] = "500",
                },
            },
            Stop
        );

    public ValueTask DisposeAsync() => Server.DisposeAsync();

    public ClientConfig Kafka(string user = "admin") =>
        new()
        {
            BootstrapServers = Server.BootstrapServers,
            SecurityProtocol = SecurityProtocol.SaslPlaintext,
            SaslMechanism = SaslMechanism.Plain,
            SaslUsername = user,
            SaslPassword = Password,
        };

    public async Task<T> GetAsync<T>(string path, string user = "admin")
    {
        (HttpStatusCode status, string body) = await SendAsync("GET", path, user: user);
        Assert.True(status == HttpStatusCode.OK, body);
        return JsonSerializer.Deserialize(body, ApiJson.Of<T>())!;
    }

    public async Task<IReadOnlyList<T>> ListAsync<T>(string path, string user = "admin") => (await GetAsync<Page<T>>(path, user)).Items;

    public Task<T> AwaitAsync<T>(string path, Func<T, bool> isReached) =>
        Poll.ForAsync(() => GetAsync<T>(path), isReached, TimeSpan.FromSeconds(20), model => $"{path} returns {model}.");

    public async Task<string> ChangeAsync(string method, string path, string? json = null)
    {
        (HttpStatusCode status, string body) = await SendAsync(method, path, json);
        Assert.True(status < HttpStatusCode.Ambiguous, body);
        return body;
    }

    /// <summary>Sends a request as the console does.</summary>
    public async Task<(HttpStatusCode Status, string Body)> SendAsync(
        string method,
        string path,
        string? json = null,
        string user = "admin"
    )
    {
        using var http = new HttpClient { BaseAddress = Server.HttpAddress };
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        request.Content = json is null ? null : new StringContent(json, Encoding.UTF8, "application/json");
        request.Headers.Authorization = new AuthenticationHeaderValue(
            "Basic",
            Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{Password}"))
        );
        request.Headers.UserAgent.ParseAdd(ApiClient.ConsoleAgent);
        using HttpResponseMessage response = await http.SendAsync(request, Stop);
        return (response.StatusCode, await response.Content.ReadAsStringAsync(Stop));
    }
}
