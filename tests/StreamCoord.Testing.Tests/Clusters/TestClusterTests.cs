using Microsoft.Extensions.DependencyInjection;
using Orleans.TestingHost;
using StreamCoord.Client;
using StreamCoord.Grains;
using StreamCoord.TestSupport;

#pragma warning disable xUnit1051 // Apps make most of these calls without a token.

namespace StreamCoord.Testing.Tests.Clusters;

public sealed class TestClusterTests
{
    private readonly string _root = $"/{Guid.NewGuid():n}";

    [Fact]
    public async Task OneSilo_KeepsItsDataAndWatchesOverARestart_BesideGrainsWithItsNames()
    {
        string? data = null;
        InProcessTestClusterBuilder builder = new InProcessTestClusterBuilder(1).AddStreamCoord(options =>
            data = options.Settings["DataDirectory"]
        );
        builder.Options.ConfigureFileLogging = false;
        await using (InProcessTestCluster cluster = builder.Build())
        {
            await cluster.DeployAsync();
            RecordPosition at = await cluster.Client.GetGrain<ITopic>("orders").Produce(new("a", "b"));
            await cluster.Client.GetGrain<IRecorderGrain>(_root).Follow();

            InProcessSiloHandle? again = await cluster.RestartSiloAsync(cluster.Silos[0]);

            IGrainFactory grains = again!.ServiceProvider.GetRequiredService<IGrainFactory>();
            await again.ServiceProvider.GetRequiredService<Server.StreamCoordStatus>().Ready;
            Assert.Equal("b", (await grains.GetPartition(at).Consume(0)).Records[0].ValueText);
            Assert.Equal("topic", await grains.GetGrain<INamedGrain>("orders", typeof(TopicGrain).FullName).GetGrainType());
            await grains.GetGrain<IZNode>(_root).Create();
            await Poll.UntilAsync(() => RecorderGrain.EventsOf(_root) is [{ Kind: ZNodeEventKind.Created }]);
        }
        Assert.False(Directory.Exists(Path.GetDirectoryName(data)));
    }

    [Theory, RunsIn(TestTier.Soak)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task TheOlderBuilder_WorksToo(short silos)
    {
        var builder = new TestClusterBuilder(silos) { Options = { ConfigureFileLogging = false } };
        await using TestCluster cluster = builder.AddStreamCoord().Build();
        await cluster.DeployAsync();

        RecordPosition at = await cluster.Client.GetGrain<ITopic>("orders").Produce(new("a", "b"));

        Assert.Equal("b", (await cluster.Client.GetPartition(at).Consume(0)).Records[0].ValueText);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AGrainsWatch_MissesNothing_WhenItsSiloIsKilled()
    {
        var builder = new InProcessTestClusterBuilder(3) { Options = { ConfigureFileLogging = false } };
        await using InProcessTestCluster cluster = builder.AddStreamCoord().Build();
        await cluster.DeployAsync();
        var client = cluster.Silos[0].ServiceProvider.GetRequiredService<StreamCoordClient>();
        int leader = (await client.Topics.FindAsync("__znodes"))!.Partitions[0].Leader.Value;
        IGrainFactory grains = cluster.Silos[leader % 3].ServiceProvider.GetRequiredService<IGrainFactory>();
        await grains.GetGrain<IRecorderGrain>(_root).Follow();
        List<string> created = [_root, await grains.GetGrain<IZNode>($"{_root}/before").Create()];

        await cluster.KillSiloAsync(cluster.Silos[leader - 1]);
        for (int i = 0; i < 20; i++)
        {
            IZNode next = grains.GetGrain<IZNode>($"{_root}/{i}");
            await Poll.UntilAsync(async () =>
                await next.Exists() || await Record.ExceptionAsync(() => next.Create()) is not ZNodeException
            );
            created.Add($"{_root}/{i}");
        }

        await Poll.UntilAsync(() => RecorderGrain.EventsOf(_root).Select(change => change.Path).Distinct().SequenceEqual(created));
    }
}
