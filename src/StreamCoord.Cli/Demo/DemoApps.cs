using LeaderAndWorkers;
using MailQueue;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using SensorAlerts;
using StreamCoord.Client;

namespace StreamCoord.Cli.Demo;

/// <summary>Runs the samples. Visitors delete topics and end sessions, so writers and workers start over if they fail.</summary>
internal sealed class DemoApps(StreamCoordClient client, TimeProvider time) : IAsyncDisposable
{
    public const string Mailers = "mailers";

    private const string Mails = "mails";

    private static readonly string[] Workers = ["worker-1", "worker-2", "worker-3"];
    private static readonly TimeSpan Shift = TimeSpan.FromSeconds(30);

    private readonly Topic<Guid, SendMail> _mails = client.Topic<Guid, SendMail>(Mails);
    private readonly IHost _host = new HostBuilder()
        .ConfigureServices(services =>
            services.AddSingleton(client).AddSingleton(TextWriter.Null).AddQueueWorker<SendMail, Mailer>(Mailers, Mails)
        )
        .Build();

    public async Task StartAsync(CancellationToken stop)
    {
        foreach (string topic in (string[])[Alerts.Sensors, Alerts.Readings, Alerts.Topic])
        {
            await client.Topics.CreateAsync(topic, 2, cancellationToken: stop);
        }
        await client.Queue(Mails).CreateAsync(Mailers, new() { Partitions = 1 }, stop);
        await _mails.ProduceAsync(Guid.NewGuid(), new("nowhere"), stop);
        await _host.StartAsync(stop);
    }

    /// <summary>Ends by cancellation.</summary>
    public Task RunAsync(CancellationToken stop) =>
        Task.WhenAll([
            RepeatAsync(_ => MeasureAsync(stop), stop),
            RepeatAsync(
                round =>
                    _mails
                        .ProduceAsync(Guid.NewGuid(), new(round % 7 == 0 ? "busy@example.com" : $"customer{round}@example.com"), stop)
                        .AsTask(),
                stop
            ),
            .. Workers.Select(
                (name, i) => RepeatAsync(round => WorkAsync(name, Shift * (round == 0 ? i + 1 : Workers.Length), stop), stop)
            ),
        ]);

    public async ValueTask DisposeAsync()
    {
        using (_host)
        {
            await _host.StopAsync();
        }
    }

    private async Task MeasureAsync(CancellationToken stop)
    {
        using var sensors = new SimulatedSensors(client, time);
        await sensors.StartAsync(stop);
        await sensors.ExecuteTask!;
    }

    private async Task WorkAsync(string name, TimeSpan duration, CancellationToken stop)
    {
        using var timer = new CancellationTokenSource(duration, time);
        using var shift = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, stop);
        await new Worker(client, name, TextWriter.Null).RunAsync(shift.Token);
    }

    private async Task RepeatAsync(Func<long, Task> work, CancellationToken stop)
    {
        for (long round = 0; ; round++)
        {
            await work(round).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Delay(TimeSpan.FromSeconds(1), time, stop);
        }
    }
}
