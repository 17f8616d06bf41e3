using Microsoft.Extensions.Hosting;
using StreamCoord.Client.Tests.Clusters;
using StreamCoord.Client.Tests.Producing;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;
using StreamCoord.TestSupport.Processes;
using StreamCoord.ZNodes;

namespace StreamCoord.Client.Tests;

/// <summary>Runs real silos whose own znodes are below <c>ZNodes:ServiceRoot</c>.</summary>
public sealed class ServiceRootTests : IDisposable
{
    private const string Option = "--StreamCoord:ZNodes:ServiceRoot=";
    private const string Root = "/apps/streams";

    private readonly TemporaryDirectory _directory = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Dispose();

    [Fact]
    public Task TheService_WorksBelowItsRoot() => RunAsync([Option + Root], async (client, session) =>
        {
            await client.Topics.CreateAsync("orders", 1, cancellationToken: Stop);
            await using (Producer producer = client.CreateProducer(new ProducerOptions { TransactionalId = "sales" }))
            {
                await using ProducerTransaction sale = await producer.BeginTransactionAsync(Stop);
                await producer.ProduceNowAsync("orders", "apples");
                await sale.CommitAsync(session, [new CreateOperation("/sold", null, AclEntry.Open)], Stop);
            }

            Assert.Equal(["apples"], await client.ReadValuesAsync("orders", 1));
            Assert.Equal(["apps", "sold", "zookeeper"], (await session.GetChildrenAsync("/", cancellationToken: Stop)).Order());
            Assert.Single((await client.Cluster.DescribeAsync(Stop)).Brokers);
            await session.EnsurePathAsync($"{Root}/admin/delete_topics/orders", Stop);
            await Poll.UntilAsync(async () => await client.Topics.FindAsync("orders", Stop) is null);
        });

    [Fact]
    public Task Authorization_ProtectsTheRoot_AndLeavesKafkasPathsToApplications() =>
        RunAsync(
            [Option + Root, "--StreamCoord:Authorization:Enabled=true", "--StreamCoord:Authorization:AllowIfNoAcl=true"],
            async (client, session) =>
            {
                foreach (
                    string path in (string[])
                        ["/brokers/topics/foreign", "/admin/delete_topics/foreign", "/controller", "/latest_producer_id_block"]
                )
                {
                    await session.EnsurePathAsync(path, Stop);
                }

                Assert.DoesNotContain("foreign", await client.Topics.ListAsync(Stop));
                foreach (string path in (string[])[$"{Root}/controller_epoch", ServiceRoot.PointerPath])
                {
                    ZNodeException refused = await Assert.ThrowsAnyAsync<ZNodeException>(() =>
                        session.DeleteAsync(path, cancellationToken: Stop)
                    );
                    Assert.Equal(ZNodeError.NoAuth, refused.Error);
                }
            }
        );

    [Theory, RunsIn(TestTier.Soak)]
    [InlineData("/", Root)]
    [InlineData(Root, "/")]
    [InlineData(Root, "/other")]
    public async Task AnotherRoot_IsRefusedAtStartup_EvenIfAClientImitatedIt(string created, string other)
    {
        await RunAsync([Option + created], async (client, session) =>
        {
            await client.Topics.CreateAsync("orders", 1, cancellationToken: Stop);
            await session.EnsurePathAsync($"{other.TrimEnd('/')}/streamcoord/topics", Stop);
        });

        (int exitCode, string output) = await SiloProcess.RunToExitAsync(_directory.Path, Option + other);

        Assert.Equal(1, exitCode);
        Assert.Contains($"this cluster was created with '{created}'", output, StringComparison.Ordinal);
        await RunAsync([Option + created], async (client, _) => Assert.Contains("orders", await client.Topics.ListAsync(Stop)));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ADeletedPointer_IsRestoredAtStartup()
    {
        await RunAsync([Option + Root], (_, session) => session.DeleteAsync(ServiceRoot.PointerPath, cancellationToken: Stop));

        await RunAsync([Option + Root], async (client, _) => Assert.Single((await client.Cluster.DescribeAsync(Stop)).Brokers));
    }

    [Theory]
    [InlineData("")]
    [InlineData("streams")]
    [InlineData("/streams/")]
    [InlineData("/a/../b")]
    [InlineData("/zookeeper/streams")]
    [InlineData("/streamcoord/topics")]
    public void InvalidRoots_AreRejected(string path) => Assert.False(ServiceRoot.TryParse(path, out _));

    private async Task RunAsync(string[] options, Func<StreamCoordClient, ZNodeSession, Task> test)
    {
        await using ITestSilo silo = await InProcessSilo.StartAsync(_directory.Path, options);
        using IHost host = await ClientHost.StartAsync(silo, _directory.Path);
        await using (ZNodeSession session = await host.Client().OpenSessionAsync(cancellationToken: Stop))
        {
            await test(host.Client(), session);
        }
        await host.StopAsync(Stop);
    }
}
