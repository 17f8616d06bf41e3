using StreamCoord.Conformance.Tests.Kafka;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Conformance.Tests.ZooKeeper.Clients;

/// <summary>Tests SASL DIGEST-MD5 authentication as ZooKeeper implements it.</summary>
public sealed class SaslTests : IAsyncLifetime
{
    private readonly TemporaryDirectory _directory = new();
    private ITestSilo? _silo;

    public async ValueTask InitializeAsync() =>
        _silo = await InProcessSilo.StartAsync(_directory.Combine("data"), "--StreamCoord:ZooKeeper:SaslUsers=bob:secret");

    public async ValueTask DisposeAsync()
    {
        if (_silo is not null)
        {
            await _silo.DisposeAsync();
        }
        _directory.Dispose();
    }

    [Fact]
    public async Task Kazoo_Authenticates()
    {
        string[] lines = await ClientProgram.RunAsync(
            [],
            "/usr/bin/python3",
            Path.Combine(AppContext.BaseDirectory, "kazoo_sasl.py"),
            _silo!.ZooKeeper,
            "bob",
            "secret",
            "wrong"
        );

        Assert.Equal(["mine", "NoAuth", "AuthFailed"], lines);
    }

    [Fact]
    public async Task TheJavaClient_GetsAnErrorForAWrongPassword()
    {
        string login = _directory.Combine("wrong.conf");
        await File.WriteAllTextAsync(
            login,
            "Client { org.apache.zookeeper.server.auth.DigestLoginModule required username=\"bob\" password=\"wrong\"; };",
            TestContext.Current.CancellationToken
        );
        await using var client = new ZooKeeperCli(_silo!.ZooKeeper, login);
        await client.WaitForEventsAsync(2);

        Assert.Contains(client.Events, line => line.Contains("state:AuthFailed", StringComparison.Ordinal));
    }

    [Fact]
    public async Task TheJavaClient_Authenticates()
    {
        string login = _directory.Combine("login.conf");
        await File.WriteAllTextAsync(
            login,
            "Client { org.apache.zookeeper.server.auth.DigestLoginModule required username=\"bob\" password=\"secret\"; };",
            TestContext.Current.CancellationToken
        );
        await using var client = new ZooKeeperCli(_silo!.ZooKeeper, login);
        await client.WaitForEventsAsync(2);

        Assert.Contains(client.Events, line => line.Contains("state:SaslAuthenticated", StringComparison.Ordinal));
        Assert.Contains("sasl: bob", await client.RunAsync("whoami"));
        Assert.Equal(0, await client.QuitAsync());
    }
}
