using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using StreamCoord.Client;
using StreamCoord.Grains.Topics;
using StreamCoord.Partitions;
using StreamCoord.Server;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Silo.Tests.Connections;

/// <summary>Calls silos whose apps no ACL restricts.</summary>
public sealed class SiloOnlyCallTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("Plaintext", false)]
    [InlineData("PreferSsl", true)]
    [InlineData("Ssl", false)]
    public async Task AnApp_CannotActAsASilo(string security, bool hasAuthorization)
    {
        using var files = new SecureSilos();
        var options = new StreamCoordServerOptions();
        (options.Settings["Tls:CertificatePath"], options.Settings["Tls:KeyPath"]) = (files.PathOf("silo.pem"), files.PathOf("silo.key"));
        (options.Settings["Orleans:Security"], options.Settings["Authorization:Enabled"]) = (security, $"{hasAuthorization}");
        await using StreamCoordServer server = await StreamCoordServer.StartAsync(options, Stop);
        Dictionary<string, string> configs = new() { [TopicConfigs.Protected] = "true" };
        await server.Client.Topics.CreateAsync("orders", 1, configs: configs, cancellationToken: Stop);
        await server.Client.Topic<int, string>("orders").ProduceAsync(1, "kept", Stop);
        using IHost app = await ConnectAsync(server, security == "Ssl" ? files.PathOf("ca.pem") : null);
        var grains = app.Services.GetRequiredService<IGrainFactory>();
        TopicId id = (await grains.GetGrain<ITopicGrain>("orders").Describe()).Topic!.TopicId;
        IPartitionGrain partition = grains.GetGrain<IPartitionGrain>("orders/0");
        var fetch = new FetchRequest(Offset.Zero, 1_000, 0);
        RecordData batch = (await partition.Fetch(fetch)).Data;

        Func<Task>[] calls =
        [
            () => partition.Remove(id),
            partition.BeginTerm,
            () => partition.WriteMarker(new ProducerMarker(1, 0, IsCommit: true, 0)),
            grains.GetGrain<IPartitionGrain>(GrainId.Create("led-partition", "1/orders/0")).Describe,
            grains.GetGrain<IZNodeTreeGrain>($"1/{IZNodeTreeGrain.TreeName}").GetTerm,
            grains.GetGrain<ITopicKeeperGrain>("orders").FinishDeletion,
        ];
        foreach (Func<Task> call in calls)
        {
            Assert.StartsWith("Only silos may", (await Assert.ThrowsAsync<UnauthorizedAccessException>(call)).Message);
        }
        AppendReply asLeader = await partition.Append(new AppendRequest(batch, RequiredAcks.All, new LeaderEpoch(0)));
        FetchReply tree = await grains.GetGrain<IPartitionGrain>($"{IZNodeTreeGrain.TreeName}/0").Fetch(fetch);

        Assert.Equal((ErrorCode.ClusterAuthorizationFailed, ErrorCode.TopicAuthorizationFailed), (asLeader.Error, tree.Error));
        Assert.Equal(new Offset(1), (await partition.Fetch(fetch)).HighWatermark);
        await AssertIsNotTheServiceAsync(server, grains);
        await app.StopAsync(Stop);
    }

    private static async Task AssertIsNotTheServiceAsync(StreamCoordServer server, IGrainFactory grains)
    {
        AclEntry owner = new(ZNodePermissions.All, "digest", $"owner:{Convert.ToBase64String(new byte[20])}");
        var tree = server.Services.GetRequiredService<ICoordination>();
        Assert.True((await tree.RequestAsync(ZNodeCaller.Service, new CreateOperation("/private", null, [owner]))).IsOk);

        ZNodeReply read = await grains
            .GetGrain<IZNodeGrain>("/private")
            .Read(ZNodeCaller.Service, new GetDataOperation("/private"), default);

        Assert.Equal(ZNodeError.NoAuth, read.Error);
    }

    private static async Task<IHost> ConnectAsync(StreamCoordServer server, string? authority)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleansClient(client =>
        {
            client.UseStaticClustering(server.GatewayEndpoint);
            client.Configure<ClusterOptions>(cluster => (cluster.ClusterId, cluster.ServiceId) = (server.ClusterId, "streamcoord"));
            if (authority is not null)
            {
                client.UseStreamCoordSecurity(app => app.CaPath = authority);
            }
        });
        IHost host = builder.Build();
        await host.StartAsync(Stop);
        return host;
    }
}
