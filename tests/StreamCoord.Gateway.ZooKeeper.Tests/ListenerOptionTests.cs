using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using StreamCoord.Gateway.ZooKeeper.Tests.Client;
using StreamCoord.Protocol.ZooKeeper;
using StreamCoord.Protocol.ZooKeeper.Messages;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;
using StreamCoord.TestSupport.Processes;
using StreamCoord.TestSupport.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.ZooKeeper.Tests;

/// <summary>Tests the listener options.</summary>
[RunsIn(TestTier.Gate)]
public sealed class ListenerOptionTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task OneConnectionMoreThanAnAddressMayHave_IsClosed_UntilAnotherHasGone()
    {
        await using ITestSilo silo = await InProcessSilo.StartAsync(
            _directory.Path,
            "--StreamCoord:ZooKeeper:MaxClientConnections=2",
            "--StreamCoord:ZooKeeper:FourLetterWords=srvr"
        );
        await using ZooKeeperClient first = await ConnectAsync(silo);
        await using ZooKeeperClient second = await ConnectAsync(silo);
        Assert.Equal(0, await ReadFromAnotherAsync(silo));
        await first.AskAsync(OpCode.CloseSession, default(EmptyRecord));
        await first.ReadToEndAsync();

        Assert.Equal("ruok is not executed because it is not in the whitelist.\n", await AskWhenThereIsRoomAsync(silo, "ruok"));
        await second.PingAsync();
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task TheFirstClientOfASilo_GetsItsAnswer_AfterClosingItsSendingSide()
    {
        await using SiloProcess silo = await SiloProcess.StartAsync(_directory.Path);
        using var client = new TcpClient();
        // Synchronous, so that the half-close arrives while the silo still sets up the connection.
        client.Connect(IPEndPoint.Parse(silo.ZooKeeper));
        using var answer = new StreamReader(client.GetStream());
        client.Client.Send("ruok"u8);
        client.Client.Shutdown(SocketShutdown.Send);

        Assert.Equal("imok", await answer.ReadToEndAsync(TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task AClientThatSaysNothing_LosesItsConnection()
    {
        await using ITestSilo silo = await InProcessSilo.StartAsync(_directory.Path, "--StreamCoord:ZooKeeper:ConnectMs=200");
        await using ZooKeeperClient silent = await ZooKeeperClient.DialAsync(silo.ZooKeeper);
        await silent.SendBytesAsync(new byte[] { 0, 0, 0 });

        Assert.Equal(0, await silent.ReadToEndAsync());
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ACertificate_IsItsClientsIdentity()
    {
        using var authority = new TestAuthority();
        string authorities = Path.Combine(_directory.Path, "ca.pem");
        await File.WriteAllTextAsync(authorities, authority.Pem, TestContext.Current.CancellationToken);
        (string Certificate, string Key) server = Issue(authority, "CN=silo", "server");
        (string Certificate, string Key) alice = Issue(authority, "CN=alice, O=Example", "alice");
        await using ITestSilo silo = await InProcessSilo.StartAsync(
            Path.Combine(_directory.Path, "data"),
            "--StreamCoord:ZooKeeper:Security=Ssl",
            "--StreamCoord:ZooKeeper:ClientAuth=Requested",
            $"--StreamCoord:Tls:CertificatePath={server.Certificate}",
            $"--StreamCoord:Tls:KeyPath={server.Key}",
            $"--StreamCoord:Tls:ClientCaPath={authorities}"
        );
        using var withKey = X509Certificate2.CreateFromPemFile(alice.Certificate, alice.Key);
        await using ZooKeeperClient known = await ZooKeeperClient.DialTlsAsync(silo.ZooKeeper, withKey);
        await using ZooKeeperClient unknown = await ZooKeeperClient.DialTlsAsync(silo.ZooKeeper, null);
        await known.ConnectAsync(10_000);
        await unknown.ConnectAsync(10_000);
        await known.AskAsync(
            OpCode.Create,
            new CreateRequest("/hers", null, [new AclEntry(ZNodePermissions.All, "x509", "CN=alice,O=Example")], 0)
        );

        Assert.Contains(
            new AuthIdentity("x509", "CN=alice,O=Example"),
            (await known.AskAsync(OpCode.WhoAmI, default(EmptyRecord))).Body<WhoAmIResponse>().Identities!
        );
        Assert.Equal(ZNodeError.Ok, (await known.AskAsync(OpCode.GetData, new GetDataRequest("/hers", false))).Error);
        (await unknown.AskAsync(OpCode.GetData, new GetDataRequest("/hers", false))).AssertError(ZNodeError.NoAuth);
    }

    private static async Task<long> ReadFromAnotherAsync(ITestSilo silo)
    {
        try
        {
            await using ZooKeeperClient another = await ZooKeeperClient.DialAsync(silo.ZooKeeper);
            return await another.ReadToEndAsync();
        }
        catch (SocketException)
        {
            return 0; // Closed before the connect call completed.
        }
    }

    private static async Task<ZooKeeperClient> ConnectAsync(ITestSilo silo)
    {
        ZooKeeperClient client = await ZooKeeperClient.DialAsync(silo.ZooKeeper);
        await client.ConnectAsync(10_000);
        return client;
    }

    // The silo frees a connection slot shortly after the client sees the close.
    private static async Task<string> AskWhenThereIsRoomAsync(ITestSilo silo, string word)
    {
        string answer = "";
        while (answer.Length == 0)
        {
            try
            {
                answer = await FourLetterWordTests.AskAsync(silo.ZooKeeper, word);
            }
            catch (IOException)
            {
                // Closed before the word was read.
            }
        }
        return answer;
    }

    private (string Certificate, string Key) Issue(TestAuthority authority, string subject, string name)
    {
        (string certificate, string key) = (Path.Combine(_directory.Path, $"{name}.pem"), Path.Combine(_directory.Path, $"{name}.key"));
        authority.Issue(subject, certificate, key).Dispose();
        return (certificate, key);
    }
}
