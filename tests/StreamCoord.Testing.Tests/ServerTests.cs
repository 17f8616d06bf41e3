using System.Net;
using System.Net.Sockets;
using StreamCoord.Server;
using StreamCoord.TestSupport;

namespace StreamCoord.Testing.Tests;

public sealed class ServerTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task ServersInOneProcess_ShareNothing_AndCleanUp()
    {
        string[] directories = await Task.WhenAll(
            Enumerable
                .Range(0, 4)
                .Select(async i =>
                {
                    await using StreamCoordServer server = await StreamCoordServer.StartAsync(cancellationToken: Stop);
                    Assert.Equal(0, await server.ProduceAsync("same", $"{i}"));
                    Assert.Equal([$"{i}"], server.Consume("same", 1));
                    using var http = new HttpClient { BaseAddress = server.HttpAddress };
                    Assert.Contains(server.ClusterId, await http.GetStringAsync("/v3/clusters", Stop), StringComparison.Ordinal);

                    using var zooKeeper = new TcpClient();
                    await zooKeeper.ConnectAsync(IPEndPoint.Parse(server.ZooKeeperConnectionString), Stop);
                    await zooKeeper.GetStream().WriteAsync("srvr"u8.ToArray(), Stop);
                    Assert.Contains(
                        "Mode: standalone",
                        await new StreamReader(zooKeeper.GetStream()).ReadToEndAsync(Stop),
                        StringComparison.Ordinal
                    );
                    return server.DataDirectory;
                })
        );

        Assert.DoesNotContain(directories, Directory.Exists);
    }

    [Fact]
    public async Task ANamedDirectory_IsLockedWhileInUse_AndKept()
    {
        using var directory = new TemporaryDirectory();
        var options = new StreamCoordServerOptions { DataDirectory = directory.Path };
        await using StreamCoordServer first = await StreamCoordServer.StartAsync(options, Stop);
        await first.ProduceAsync("kept", "value");
        Assert.Contains("is in use by process", (await RefusedAsync(options))[0], StringComparison.Ordinal);
        await first.DisposeAsync();

        await using StreamCoordServer second = await StreamCoordServer.StartAsync(options, Stop);

        Assert.Equal(["value"], second.Consume("kept", 1));
    }

    [Fact]
    public async Task APortInUse_IsReportedWithTheLog_AndLeavesNoDirectory()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();

        string[] lines = await RefusedAsync(new() { Settings = { ["Kafka:Endpoint"] = $"{taken.LocalEndpoint}" } });

        Assert.Contains($"{taken.LocalEndpoint}, is in use", lines[0], StringComparison.Ordinal);
        Assert.StartsWith("Starting in ", lines[2], StringComparison.Ordinal);
        Assert.False(Directory.Exists(lines[2]["Starting in ".Length..^1]));
    }

    [Fact]
    public async Task AnUnknownOption_NamesTheNearestOne() =>
        Assert.Contains(
            "Topics:AutoCreate",
            (await RefusedAsync(new() { Settings = { ["Topic:AutoCreate"] = "false" } }))[0],
            StringComparison.Ordinal
        );

    [Fact]
    public async Task TheBuilder_PreparesRecordsAndZNodes()
    {
        await using StreamCoordServer server = await new StreamCoordServerBuilder()
            .WithTopic("prices", 1, ("cleanup.policy", "compact"))
            .WithRecords("prices", ("apple", "2"), ("pear", "3"))
            .WithZNode("/app/config", "blue")
            .StartAsync(Stop);

        Assert.Equal(["2", "3"], server.Consume("prices", 2));
        using var http = new HttpClient { BaseAddress = server.HttpAddress };
        Assert.Contains("\"blue\"", await http.GetStringAsync("/v1/znodes/app/config", Stop), StringComparison.Ordinal);
    }

    [Fact]
    public async Task TheBuilder_ReportsARejectedTopic()
    {
        StreamCoordServerBuilder builder = new StreamCoordServerBuilder().WithTopic("t", 1, ("retention.ms", "soon"));

        InvalidOperationException failure = await Assert.ThrowsAsync<InvalidOperationException>(() => builder.StartAsync(Stop));

        Assert.Contains("retention.ms", failure.Message, StringComparison.Ordinal);
    }

    private static async Task<string[]> RefusedAsync(StreamCoordServerOptions options) =>
        (await Assert.ThrowsAsync<StreamCoordStartException>(() => StreamCoordServer.StartAsync(options, Stop))).Message.Split(
            Environment.NewLine
        );
}
