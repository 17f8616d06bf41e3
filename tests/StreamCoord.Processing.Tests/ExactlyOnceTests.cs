using Microsoft.Extensions.Hosting;
using StreamCoord.Client;
using StreamCoord.Client.Tests.Clusters;
using StreamCoord.Processing.Tests.Clusters;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Processing.Tests;

/// <summary>
/// Kills, pauses and replaces the application, and kills the StreamCoord silo, while numbers are produced. Each number must be copied and
/// counted exactly once.
/// </summary>
public sealed class ExactlyOnceTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const int Partitions = 3;
    private const int NumbersBetweenMax = 500;

    private readonly TemporaryDirectory _directory = new();
    private readonly CommittedOutput _committed = new();
    private SiloProcess _silo = null!;
    private IHost _host = null!;
    private AppProcess _app = null!;
    private string _clusterId = "";
    private int _sent;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _silo = await SiloProcess.StartAsync(_directory.Path, QuorumAddresses.Pin("Orleans:GatewayEndpoint"));
        _clusterId = await ClientHost.ClusterIdAsync(_silo);
        _host = await ClientHost.StartAsync(_silo.Gateway, _clusterId);
        foreach (string topic in (string[])[AppProcess.Numbers, AppProcess.Copies, AppProcess.Counts])
        {
            await _host.Client().Topics.CreateAsync(topic, Partitions, cancellationToken: Stop);
        }
        _app = StartApp();
    }

    public async ValueTask DisposeAsync()
    {
        output.WriteLine(_app.Output);
        await _app.DisposeAsync();
        await _host.StopAsync();
        _host.Dispose();
        await _silo.DisposeAsync();
        _directory.Dispose();
    }

    [Fact]
    public async Task EachRecord_CountsOnce_WhateverIsKilledOrPaused()
    {
        int seed = TestSeed.Next();
        var random = new Random(seed);
        await using Producer producer = _host.Client().CreateProducer();
        using var feeding = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        Task feeder = FeedAsync(producer, feeding.Token);
        Task reader = _committed.ReadAsync(_host.Client(), Partitions, Stop);

        Func<Task>[] faults = [KillAppAsync, KillAppAsync, ReplacePausedAppAsync, KillSiloAsync];
        random.Shuffle(faults);
        foreach (Func<Task> fault in faults)
        {
            await AwaitCopiesAsync(random.Next(1, NumbersBetweenMax));
            await fault();
        }
        await AwaitCopiesAsync(NumbersBetweenMax);
        await feeding.CancelAsync();
        await feeder;
        await Poll.UntilAsync(() => _committed.Counts.Sum(count => count.Value) >= _sent && _committed.Copies.Length >= _sent);
        await _app.StopAsync();
        await CommittedOutput.MarkEndAsync(producer, Partitions, Stop);
        await reader.WaitAsync(ConsumerReads.Limit, Stop);

        Assert.Equal(Enumerable.Range(0, _sent), _committed.Copies.Order());
        Assert.Equal(
            Enumerable
                .Range(0, _sent)
                .CountBy(number => $"{number % AppProcess.Divisor}")
                .Select(count => KeyValuePair.Create(count.Key, (long)count.Value))
                .OrderBy(count => count.Key),
            _committed.Counts.OrderBy(count => count.Key)
        );
    }

    private AppProcess StartApp() => new(_silo.Gateway, _clusterId);

    private async Task KillAppAsync()
    {
        await _app.DisposeAsync();
        _app = StartApp();
    }

    // The paused application has open transactions and does not know that it was replaced.
    private async Task ReplacePausedAppAsync()
    {
        await using AppProcess paused = _app;
        paused.Pause();
        _app = StartApp();
        await AwaitCopiesAsync(1);
        paused.Resume();
        await Poll.UntilAsync(() => paused.Output.Contains("was fenced and is stopping", StringComparison.Ordinal));
    }

    // Reuses the port so that the clients reconnect automatically.
    private async Task KillSiloAsync()
    {
        string gateway = _silo.Gateway;
        await _silo.DisposeAsync();
        _silo = await SiloProcess.StartAsync(_directory.Path, $"--StreamCoord:Orleans:GatewayEndpoint={gateway}");
    }

    private async Task AwaitCopiesAsync(int more)
    {
        int enough = _committed.Copies.Length + more;
        await Poll.UntilAsync(() => _committed.Copies.Length >= enough);
    }

    private async Task FeedAsync(Producer producer, CancellationToken stop)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        for (; !stop.IsCancellationRequested; _sent++)
        {
            await producer.SendAsync(AppProcess.Numbers, OutgoingRecord.Of($"{_sent % 100}", $"{_sent}"), Stop);
            if (_sent % 10 == 0)
            {
                await pace.WaitForNextTickAsync(Stop);
            }
        }
        await producer.FlushAsync(Stop);
    }
}
