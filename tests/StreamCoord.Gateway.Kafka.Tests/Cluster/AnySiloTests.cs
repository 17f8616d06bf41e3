using System.Text.Json.Nodes;
using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Gateway.Kafka.Tests.Cluster;

/// <summary>What one silo of a quorum cluster has given a client is valid on the others.</summary>
[RunsIn(TestTier.Soak)]
public sealed class AnySiloTests : IAsyncLifetime
{
    private readonly TemporaryDirectory _directory = new();
    private SiloProcess[] _silos = [];

    public async ValueTask InitializeAsync()
    {
        string nodes = QuorumAddresses.Choose(3);
        _silos =
        [
            .. Enumerable
                .Range(1, 3)
                .Select(node =>
                    SiloProcess.Launch(
                        _directory.Combine($"data{node}"),
                        $"--StreamCoord:Cluster:Nodes={nodes}",
                        $"--StreamCoord:NodeId={node}",
                        "--StreamCoord:Kafka:Security=SaslPlaintext",
                        "--StreamCoord:Kafka:SaslUsers=alice:secret"
                    )
                ),
        ];
        await Task.WhenAll(_silos.Select((silo, i) => silo.AwaitServingAsync(_directory.Combine($"data{i + 1}"))));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (SiloProcess silo in _silos)
        {
            await silo.DisposeAsync();
        }
        _directory.Dispose();
    }

    [Fact]
    public async Task Tokens_AndTheIdsOfSubscriptions_AreAcceptedEverywhere()
    {
        await using KafkaClient first = await LogInAsync(0);
        await using KafkaClient second = await LogInAsync(1);
        for (int i = 0; i < 10; i++)
        {
            CreateDelegationTokenResponse token = await first.CreateTokenAsync();
            await using KafkaClient job = await KafkaClient.ConnectAsync(_silos[2].Kafka);
            Assert.Equal(ErrorCode.None, await job.TryLogInAsync(token));

            Assert.Equal(ErrorCode.None, await second.ExpireAsync(token, -1));
            await Assert.ThrowsAnyAsync<IOException>(() => Poll.ForAsync(() => job.GetOrderAsync(), _ => false));
        }

        await first.SubscribeAsync("all", ("metrics", "*"));
        GetTelemetrySubscriptionsResponse order = await first.GetOrderAsync();
        await Poll.ForAsync(() => second.PushAsync(order), error => error == ErrorCode.None);

        JsonNode clients = JsonNode.Parse(await _silos[2].Http.GetStringAsync("/v1/clients", TestContext.Current.CancellationToken))!;
        Assert.Equal("alice", $"{Assert.Single(clients["items"]!.AsArray())!["user"]}");
    }

    private async Task<KafkaClient> LogInAsync(int index)
    {
        KafkaClient client = await KafkaClient.ConnectAsync(_silos[index].Kafka);
        await client.LogInAsync("alice", "secret");
        return client;
    }
}
