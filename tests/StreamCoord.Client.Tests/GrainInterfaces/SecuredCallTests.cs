using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StreamCoord.Grains;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;
using StreamCoord.TestSupport.Processes;
using StreamCoord.TestSupport.Security;
using StreamCoord.ZNodes;

#pragma warning disable xUnit1051 // Apps make most of these calls without a token.

namespace StreamCoord.Client.Tests.GrainInterfaces;

/// <summary>Plain Orleans clients that log in with a connection string.</summary>
public sealed class SecuredCallTests
{
    [Fact]
    public async Task EachCall_HasTheRightsAndQuotasOfItsConnectionsUser()
    {
        using var directory = new TemporaryDirectory();
        using var authority = new TestAuthority();
        await File.WriteAllTextAsync(directory.Combine("ca.pem"), authority.Pem);
        authority.Issue("CN=silo", directory.Combine("silo.pem"), directory.Combine("silo.key")).Dispose();
        await using ITestSilo silo = await InProcessSilo.StartAsync(
            directory.Combine("data"),
            "--StreamCoord:Orleans:Security=Ssl",
            $"--StreamCoord:Tls:CertificatePath={directory.Combine("silo.pem")}",
            $"--StreamCoord:Tls:KeyPath={directory.Combine("silo.key")}",
            "--StreamCoord:Authorization:Enabled=true",
            "--StreamCoord:Authorization:SuperUsers=User:root;User:ANONYMOUS",
            "--StreamCoord:Kafka:SaslUsers=root:secret,bob:secret"
        );
        await Assert.ThrowsAsync<System.Security.Authentication.AuthenticationException>(() => ConnectAsync("eve"));
        using IHost rootHost = await ConnectAsync("root");
        using IHost bobHost = await ConnectAsync("bob");
        (IClusterClient root, IClusterClient bob) = (GrainsOf(rootHost), GrainsOf(bobHost));
        await root.GetGrain<ITopic>("orders").Produce(new("a", "b"));

        await CheckTopicsAsync(silo, bob);
        await CheckZNodesAsync(root, bob);
        await CheckQuotasAsync(silo, root);

        using var stop = new CancellationTokenSource();
        Task waiting = root.GetPartition("orders", 0).Consume(1, wait: TimeSpan.FromSeconds(10), cancellationToken: stop.Token);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        await root.GetPartition("orders", 0).GetEnd();
        Assert.DoesNotContain("which only silos may call", silo.Output, StringComparison.Ordinal);
        await Task.WhenAll(rootHost.StopAsync(), bobHost.StopAsync());

        async Task<IHost> ConnectAsync(string user)
        {
            HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
            string connection = $"Gateways={silo.Gateway};User={user};Password=secret;CaPath={directory.Combine("ca.pem")}";
            builder.UseOrleansClient(client => client.UseStreamCoord(connection));
            IHost host = builder.Build();
            await host.StartAsync();
            return host;
        }
    }

    private static IClusterClient GrainsOf(IHost host) => host.Services.GetRequiredService<IClusterClient>();

    private static async Task CheckTopicsAsync(ITestSilo silo, IClusterClient bob)
    {
        (ITopic topic, IPartition partition) = (bob.GetGrain<ITopic>("orders"), bob.GetPartition("orders", 0));
        Func<Task>[] calls =
        [
            () => topic.Create(),
            () => topic.GetPartitionCount(),
            () => topic.Produce(new("a", "b")),
            () => topic.ProduceAll([new("a", "b")]),
            () => partition.Consume(0),
            () => partition.GetEnd(),
            () => partition.Commit("billing", 0),
            () => partition.GetCommitted("billing"),
        ];
        foreach (Func<Task> call in calls)
        {
            Assert.Contains(
                "do not allow User:bob",
                (await Assert.ThrowsAnyAsync<StreamCoordException>(call)).Message,
                StringComparison.Ordinal
            );
        }

        // Writing does not include creating, and the app's own context stays in the app.
        string cluster = await Clusters.ClientHost.ClusterIdAsync(silo);
        var acl = new
        {
            resource_type = "TOPIC",
            resource_name = "bobs",
            pattern_type = "LITERAL",
            principal = "User:bob",
            host = "*",
            operation = "WRITE",
            permission = "ALLOW",
        };
        (await silo.Http.PostAsJsonAsync($"/v3/clusters/{cluster}/acls", acl)).EnsureSuccessStatusCode();
        RequestContext.Set("tenant", new TaskCompletionSource());
        var missing = await Assert.ThrowsAsync<DeliveryFailedException>(() => bob.GetGrain<ITopic>("bobs").Produce(new("a", "b")));
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, missing.Code);
    }

    private static async Task CheckZNodesAsync(IClusterClient root, IClusterClient bob)
    {
        AclEntry[] open = [.. AclEntry.Open, AclEntry.NoOwner];
        AclEntry[] own = [new(ZNodePermissions.All, "sasl", "User:root")];
        await root.GetGrain<IZNode>("/shared").Create(acl: open);
        var watcher = new Watcher(bob);
        await bob.GetGrain<IZNode>("/shared").Watch(watcher.Reference, isRecursive: true);
        await bob.GetGrain<IZNode>("/shared/first").Create();
        Assert.Equal(["Created /shared/first"], await watcher.TakeAsync(1));

        await root.GetGrain<IZNode>("/shared/private").Create("secret", acl: own);
        await root.GetGrain<IZNode>("/shared/public").Create();

        Assert.Equal(["Created /shared/public"], await watcher.TakeAsync(1));
        Assert.Equal("secret", (await root.GetGrain<IZNode>("/shared/private").Get()).Text);
        IZNode hidden = bob.GetGrain<IZNode>("/shared/private");
        Func<Task>[] calls =
        [
            () => hidden.Get(),
            () => hidden.Set("x"),
            () => hidden.Watch(watcher.Reference),
            () => bob.GetZNodeTree().Multi([new SetDataOperation("/shared/private", null)]),
        ];
        foreach (Func<Task> call in calls)
        {
            Assert.Equal(ZNodeError.NoAuth, (await Assert.ThrowsAsync<ZNodeException>(call)).Error);
        }
    }

    private static async Task CheckQuotasAsync(ITestSilo silo, IClusterClient root)
    {
        var quota = new { user = "root", limits = new { producer_byte_rate = 100, consumer_byte_rate = 100 } };
        (await silo.Http.PatchAsJsonAsync("/v1/quotas", quota)).EnsureSuccessStatusCode();
        (ITopic topic, IPartition partition) = (root.GetGrain<ITopic>("large"), root.GetPartition("large", 0));

        foreach (Func<Task> call in (Func<Task>[])[() => topic.Produce(new(null, new byte[100_000])), () => partition.Consume(0)])
        {
            await Poll.UntilAsync(async () =>
                await Record.ExceptionAsync(call) is StreamCoordException { Code: ErrorCode.ThrottlingQuotaExceeded, IsRetriable: true }
            );
        }
        var none = new { user = "root", limits = new { consumer_byte_rate = (int?)null } };
        (await silo.Http.PatchAsJsonAsync("/v1/quotas", none)).EnsureSuccessStatusCode();
    }
}
