using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using StreamCoord.Client.Tests.Clusters;
using StreamCoord.Client.Tests.EventSourcing;
using StreamCoord.EventSourcing;

namespace StreamCoord.Client.Tests.Apps;

public sealed class StartupTests(OutsideFixture outside)
{
    [Fact]
    public async Task AMissingRegistration_StopsTheHost()
    {
        await RefusesAsync("ParcelHandler of 'g' cannot be created", services =>
            services.AddSingleton(outside.Client).AddQueueWorker<Parcel, ParcelHandler>("g", "t")
        );
        await RefusesAsync("ParcelHandler+Work", services =>
            services.AddSingleton(outside.Client).AddConsumer<Parcel, ParcelHandler>("g", "t")
        );
        await RefusesAsync("AddQueueWorker needs a StreamCoord client", services =>
            services.AddQueueWorker<Parcel, ParcelHandler>("g", "t")
        );
        await RefusesAsync("No IComparable can be read", services =>
            services.AddSingleton(outside.Client).AddConsumer<IComparable, AnyHandler>("g", "t")
        );
        await RefusesAsync("AddTopic needs a StreamCoord client", services => services.AddTopic<int, Parcel>("t"));
        await RefusesAsync("No cluster connection is configured", services =>
            services.AddStreamCoordClient(null).AddTopic<int, Parcel>("t")
        );
        await RefusesAsync("already has a handler", services =>
            services.AddConsumer<Parcel, ParcelHandler>("g", "t").AddConsumer<Parcel, ParcelHandler>("g", "t")
        );
        await RefusesAsync("AddStreamCoordEventSourcing needs a StreamCoord client", services =>
            services.AddOrleans(silo =>
                silo.UseLocalhostClustering().AddStreamCoordEventSourcing("n", options => options.AddEvent<Noted>().Topic = "t")
            )
        );
    }

    [Theory]
    [InlineData(null, "is missing")]
    [InlineData("Gateways=a:1;Pasword=secret", "unknown setting 'pasword'")]
    [InlineData("a:1;Password=a;secret=b", "after the password")]
    [InlineData("a:1;ConnectTimeoutMs=5s", "invalid 'connecttimeoutms'")]
    [InlineData("Gateways=a:1,Password=secret", "no valid Gateways")]
    [InlineData("a:1;User=u;Password='secret", "Quote a value")]
    public void AWrongConnectionString_IsExplained_WithoutItsPassword(string? text, string problem)
    {
        string message = Assert.Throws<OptionsValidationException>(() => new ServiceCollection().AddStreamCoordClient(text)).Message;

        Assert.Contains(problem, message);
        Assert.DoesNotContain("secret", message);
    }

    [Fact]
    public void ASection_AddsToItsConnectionString()
    {
        using var configuration = new ConfigurationManager
        {
            ["Bus:ConnectionString"] = "old:1; user=app; Password='a;b'; RetryTimeoutMs=7",
            ["Bus:Gateways:0"] = "a:1",
            ["Bus:Gateways:1"] = "b:2",
            ["Bus:Security:ServerName"] = "silo",
        };
        var options = new StreamCoordClientOptions();

        ClientSettings.Apply(options, "", ClientSettings.Read(configuration.GetSection("Bus")));

        Assert.True(
            options is { Gateways: ["a:1", "b:2"], RetryTimeoutMs: 7, Security: { User: "app", Password: "a;b", ServerName: "silo" } }
        );
        configuration["Bus:Security"] = "Ssl";
        Assert.Throws<OptionsValidationException>(() => new ServiceCollection().AddStreamCoordClient(configuration.GetSection("Bus")));
    }

    private static async Task RefusesAsync(string problem, Action<IServiceCollection> configure)
    {
        Exception refusal = await Assert.ThrowsAnyAsync<Exception>(async () =>
        {
            await using var app = new TestApp(configure);
            await app.StartAsync();
        });
        Assert.Contains(problem, refusal.Message);
    }

    public sealed class AnyHandler : IRecordHandler<object>
    {
        public Task HandleAsync(object value, ConsumedRecord record, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
