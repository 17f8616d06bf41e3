using System.Net.Security;
using System.Text;
using System.Text.Json;
using StreamCoord.Gateway.Kafka.Tests;
using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.Logins;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;
using StreamCoord.TestSupport.Security;

[assembly: AssemblyFixture(typeof(SecureSiloFixture))]

namespace StreamCoord.Gateway.Kafka.Tests;

/// <summary>
/// A shared silo that requires authentication and denies anything that no ACL allows. <c>admin</c> is a superuser. Each test uses its own
/// names.
/// </summary>
public sealed class SecureSiloFixture : IAsyncLifetime
{
    private readonly TemporaryDirectory _directory = new();
    private readonly TemporaryDirectory _certificates = new();
    private int _names;

    public SiloProcess Silo { get; private set; } = null!;

    /// <summary>The cluster id in /v3 URLs.</summary>
    public string ClusterId { get; private set; } = "";

    /// <summary>The path of the CA certificate that signed the silo's certificate.</summary>
    public string AuthorityPath => _certificates.Combine("ca.pem");

    /// <summary>Whether the silo starts with <c>--secure</c>.</summary>
    internal bool IsClosed { get; init; }

    /// <summary>The texts in the responses of such a silo.</summary>
    internal List<string> Shown { get; } = [];

    private SslClientAuthenticationOptions Tls => CertificateTrust.Load(AuthorityPath).Apply(new() { TargetHost = "localhost" });

    public async ValueTask InitializeAsync()
    {
        using var authority = new TestAuthority();
        await File.WriteAllTextAsync(AuthorityPath, authority.Pem);
        authority.Issue("CN=silo", _certificates.Combine("silo.pem"), _certificates.Combine("silo.key")).Dispose();
        Silo = await StartAsync();
        using HttpClient http = CreateHttp(IsClosed ? "admin" : null);
        using JsonDocument clusters = JsonDocument.Parse(await http.GetStringAsync("/v3/clusters"));
        ClusterId = clusters.RootElement.GetProperty("data")[0].GetProperty("cluster_id").GetString()!;
    }

    private Task<SiloProcess> StartAsync() =>
        SiloProcess.StartAsync(
            _directory.Path,
            IsClosed ? "--secure" : "--StreamCoord:Kafka:Security=SaslPlaintext",
            "--StreamCoord:Kafka:SaslUsers=admin:admin-secret,alice:alice-secret,bob:bob-secret,"
                + "carol:carol-secret,dave:dave-secret,erin:erin-secret",
            "--StreamCoord:Authorization:Enabled=true",
            "--StreamCoord:Authorization:SuperUsers=User:admin",
            "--StreamCoord:Authorization:AllowIfNoAcl=false",
            "--StreamCoord:ZooKeeper:SaslUsers=admin:admin-secret,carol:carol-secret,dave:dave-secret",
            "--StreamCoord:ZooKeeper:KeeperExtensions=true",
            "--StreamCoord:Orleans:Security=Ssl",
            $"--StreamCoord:Tls:CertificatePath={_certificates.Combine("silo.pem")}",
            $"--StreamCoord:Tls:KeyPath={_certificates.Combine("silo.key")}"
        );

    public async ValueTask DisposeAsync()
    {
        await Silo.DisposeAsync();
        _directory.Dispose();
        _certificates.Dispose();
    }

    /// <summary>Opens an unauthenticated connection.</summary>
    internal Task<KafkaClient> ConnectAsync(string clientId = "test") =>
        IsClosed ? KafkaClient.ConnectAsync(Silo.Kafka, Tls) : KafkaClient.ConnectAsync(Silo.Kafka, clientId);

    internal HttpClient CreateHttp(string? user) =>
        new(new SocketsHttpHandler { SslOptions = Tls })
        {
            BaseAddress = new Uri($"{(IsClosed ? "https" : "http")}://{Silo.Http.BaseAddress!.Authority}"),
            DefaultRequestHeaders =
            {
                Authorization = user is null ? null : new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{user}-secret"))),
            },
        };

    /// <summary>Opens a connection and logs in as a configured user.</summary>
    internal async Task<KafkaClient> LogInAsync(string user, string clientId = "test")
    {
        KafkaClient client = await ConnectAsync(clientId);
        await client.LogInAsync(user, $"{user}-secret");
        return client;
    }

    /// <summary>A unique name. All have the same length, so that a prefixed ACL on one matches no other.</summary>
    internal string NewName() => $"name-{Interlocked.Increment(ref _names):D4}-";
}
