using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using StreamCoord.Client.Tests.Clusters;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Client.Tests.Apps;

public sealed class OutageTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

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

    [Fact, RunsIn(TestTier.Soak)]
    public async Task DuringAnOutage_AllSendsEnd_AtTheirDeadlineOrWithTheHost()
    {
        using var directory = new TemporaryDirectory();
        await using SiloProcess silo = await SiloProcess.StartAsync(directory.Path);
        await using var app = new TestApp(services => services.AddStreamCoordClient(silo.Gateway));
        await app.StartAsync();
        await using Producer producer = app.Host.Client().CreateProducer(new() { DeliveryTimeoutMs = 500 });
        Topic<int, Parcel> parcels = app.Host.Client().Topic<int, Parcel>("parcels");
        await parcels.ProduceAsync(0, new("before"), Stop);

        await silo.KillAsync();
        Task[] sends = [.. Enumerable.Range(0, 200).Select(_ => producer.ProduceAsync("new", OutgoingRecord.Of("k", "v"), Stop).AsTask())];
        Task[] typed =
        [
            .. ((string[])["parcels", "new"]).Select(name => app.Host.Client().Topic<int, int>(name).ProduceAsync(1, Stop).AsTask()),
        ];

        // One after the other, they would take 100 s.
        await Assert.ThrowsAsync<DeliveryFailedException>(() => Task.WhenAll(sends).WaitAsync(TimeSpan.FromSeconds(50), Stop));
        await app
            .Host.StopAsync(new CancellationToken(canceled: true))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await Assert.AllAsync(typed, send =>
            Assert.ThrowsAsync<DeliveryFailedException>(() => send.WaitAsync(TimeSpan.FromSeconds(50), Stop))
        );
        Assert.Contains(app.Warnings, text => text.Contains("before all records of typed topics were delivered"));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AConsumerThatIsCutOff_CancelsItsHandler_AndStartsNoOther()
    {
        using var directory = new TemporaryDirectory();
        await using SiloProcess silo = await SiloProcess.StartAsync(
            directory.Path,
            [
                .. OutsideFixture.FastGroups,
                "--StreamCoord:Groups:ConsumerSessionTimeoutMsMin=5000",
                "--StreamCoord:Groups:ConsumerSessionTimeoutMs=5000",
            ]
        );
        ConcurrentQueue<string> seen = [];
        await using var app = new TestApp(services =>
            services
                .AddStreamCoordClient(silo.Gateway)
                .AddSingleton<ParcelHandler.Work>(HandleAsync)
                .AddConsumer<Parcel, ParcelHandler>("billing", "parcels", options =>
                    (options.OnFailure, options.Attempts) = (FailurePolicy.Skip, 1)
                )
        );
        await app.StartAsync();
        Topic<int, Parcel> parcels = app.Host.Client().Topic<int, Parcel>("parcels");
        await Task.WhenAll(parcels.ProduceAsync(1, new("first"), Stop).AsTask(), parcels.ProduceAsync(1, new("second"), Stop).AsTask());
        await Poll.UntilAsync(() => !seen.IsEmpty);

        silo.Pause();
        await Poll.UntilAsync(() => seen.Count > 1 && app.Messages.Any(text => text.Contains("within the session timeout")));
        Assert.Equal(["first", "cancelled"], seen);
        silo.Resume();

        await Poll.UntilAsync(() => seen.Count == 4);
        Assert.Equal(["first", "cancelled", "first", "second"], seen);

        async Task HandleAsync(Parcel parcel, CancellationToken stop)
        {
            seen.Enqueue(parcel.Address);
            if (seen.Count == 1)
            {
                await new TaskCompletionSource().Task.WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                seen.Enqueue("cancelled");
                stop.ThrowIfCancellationRequested();
            }
        }
    }
}
