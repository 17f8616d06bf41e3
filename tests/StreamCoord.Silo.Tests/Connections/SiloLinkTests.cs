using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using StreamCoord.Grains.Storage;
using StreamCoord.TestSupport.Databases;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Silo.Tests.Connections;

/// <summary>Tests TLS and authentication between silos, and enabling them without downtime.</summary>
public sealed class SiloLinkTests(PostgreSqlServer server) : IDisposable
{
    private readonly SecureSilos _silos = new();

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public void Dispose() => _silos.Dispose();

    [Theory, RunsIn(TestTier.Soak)]
    [InlineData("Ssl", "Ssl")]
    [InlineData("Plaintext", "AcceptSsl")]
    [InlineData("AcceptSsl", "PreferSsl")]
    [InlineData("PreferSsl", "Ssl")]
    public async Task TwoSilos_AreOneCluster_AtEachStepFromPlaintextToSsl(string first, string second)
    {
        string database = await server.CreateDatabaseAsync(Schema());
        await using ITestSilo one = await StartAsync(1, database, first);
        await using ITestSilo two = await StartAsync(2, database, second);

        using HttpResponseMessage created = await one.Http.PostAsync(
            await TopicsAsync(one),
            new StringContent("""{"topic_name":"both","partitions_count":4,"replication_factor":2}""", null, "application/json"),
            Cancelled
        );
        Assert.Equal(HttpStatusCode.Created, created.StatusCode);
        foreach (ITestSilo silo in new[] { one, two })
        {
            await silo.WaitForOutputAsync("Opened a connection for pushes");
            // Acknowledged by both.
            using HttpResponseMessage written = await silo.Http.PutAsync(
                "/v1/topics/both/records:import",
                new StringContent("a\nb\nc\nd\ne\nf\n"),
                Cancelled
            );
            Assert.Equal(HttpStatusCode.OK, written.StatusCode);
            // No silo call was mistaken for an application call.
            string refused = string.Join("\n", silo.Output.Split("\n").Where(IsRefusal));
            Assert.True(refused.Length == 0, refused);
        }
    }

    [Fact]
    public async Task AConnectionForPushes_WithoutTheSilosKey_IsClosed()
    {
        await using ITestSilo silo = await _silos.StartAsync("data");
        using TcpClient connection = await ConnectAsync();

        await connection.GetStream().WriteAsync((byte[])[.. "PUSH"u8, .. new byte[16], 13, .. "127.0.0.1:1@1"u8], Cancelled);

        await Assert.ThrowsAnyAsync<IOException>(() => connection.GetStream().ReadExactlyAsync(new byte[1], Cancelled).AsTask());
    }

    [Fact]
    public async Task WhatDoesNotKnowTheSecret_IsNoSilo_WhateverCertificateItHas()
    {
        await using ITestSilo silo = await _silos.StartAsync("data", "--StreamCoord:Orleans:Security=Ssl");
        (string certificate, string key) = _silos.Issue("CN=silo");
        using TcpClient connection = await ConnectAsync();
        await using var tls = new SslStream(connection.GetStream());
        using X509Certificate2 own = X509Certificate2.CreateFromPemFile(certificate, key);
        await tls.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions
            {
                TargetHost = "localhost",
                ClientCertificates = [own],
                CertificateChainPolicy = _silos.Trust(),
            },
            Cancelled
        );
        byte[] challenge = new byte[32];
        await tls.ReadExactlyAsync(challenge, Cancelled);

        await tls.WriteAsync(new byte[64], Cancelled);

        try
        {
            Assert.Equal(0, await tls.ReadAtLeastAsync(new byte[1], 1, throwOnEndOfStream: false, Cancelled));
        }
        catch (IOException)
        {
            // The silo has aborted the connection.
        }
        await silo.WaitForOutputAsync("failed to authenticate with the cluster secret");
    }

    [Theory]
    [InlineData("Orleans:Security=Ssl", "StreamCoord:Tls:CertificatePath")]
    [InlineData("Orleans:Security=Tls", "Plaintext, AcceptSsl, PreferSsl, Ssl")]
    [InlineData("Orleans:ClientAuth=Required", "StreamCoord:Orleans:Security=Ssl")]
    [InlineData("Orleans:ClusterSecret=hidden", "32 characters or more")]
    [InlineData(
        "Authorization:Enabled=true Orleans:SiloEndpoint=192.0.2.1:11111",
        "Set StreamCoord:Orleans:Security=Ssl with StreamCoord:Tls:CertificatePath and StreamCoord:Orleans:ClusterSecret; or"
    )]
    [InlineData("Authorization:Enabled=true Orleans:GatewayEndpoint=192.0.2.1:30000", "StreamCoord:Orleans:TrustNetwork=true")]
    public async Task AStart_ThatCannotBeSecured_IsRefused(string options, string says)
    {
        (int code, string output) = await SiloProcess.RunToExitAsync(
            _silos.PathOf("data"),
            [.. options.Split(' ').Select(option => $"--StreamCoord:{option}")]
        );

        Assert.Equal(1, code);
        Assert.Contains(says, output, StringComparison.Ordinal);
        Assert.DoesNotContain("hidden", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task AClusterWithTls_NeedsASecret()
    {
        (int code, string output) = await SiloProcess.RunToExitAsync(
            _silos.PathOf("data"),
            [.. _silos.Certificate, "--StreamCoord:Cluster:ConnectionString=Host=unused", "--StreamCoord:Orleans:Security=Ssl"]
        );

        Assert.Equal(1, code);
        Assert.Contains("StreamCoord:Orleans:ClusterSecret", output, StringComparison.Ordinal);
    }

    private static bool IsRefusal(string line) =>
        line.Contains("which only silos may", StringComparison.Ordinal) || line.Contains("has not logged in", StringComparison.Ordinal);

    private static IEnumerable<string> Schema() =>
        typeof(Database)
            .Assembly.GetManifestResourceNames()
            .Where(name => name.StartsWith("db/postgresql/", StringComparison.Ordinal))
            .Order(StringComparer.Ordinal)
            .Select(Read);

    private static string Read(string resource)
    {
        using var reader = new StreamReader(typeof(Database).Assembly.GetManifestResourceStream(resource)!);
        return reader.ReadToEnd();
    }

    private static async Task<string> TopicsAsync(ITestSilo silo)
    {
        using JsonDocument clusters = JsonDocument.Parse(await silo.Http.GetStringAsync("/v3/clusters", Cancelled));
        return $"/v3/clusters/{clusters.RootElement.GetProperty("data")[0].GetProperty("cluster_id").GetString()}/topics";
    }

    private async Task<TcpClient> ConnectAsync()
    {
        var connection = new TcpClient();
        using JsonDocument endpoints = JsonDocument.Parse(
            await File.ReadAllTextAsync(Path.Combine(_silos.PathOf("data"), "endpoints.json"), Cancelled)
        );
        await connection.ConnectAsync(IPEndPoint.Parse(endpoints.RootElement.GetProperty("silo").GetString()!), Cancelled);
        return connection;
    }

    private Task<ITestSilo> StartAsync(int node, string database, string security) =>
        _silos.StartAsync(
            $"data{node}",
            $"--StreamCoord:NodeId={node}",
            $"--StreamCoord:Cluster:ConnectionString={PostgreSqlServer.Pooled(database)}",
            $"--StreamCoord:Orleans:Security={security}",
            $"--StreamCoord:Orleans:ClusterSecret={SecureSilos.Secret}",
            "--StreamCoord:Authorization:Enabled=true",
            "--StreamCoord:Authorization:AllowIfNoAcl=true"
        );
}
