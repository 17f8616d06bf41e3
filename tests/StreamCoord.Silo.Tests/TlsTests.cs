using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;
using StreamCoord.TestSupport.Processes;
using StreamCoord.TestSupport.Security;

namespace StreamCoord.Silo.Tests;

/// <summary>Tests server certificates and client authentication on TLS listeners.</summary>
[RunsIn(TestTier.Soak)]
public sealed class TlsTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly TestAuthority _authority = new();
    private readonly TestAuthority _stranger = new("CN=Stranger");

    public TlsTests()
    {
        Directory.CreateDirectory(PathOf("data"));
        File.WriteAllText(PathOf("ca.pem"), _authority.Pem);
    }

    public void Dispose()
    {
        _authority.Dispose();
        _stranger.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task AChangedCertificate_IsShownToNewConnections_AndABrokenOneIsNot()
    {
        using X509Certificate2 first = Issue();
        await using ITestSilo silo = await StartAsync("--StreamCoord:Kafka:Security=Ssl", "--StreamCoord:Http:Security=Ssl");
        Assert.Equal(first.Thumbprint, await ShownAsync(silo.Kafka));
        Assert.Equal(first.Thumbprint, await ShownAsync(silo.Http.BaseAddress!.Authority));

        using X509Certificate2 second = Issue();
        await UntilShownAsync(silo.Kafka, second.Thumbprint);
        await UntilShownAsync(silo.Http.BaseAddress.Authority, second.Thumbprint);

        Issue(until: DateTimeOffset.UnixEpoch.AddYears(51)).Dispose();
        await Poll.UntilAsync(() => Task.FromResult(silo.Output.Contains("is only valid from", StringComparison.Ordinal)));
        Assert.Equal(second.Thumbprint, await ShownAsync(silo.Kafka));

        await File.WriteAllTextAsync(PathOf("silo.pem"), "no certificate", TestContext.Current.CancellationToken);
        await Poll.UntilAsync(() =>
            Task.FromResult(silo.Output.Contains("cannot be used, and the former certificate stays in use", StringComparison.Ordinal))
        );
        Assert.Equal(second.Thumbprint, await ShownAsync(silo.Kafka));
    }

    [Fact]
    [SupportedOSPlatform("linux")]
    public async Task ACertificateThatEndsSoon_AndAnOpenKey_AreReported()
    {
        Issue(until: TimeProvider.System.GetUtcNow().AddDays(13)).Dispose();
        File.SetUnixFileMode(PathOf("silo.key"), UnixFileMode.UserRead | UnixFileMode.OtherRead);

        await using SiloProcess silo = await SiloProcess.StartAsync(PathOf("data"), CertificateOptions());

        Assert.Contains("Replace its files", silo.Output, StringComparison.Ordinal);
        Assert.Contains($"the private key in {PathOf("silo.key")}", silo.Output, StringComparison.Ordinal);
        Assert.Contains(
            "streamcoord_tls_certificate_left_seconds",
            await silo.Http.GetStringAsync("/metrics", TestContext.Current.CancellationToken),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task AClient_ThatIsUntrusted_IsNotLetIn()
    {
        Issue().Dispose();
        await using ITestSilo silo = await StartAsync(
            "--StreamCoord:Kafka:Security=Ssl",
            "--StreamCoord:Kafka:ClientAuth=Required",
            $"--StreamCoord:Tls:ClientCaPath={PathOf("ca.pem")}"
        );

        Assert.True(await IsLetInAsync(silo.Kafka, _authority));
        Assert.False(await IsLetInAsync(silo.Kafka, _stranger));
        Assert.False(await IsLetInAsync(silo.Kafka, null));
        await silo.WaitForOutputAsync("The certificate CN=client comes from CN=Stranger, which is not trusted.");

        await File.WriteAllTextAsync(PathOf("ca.pem"), "", TestContext.Current.CancellationToken);
        await silo.WaitForOutputAsync("It has no certificate");
        Assert.True(await IsLetInAsync(silo.Kafka, _authority));
    }

    [Fact]
    public async Task AClient_ThatIsOnlyAsked_MayHaveNone()
    {
        Issue().Dispose();
        await using ITestSilo silo = await StartAsync(
            "--StreamCoord:Kafka:Security=Ssl",
            "--StreamCoord:Kafka:ClientAuth=Requested",
            $"--StreamCoord:Tls:ClientCaPath={PathOf("ca.pem")}"
        );

        Assert.True(await IsLetInAsync(silo.Kafka, null));
        Assert.False(await IsLetInAsync(silo.Kafka, _stranger));
    }

    [Fact]
    public async Task Http_IsServedEncrypted()
    {
        Issue().Dispose();
        await using ITestSilo silo = await StartAsync("--StreamCoord:Http:Security=Ssl");
        using var handler = new SocketsHttpHandler();
        handler.SslOptions.CertificateChainPolicy = Trusting();
        using var client = new HttpClient(handler);

        using HttpResponseMessage answer = await client.GetAsync(
            new Uri($"https://{silo.Http.BaseAddress!.Authority}/health/ready"),
            TestContext.Current.CancellationToken
        );

        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
    }

    [Fact]
    public async Task EncryptedListeners_StandBesideThoseForPlainText_AndTakeAnyProtocolByAlpn()
    {
        using X509Certificate2 certificate = Issue();
        await using ITestSilo silo = await StartAsync(
            "--StreamCoord:ZooKeeper:SecureEndpoint=127.0.0.1:0",
            "--StreamCoord:Http:SecureEndpoint=127.0.0.1:0"
        );
        using JsonDocument endpoints = JsonDocument.Parse(
            await File.ReadAllTextAsync(PathOf("data/endpoints.json"), TestContext.Current.CancellationToken)
        );

        string zooKeeper = endpoints.RootElement.GetProperty("zookeeper_secure").GetString()!;
        Assert.Equal("imok", await AskAsync(silo.ZooKeeper, stream => Task.FromResult(stream)));
        Assert.Equal("imok", await AskAsync(zooKeeper, EncryptAsync));
        Assert.Equal(HttpStatusCode.OK, (await silo.Http.GetAsync("/health/ready", TestContext.Current.CancellationToken)).StatusCode);
        Assert.Equal(certificate.Thumbprint, await ShownAsync(endpoints.RootElement.GetProperty("http_secure").GetString()!));
        Assert.Contains(
            $"secureClientPort={zooKeeper.Split(':')[1]}\n",
            await AskAsync(zooKeeper, EncryptAsync, "conf"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task AConnectionToTheSecureZooKeeperPort_IsListedAsSecure()
    {
        CancellationToken stop = TestContext.Current.CancellationToken;
        using X509Certificate2 certificate = Issue();
        await using ITestSilo silo = await StartAsync("--StreamCoord:ZooKeeper:SecureEndpoint=127.0.0.1:0");
        using JsonDocument endpoints = JsonDocument.Parse(await File.ReadAllTextAsync(PathOf("data/endpoints.json"), stop));
        using var connection = new TcpClient();
        await connection.ConnectAsync(IPEndPoint.Parse(endpoints.RootElement.GetProperty("zookeeper_secure").GetString()!), stop);
        await using Stream stream = await EncryptAsync(connection.GetStream());
        // A connect request for a new session: only the length, the timeout (65,536 ms) and the password length are not zero.
        byte[] request = new byte[49];
        (request[3], request[17], request[31]) = (45, 1, 16);
        await stream.WriteAsync(request, stop);
        await stream.ReadExactlyAsync(new byte[4], stop);

        using JsonDocument listed = JsonDocument.Parse(await silo.Http.GetStringAsync("/commands/connections", stop));

        Assert.Empty(listed.RootElement.GetProperty("connections").EnumerateArray());
        Assert.Single(listed.RootElement.GetProperty("secure_connections").EnumerateArray());
    }

    [Theory]
    [InlineData("--StreamCoord:ZooKeeper:SecureEndpoint=127.0.0.1:0", "Tls:CertificatePath")]
    [InlineData("--StreamCoord:Kafka:Security=Ssl", "Tls:CertificatePath")]
    [InlineData("--StreamCoord:Http:Security=Ssl", "Tls:CertificatePath")]
    [InlineData("--StreamCoord:Http:RequiresLogin=true", "Authorization:Enabled")]
    [InlineData("--StreamCoord:Kafka:ClientAuth=Required", "Tls:ClientCaPath")]
    [InlineData("--StreamCoord:Kafka:Security=Tls", "Plaintext, Ssl, SaslPlaintext, SaslSsl")]
    [InlineData("--StreamCoord:Tls:CertificatePath=/nowhere/at-all.pem", "cannot be used")]
    [InlineData("--StreamCoord:Kafka:SaslUsers=alice", "user:password")]
    [InlineData("--StreamCoord:Kafka:SaslUsers=alice:hidden1,alice:hidden2", "each user once")]
    [InlineData("--StreamCoord:Kafka:SaslMechanisms=GSSAPI", "SCRAM-SHA-512")]
    [InlineData("--StreamCoord:Authorization:SuperUsers=admin", "User:name")]
    [InlineData("--StreamCoord:Kafka:PrincipalMappingRules=RULE:a", "RULE:pattern/replacement/")]
    public async Task AStart_ThatCannotBeSecured_IsRefused(string option, string says)
    {
        (int code, string output) = await SiloProcess.RunToExitAsync(PathOf("data"), option);

        Assert.Equal(1, code);
        Assert.Contains(says, output, StringComparison.Ordinal);
        Assert.DoesNotContain("hidden", output, StringComparison.Ordinal);
    }

    private string PathOf(string name) => Path.Combine(_directory.Path, name);

    private X509Certificate2 Issue(DateTimeOffset? until = null) =>
        _authority.Issue("CN=localhost", PathOf("silo.pem"), PathOf("silo.key"), until);

    private Task<ITestSilo> StartAsync(params string[] options) =>
        InProcessSilo.StartAsync(PathOf("data"), [.. CertificateOptions(), .. options]);

    private string[] CertificateOptions() =>
        [$"--StreamCoord:Tls:CertificatePath={PathOf("silo.pem")}", $"--StreamCoord:Tls:KeyPath={PathOf("silo.key")}"];

    private X509ChainPolicy Trusting()
    {
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.Add(X509Certificate2.CreateFromPem(_authority.Pem));
        return policy;
    }

    private async Task<string> ShownAsync(string endpoint)
    {
        using var connection = new TcpClient();
        await connection.ConnectAsync(IPEndPoint.Parse(endpoint), TestContext.Current.CancellationToken);
        await using var tls = new SslStream(connection.GetStream());
        await tls.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions { TargetHost = "localhost", CertificateChainPolicy = Trusting() },
            TestContext.Current.CancellationToken
        );
        return ((X509Certificate2)tls.RemoteCertificate!).Thumbprint;
    }

    private static async Task<string> AskAsync(string endpoint, Func<Stream, Task<Stream>> encrypt, string word = "ruok")
    {
        using var connection = new TcpClient();
        await connection.ConnectAsync(IPEndPoint.Parse(endpoint), TestContext.Current.CancellationToken);
        await using Stream stream = await encrypt(connection.GetStream());
        await stream.WriteAsync(Encoding.ASCII.GetBytes(word), TestContext.Current.CancellationToken);
        using var reader = new StreamReader(stream);
        return await reader.ReadToEndAsync(TestContext.Current.CancellationToken);
    }

    private async Task<Stream> EncryptAsync(Stream stream)
    {
        var tls = new SslStream(stream);
        await tls.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions
            {
                TargetHost = "localhost",
                CertificateChainPolicy = Trusting(),
                ApplicationProtocols = [new SslApplicationProtocol("zookeeper")],
            },
            TestContext.Current.CancellationToken
        );
        return tls;
    }

    private Task UntilShownAsync(string endpoint, string thumbprint) =>
        Poll.UntilAsync(async () => await ShownAsync(endpoint) == thumbprint);

    /// <summary>Whether a client with a certificate from the given CA gets an ApiVersions response.</summary>
    private async Task<bool> IsLetInAsync(string endpoint, TestAuthority? authority)
    {
        using X509Certificate2? own = authority?.Issue("CN=client", PathOf("client.pem"), PathOf("client.key"));
        using X509Certificate2? withKey = own is null
            ? null
            : X509Certificate2.CreateFromPemFile(PathOf("client.pem"), PathOf("client.key"));
        using var connection = new TcpClient();
        await connection.ConnectAsync(IPEndPoint.Parse(endpoint), TestContext.Current.CancellationToken);
        await using var tls = new SslStream(connection.GetStream());
        try
        {
            await tls.AuthenticateAsClientAsync(
                new SslClientAuthenticationOptions
                {
                    TargetHost = "localhost",
                    CertificateChainPolicy = Trusting(),
                    ClientCertificates = withKey is null ? null : [withKey],
                },
                TestContext.Current.CancellationToken
            );
            await tls.WriteAsync(new byte[] { 0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 0xff, 0xff }, TestContext.Current.CancellationToken);
            return await tls.ReadAtLeastAsync(new byte[4], 4, throwOnEndOfStream: false, TestContext.Current.CancellationToken) == 4;
        }
        catch (Exception failure) when (failure is AuthenticationException or IOException)
        {
            return false;
        }
    }
}
