using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StreamCoord.Client;
using StreamCoord.Shares;
using StreamCoord.Simulator.Kafka;
using StreamCoord.Simulator.Schedules;

namespace StreamCoord.Simulator.Apps;

/// <summary>
/// Two hosts run a hosted consumer or a queue's worker, and are stopped, killed and paused. Each acknowledged record must reach the end of
/// a handler.
/// </summary>
internal sealed class HostedHandlers(Cluster cluster, bool isQueue) : AppWorkload(cluster, isQueue ? "jobs" : "orders", pauseMs: 300)
{
    private readonly List<string> _sent = [];
    private readonly HashSet<string> _handled = [];
    private readonly HashSet<string> _failed = [];
    private readonly List<(App App, IHostedLifecycleService Service)> _hosts = [];

    public override IEnumerable<(string Name, int Count)> Activity => [(isQueue ? "hosted jobs" : "hosted records", _handled.Count)];

    protected override async Task PrepareAsync()
    {
        await Client.CreateTopicAsync(Name, partitionCount: 2);
        if (isQueue)
        {
            await Client.ConfigureQueueAsync(Name, ShareConfigs.DeliveryLimit, "10");
        }
        await StartHostAsync();
        await StartHostAsync();
    }

    protected override async Task RunRoundAsync()
    {
        await RepeatAsync(async app =>
        {
            Topic<string, string> topic = app.Client.Topic<string, string>(Name);
            string[] values = [.. Enumerable.Range(0, World.Random.Next(1, 5)).Select(_ => NewValue())];
            await Task.WhenAll(values.Select(async value => await topic.ProduceAsync(value, value)));
            _sent.AddRange(values);
        });
        if (MayFail && World.Chance(6))
        {
            (App app, IHostedLifecycleService service) = _hosts[0];
            _hosts.RemoveAt(0);
            app.Pause(World.Pick(0, 0, 15_000));
            World.Spawn(() => StopHostAsync(app, service, World.Pick(0, 100, 30_000)));
            await StartHostAsync();
        }
    }

    protected override async Task CheckAsync()
    {
        await World.UntilAsync(() => _sent.Except(_handled).FirstOrDefault() is { } lost ? $"no handler has finished '{lost}'." : null);
        await Task.WhenAll(_hosts.Select(host => StopHostAsync(host.App, host.Service, limitMs: 30_000)));
    }

    // A limit of 0 is a kill.
    private static async Task StopHostAsync(App app, IHostedLifecycleService service, int limitMs)
    {
        if (limitMs > 0)
        {
            using var limit = new CancellationTokenSource(TimeSpan.FromMilliseconds(limitMs), app.Process);
            await service.StoppingAsync(limit.Token);
        }
        app.Process.End();
    }

    private Task StartHostAsync()
    {
        var app = new App(Client.Cluster);
        IServiceCollection services = new ServiceCollection()
            .AddSingleton(app.Client)
            .AddSingleton(app.Logging)
            .AddSingleton(new Handler(this, app));
        services = isQueue
            ? services.AddQueueWorker<string, Handler>(Name, Name, options => (options.Create, options.Concurrency) = (null, 2))
            : services.AddConsumer<string, Handler>(Name, Name);
        var service = (IHostedLifecycleService)services.BuildServiceProvider().GetRequiredService<IHostedService>();
        _hosts.Add((app, service));
        return service.StartedAsync(CancellationToken.None);
    }

    private sealed class Handler(HostedHandlers owner, App app) : IRecordHandler<string>, IJobHandler<string>
    {
        public Task HandleAsync(string value, ConsumedRecord record, CancellationToken cancellationToken) =>
            WorkAsync(value, cancellationToken);

        public Task HandleAsync(string value, QueueJob job, CancellationToken cancellationToken) => WorkAsync(value, cancellationToken);

        private async Task WorkAsync(string value, CancellationToken stop)
        {
            await app.DelayAsync(owner.World.Between(1, owner.World.Pick(10, 200)), stop);
            if (owner.World.Chance(5) && owner._failed.Add(value))
            {
                throw new IOException("The handler's database is away.");
            }
            owner._handled.Add(value);
        }
    }
}
