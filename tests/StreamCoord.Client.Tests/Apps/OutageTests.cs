using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using StreamCoord.Client.Tests.Clusters;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Client.Tests.Apps;

public sealed class OutageTests
{
    [Fact, RunsIn(TestTier.Soak)]
    public async Task AnOutage_IsLoggedOnce_AndAnAppCanWaitForItsSilo()
    {
        using var directory = new TemporaryDirectory();
        await using SiloProcess lost = await SiloProcess.StartAsync(directory.Path, QuorumAddresses.Pin("Orleans:GatewayEndpoint"));
        await using var app = new TestApp(services => services.AddStreamCoordClient(lost.Gateway).AddHealthChecks().AddStreamCoord());
        await app.StartAsync();
        Topic<int, Parcel> parcels = app.Host.Client().Topic<int, Parcel>("parcels");
        await parcels.ProduceAsync(1, new("before"), TestContext.Current.CancellationToken);

        await lost.KillAsync();

        Task producing = parcels.ProduceAsync(2, new("meanwhile"), TestContext.Current.CancellationToken).AsTask();
        await using var patient = new TestApp(services => services.AddStreamCoordClient($"{lost.Gateway};ConnectTimeoutMs=-1"));
        await using var hasty = new TestApp(services => services.AddStreamCoordClient($"{lost.Gateway};ConnectTimeoutMs=0"));
        Task starting = patient.StartAsync();
        Assert.Contains("raise ConnectTimeoutMs", (await Assert.ThrowsAsync<StreamCoordException>(hasty.StartAsync)).Message);
        Assert.Equal(HealthStatus.Unhealthy, (await app.CheckHealthAsync()).Status);
        await using SiloProcess back = await SiloProcess.StartAsync(
            directory.Path,
            $"--StreamCoord:Orleans:GatewayEndpoint={lost.Gateway}"
        );
        await Task.WhenAll(producing, starting);
        Assert.All([app, patient], each =>
            Assert.Equal(["No silo is reachable", "A silo is reachable"], each.Messages.Select(text => text.Split(" at ")[0]))
        );
    }
}
