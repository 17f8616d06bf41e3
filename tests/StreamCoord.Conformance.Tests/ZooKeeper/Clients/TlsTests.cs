using StreamCoord.Conformance.Tests.Kafka;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;
using StreamCoord.TestSupport.Processes;
using StreamCoord.TestSupport.Security;

namespace StreamCoord.Conformance.Tests.ZooKeeper.Clients;

/// <summary>Tests unmodified kazoo over TLS. The certificate's subject is the client's identity.</summary>
public sealed class TlsTests : IAsyncLifetime
{
    private readonly TemporaryDirectory _directory = new();
    private readonly TestAuthority _authority = new();
    private ITestSilo? _silo;

    public async ValueTask InitializeAsync()
    {
        foreach (string name in (string[])["localhost", "alice", "bob"])
        {
            _authority.Issue($"CN={name}", PemOf(name), KeyOf(name)).Dispose();
        }
        await File.WriteAllTextAsync(PemOf("ca"), _authority.Pem);
        _silo = await InProcessSilo.StartAsync(
            _directory.Combine("data"),
            "--StreamCoord:ZooKeeper:Security=Ssl",
            "--StreamCoord:ZooKeeper:ClientAuth=Required",
            $"--StreamCoord:Tls:CertificatePath={PemOf("localhost")}",
            $"--StreamCoord:Tls:KeyPath={KeyOf("localhost")}",
            $"--StreamCoord:Tls:ClientCaPath={PemOf("ca")}"
        );
    }

    public async ValueTask DisposeAsync()
    {
        if (_silo is not null)
        {
            await _silo.DisposeAsync();
        }
        _authority.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task ACertificate_IdentifiesAClient()
    {
        string[] lines = await ClientProgram.RunAsync(
            [],
            "/usr/bin/python3",
            Path.Combine(AppContext.BaseDirectory, "kazoo_tls.py"),
            _silo!.ZooKeeper,
            PemOf("ca"),
            "CN=alice",
            PemOf("alice"),
            KeyOf("alice"),
            PemOf("bob"),
            KeyOf("bob")
        );

        Assert.Equal(["mine", "NoAuth"], lines);
    }

    [Fact]
    public async Task TheTool_ReadsOverTls_FromATrustedServer()
    {
        await File.WriteAllLinesAsync(
            PemOf("both"),
            [.. File.ReadLines(PemOf("bob")), .. File.ReadLines(KeyOf("bob"))],
            TestContext.Current.CancellationToken
        );
        string[] compare = ["znodes", "compare", $"tls://{_silo!.ZooKeeper}", $"tls://{_silo.ZooKeeper}"];
        (string trust, string identity) = ($"--zookeeper-cacert={PemOf("ca")}", $"--zookeeper-cert={PemOf("both")}");
        await ImportTests.RunAsync(_silo, "znodes", "create", "/a");

        Assert.StartsWith("Compared 1 znode: 0", (await ImportTests.RunAsync(_silo, [.. compare, trust, identity])).Out);
        Assert.Contains("certificate", (await ImportTests.RunAsync(_silo, [.. compare, identity])).Error);
        Assert.Contains("No ZooKeeper server is reachable", (await ImportTests.RunAsync(_silo, [.. compare, trust])).Error);
    }

    private string PemOf(string name) => _directory.Combine($"{name}.pem");

    private string KeyOf(string name) => _directory.Combine($"{name}.key");
}
