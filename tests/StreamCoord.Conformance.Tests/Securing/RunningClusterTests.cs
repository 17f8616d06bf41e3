using Confluent.Kafka;
using StreamCoord.Cli.Tests;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Conformance.Tests.Securing;

/// <summary>Follows "Secure a running cluster" in security.md on three silos, while an application produces and consumes.</summary>
[RunsIn(TestTier.Soak)]
public sealed class RunningClusterTests : IAsyncDisposable
{
    private static readonly string[] Trial =
    [
        "--StreamCoord:Authorization:Enabled=true",
        "--StreamCoord:Authorization:ReportOnly=true",
        "--StreamCoord:Authorization:AllowIfNoAcl=false",
        "--StreamCoord:Authorization:ProtectsMetadata=true",
        "--StreamCoord:Http:RequiresLogin=true",
        "--StreamCoord:ZooKeeper:RequiresLogin=true",
    ];

    private readonly TemporaryDirectory _directory = new();
    private readonly SiloProcess[] _silos = new SiloProcess[3];

    // Three each for the quorum, plaintext Kafka and secure Kafka.
    private readonly string[] _addresses = QuorumAddresses.Choose(9).Split(',');
    private int _rounds;

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_silos.OfType<SiloProcess>().Select(silo => silo.DisposeAsync().AsTask()));
        _directory.Dispose();
    }

    [Fact]
    public async Task TheGuide_FailsNoClient()
    {
        string secrets = $"--secrets={_directory.Combine("secrets")}";
        await Task.WhenAll(Enumerable.Range(0, 3).Select(silo => StartAsync(silo, [$"--StreamCoord:Kafka:Listeners={Plain(silo)}"])));
        (await Tool.RunAsync(["topics", "create", "orders", "--url", $"{_silos[0].Http.BaseAddress}"])).Done();

        await UnderLoadAsync([$"bootstrap.servers={string.Join(',', _addresses[3..6])}"], async () =>
        {
            (await Tool.RunAsync(["security", "init", _directory.Combine("secrets")])).Done();
            foreach (string step in (string[])["AcceptSsl", "PreferSsl"])
            {
                await RollAsync(silo =>
                    [
                        secrets,
                        .. Trial,
                        $"--StreamCoord:Orleans:Security={step}",
                        $"--StreamCoord:Kafka:Listeners={Plain(silo)},{Secure(silo)}",
                    ]
                );
            }
            await AwaitReportAsync("User:ANONYMOUS may not Write Topic orders");
            (await RunAsync("users set billing")).Done();
        });

        await UnderLoadAsync((await RunAsync("connect billing --for librdkafka --with-password")).Done().Lines, async () =>
        {
            ToolResult report = await AwaitReportAsync("write --topic=orders", "read --topic=orders", "read --group=billing");
            foreach (string line in report.Lines.Where(line => line.StartsWith("  streamcoord ", StringComparison.Ordinal)))
            {
                (await RunAsync(line.Trim().Split(' ', 2)[1])).Done();
            }
            await Poll.UntilAsync(async () => !(await RunAsync("security check")).Out.Contains("User:billing", StringComparison.Ordinal));
            await RollAsync(silo => [secrets, "--secure", $"--StreamCoord:Kafka:Listeners={Secure(silo)}"]);
        });

        await AwaitReportAsync("Every port needs TLS and a login.", "quorum");

        string Plain(int silo) => $"PLAINTEXT://{_addresses[3 + silo]}";

        string Secure(int silo) => $"SASL_SSL://{_addresses[6 + silo]}";
    }

    private async Task UnderLoadAsync(string[] settings, Func<Task> operate)
    {
        using var stop = new CancellationTokenSource();
        Task load = Task.Factory.StartNew(
            () => Work(settings, stop.Token),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        try
        {
            await operate();
            int before = Volatile.Read(ref _rounds);
            await Poll.UntilAsync(() => load.IsCompleted || Volatile.Read(ref _rounds) > before + 1);
        }
        finally
        {
            await stop.CancelAsync();
            await load;
        }
    }

    // Each record must come back before the next is sent. A rebalance may repeat earlier ones.
    private void Work(string[] settings, CancellationToken stop)
    {
        Dictionary<string, string> shared = settings.Select(line => line.Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[1]);
        (shared["log_level"], shared["reconnect.backoff.max.ms"]) = ("0", "500");
        using IProducer<Null, int> producer = new ProducerBuilder<Null, int>(
            new ProducerConfig(shared.ToDictionary()) { EnableIdempotence = true, LingerMs = 20 }
        ).Build();
        using IConsumer<Null, int> consumer = new ConsumerBuilder<Null, int>(
            new ConsumerConfig(shared) { GroupId = "billing", AutoOffsetReset = AutoOffsetReset.Earliest }
        ).Build();
        consumer.Subscribe("orders");
        for (; !stop.IsCancellationRequested; Interlocked.Increment(ref _rounds))
        {
            producer.Produce("orders", new() { Value = _rounds });
            for (int read = -1; read != _rounds; )
            {
                read = consumer.Consume(RealTime.Limit(seconds: 60))?.Message.Value
                    ?? throw new TimeoutException($"Record {_rounds} has not come back.");
            }
        }
        consumer.Close();
    }

    private async Task RollAsync(Func<int, string[]> optionsOf)
    {
        for (int silo = 0; silo < _silos.Length; silo++)
        {
            // The silo that is next still serves plain HTTP.
            await Poll.UntilAsync(async () => (await _silos[silo].Http.GetAsync("/health/safe-to-stop")).IsSuccessStatusCode);
            await _silos[silo].StopAsync();
            await _silos[silo].DisposeAsync();
            await StartAsync(silo, optionsOf(silo));
        }
    }

    private async Task StartAsync(int silo, string[] options) =>
        _silos[silo] = await SiloProcess.StartAsync(
            _directory.Combine($"{silo}"),
            [$"--node={silo + 1}", $"--cluster={string.Join(',', _addresses[..3])}", .. options]
        );

    private Task<ToolResult> AwaitReportAsync(params string[] texts) =>
        Poll.ForAsync(() => RunAsync("security check"), report => texts.All(text => report.Out.Contains(text, StringComparison.Ordinal)));

    private Task<ToolResult> RunAsync(string line) =>
        Tool.RunAsync([.. line.Split(' '), "--profile", _directory.Combine("0/profile.json")], "secret");
}
