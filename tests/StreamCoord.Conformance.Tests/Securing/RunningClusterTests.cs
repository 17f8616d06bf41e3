using Confluent.Kafka;
using StreamCoord.Cli.Tests;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Conformance.Tests.Securing;

/// <summary>Follows "Secure a running cluster" in security.md on three silos, while an application produces and consumes.</summary>
[RunsIn(TestTier.Soak)]
public sealed class RunningClusterTests : IAsyncDisposable
{
    // Writes an ephemeral znode, which ends with its session, and reads it over HTTP. Only a silo that is away may fail a request.
    private const string Counter = """
        import base64, itertools, os, ssl, sys, time, urllib.error, urllib.request
        from kazoo.client import KazooClient
        hosts, gateways, ca, done = sys.argv[1:]
        login = dict(use_ssl=True, ca=ca, auth_data=[("digest", "billing:secret")]) if ca else {}
        retry = dict(max_tries=-1, max_delay=0.5)
        zk = KazooClient(hosts, timeout=40, connection_retry=retry, command_retry=dict(retry, deadline=60), **login)
        zk.start(60)
        path = zk.retry(zk.create, "/counter", ephemeral=True, sequence=True)
        http = urllib.request.build_opener(
            urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=ca or None)))
        http.addheaders = [("Authorization", "Basic " + base64.b64encode(b"billing:secret").decode())] if ca else []
        for gateway in itertools.cycle(gateways.split(",")):
            is_last = os.path.exists(done)
            zk.retry(zk.set, path, b"x")
            time.sleep(0.05)
            try:
                http.open(f"{'https' if ca else 'http'}://{gateway}/v1/znodes{path}", timeout=30).close()
            except OSError as failure:
                if is_last or getattr(failure, "code", 503) != 503:
                    raise
            if is_last:
                break
        zk.stop()
        """;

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

    // Three each for the quorum, and for plaintext and secure Kafka, ZooKeeper and HTTP.
    private readonly string[] _addresses = QuorumAddresses.Choose(21).Split(',');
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

        await UnderLoadAsync([$"bootstrap.servers={string.Join(',', _addresses[3..6])}"], isSecure: false, async () =>
        {
            (await Tool.RunAsync(["security", "init", _directory.Combine("secrets")])).Done();
            foreach (string step in (string[])["AcceptSsl", "PreferSsl"])
            {
                await RollAsync(silo =>
                    [
                        secrets,
                        .. SecurePorts(silo),
                        .. Trial,
                        $"--StreamCoord:Orleans:Security={step}",
                        $"--StreamCoord:Kafka:Listeners={Plain(silo)},{Secure(silo)}",
                    ]
                );
            }
            await AwaitReportAsync("User:ANONYMOUS may not Write Topic orders");
            (await RunAsync("users set billing")).Done();
        });

        await UnderLoadAsync((await RunAsync("connect billing --for librdkafka --with-password")).Done().Lines, isSecure: true, async () =>
        {
            ToolResult report = await AwaitReportAsync("write --topic=orders", "read --topic=orders", "read --group=billing");
            foreach (string line in report.Lines.Where(line => line.StartsWith("  streamcoord acls ", StringComparison.Ordinal)))
            {
                (await RunAsync(line.Trim().Split(' ', 2)[1])).Done();
            }
            await Poll.UntilAsync(async () => !(await RunAsync("security check")).Out.Contains("User:billing", StringComparison.Ordinal));
            await RollAsync(silo => [secrets, "--secure", .. SecurePorts(silo), $"--StreamCoord:Kafka:Listeners={Secure(silo)}"]);
        });

        await AwaitReportAsync("Every port needs TLS and a login.", "quorum");

        string[] SecurePorts(int silo) =>
            [
                $"--StreamCoord:ZooKeeper:SecureEndpoint={_addresses[12 + silo]}",
                $"--StreamCoord:Http:SecureEndpoint={_addresses[18 + silo]}",
            ];

        string Plain(int silo) => $"PLAINTEXT://{_addresses[3 + silo]}";

        string Secure(int silo) => $"SASL_SSL://{_addresses[6 + silo]}";
    }

    private async Task UnderLoadAsync(string[] settings, bool isSecure, Func<Task> operate)
    {
        using var stop = new CancellationTokenSource();
        Task load = Task.Factory.StartNew(
            () => Work(settings, stop.Token),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        string done = _directory.Combine($"done-{isSecure}");
        int shift = isSecure ? 3 : 0;
        Task counting = SystemTool.RunAsync(
            "/usr/bin/python3",
            "-c",
            Counter,
            string.Join(',', _addresses.Skip(9 + shift).Take(3)),
            string.Join(',', _addresses.Skip(15 + shift).Take(3)),
            isSecure ? _directory.Combine("secrets/ca.pem") : "",
            done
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
            await File.WriteAllTextAsync(done, "", CancellationToken.None);
            await Task.WhenAll(load, counting);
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
            if (silo == 0 && optionsOf(silo).Contains("--secure"))
            {
                await AwaitReportAsync("The silos disagree on Authorization:ReportOnly");
            }
        }
    }

    private async Task StartAsync(int silo, string[] options) =>
        _silos[silo] = await SiloProcess.StartAsync(
            _directory.Combine($"{silo}"),
            [
                $"--node={silo + 1}",
                $"--cluster={string.Join(',', _addresses[..3])}",
                $"--StreamCoord:ZooKeeper:Endpoint={_addresses[9 + silo]}",
                $"--StreamCoord:Http:Endpoint={_addresses[15 + silo]}",
                .. options,
            ]
        );

    private Task<ToolResult> AwaitReportAsync(params string[] texts) =>
        Poll.ForAsync(() => RunAsync("security check"), report => texts.All(text => report.Out.Contains(text, StringComparison.Ordinal)));

    private Task<ToolResult> RunAsync(string line) =>
        Tool.RunAsync([.. line.Split(' '), "--profile", _directory.Combine("0/profile.json")], "secret");
}
