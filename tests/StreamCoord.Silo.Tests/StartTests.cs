using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Silo.Tests;

/// <summary>Tests the startup, monitoring endpoints and shutdown of a silo process.</summary>
[RunsIn(TestTier.Soak)]
public sealed class StartTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    private string Data => _directory.Combine("data");

    private string EndpointsFile => Path.Combine(Data, "endpoints.json");

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Dispose();

    [Fact]
    [RunsIn(TestTier.Gate)]
    public async Task Start_Serves_AndSaysWhere()
    {
        await using SiloProcess silo = await SiloProcess.StartAsync(Data);

        Assert.Equal(HttpStatusCode.OK, (await silo.Http.GetAsync("/health/live", Cancelled)).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await silo.Http.GetAsync("/health/ready", Cancelled)).StatusCode);
        Dictionary<string, string> endpoints = await ReadEndpointsAsync();
        Assert.Equal(["gateway", "http", "kafka", "silo", "zookeeper"], endpoints.Keys.Order());
        foreach (string endpoint in endpoints.Values)
        {
            using var client = new TcpClient();
            await client.ConnectAsync(IPEndPoint.Parse(endpoint), Cancelled);
        }
    }

    /// <summary>The silo has its default ports, so it runs in a network namespace of its own.</summary>
    [Fact]
    public async Task TheDefaultListeners_ServeBothAddressesOfLocalhost()
    {
        const string Script = """
            ip link set lo up
            cd "$1"
            dotnet "$0" --StreamCoord:DataDirectory=data >log 2>&1 &
            trap 'kill $!; wait' EXIT
            until [ -e data/endpoints.json ] && curl -sf --noproxy '*' 127.0.0.1:8080/health/ready; do kill -0 $!; sleep 0.1; done
            for host in 127.0.0.1 '[::1]'; do
                curl -sSf --noproxy '*' "$host:8080/v1/topics"
                kcat -b "$host:9092" -L -m 60
                echo ruok | curl -sS --noproxy '*' "telnet://$host:2181" | grep imok
            done
            """;
        Prerequisite.Program("kcat");
        string? obstacle = await SystemTool.TryRunAsync("unshare", "-rn", "ip", "-6", "link", "set", "lo", "up");
        Assert.SkipWhen(obstacle is not null, $"A network namespace with IPv6 is needed, and unshare {obstacle}");

        Assert.Null(await SystemTool.TryRunAsync("unshare", "-rn", "sh", "-ec", Script, SiloProcess.Assembly, _directory.Path));
    }

    [Fact]
    public async Task Metrics_AreThoseOfTheRuntimeAndOfOrleans()
    {
        await using SiloProcess silo = await SiloProcess.StartAsync(Data);

        string metrics = await silo.Http.GetStringAsync("/metrics", Cancelled);

        Assert.Contains("dotnet_gc_", metrics, StringComparison.Ordinal);
        Assert.Contains("orleans_", metrics, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Metrics_AreDocumented_ByTheNamesThatPrometheusSees()
    {
        await using SiloProcess silo = await SiloProcess.StartAsync(Data);

        string metrics = await silo.Http.GetStringAsync("/metrics", Cancelled);

        string[] names =
        [
            .. metrics
                .Split('\n')
                .Where(line => line.StartsWith("# TYPE streamcoord_", StringComparison.Ordinal))
                .Select(line => line.Split(' ')[2]),
        ];
        string page = await File.ReadAllTextAsync(RepositoryFiles.PathOf("docs/operating/monitoring.md"), Cancelled);
        Assert.All(names, name => Assert.Contains($"`{name}`", page, StringComparison.Ordinal));
        // Counters used by alerts exist before their first increment.
        Assert.All((string[])["log_disk_failures", "log_damaged_ranges", "replication_leader_changes", "replication_isr_shrinks"], name =>
            Assert.Contains($"\nstreamcoord_{name}_total{{", metrics, StringComparison.Ordinal)
        );
        Assert.Contains("streamcoord_log_append_duration_seconds", names);
        Assert.Contains("streamcoord_znodes_apply_lag", names);
    }

    [Fact]
    public async Task Stop_BySigTerm_ExitsWithZeroAndTakesTheEndpointsBack()
    {
        await using SiloProcess silo = await SiloProcess.StartAsync(Data);

        Assert.Equal(0, await silo.StopAsync());

        Assert.False(File.Exists(EndpointsFile));
        Assert.DoesNotContain("   at ", silo.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Start_AfterAKill_KeepsTheIdentityAndReplacesTheEndpoints()
    {
        await using (SiloProcess killed = await SiloProcess.StartAsync(Data))
        {
            await killed.KillAsync();
        }
        string identity = await File.ReadAllTextAsync(Path.Combine(Data, "identity.json"), Cancelled);
        Dictionary<string, string> before = await ReadEndpointsAsync();

        await using SiloProcess silo = await SiloProcess.StartAsync(Data);

        Assert.Equal(identity, await File.ReadAllTextAsync(Path.Combine(Data, "identity.json"), Cancelled));
        Assert.NotEqual(before["http"], (await ReadEndpointsAsync())["http"]);
    }

    [Fact]
    [RunsIn(TestTier.Gate)]
    public async Task Start_OnADirectoryInUse_IsRefusedAndSaysByWhom()
    {
        await using SiloProcess holder = await SiloProcess.StartAsync(Data);

        await AssertRefusedAsync([Data, $"process {holder.Id}", "started"]);

        Assert.Equal(HttpStatusCode.OK, (await holder.Http.GetAsync("/health/ready", Cancelled)).StatusCode);
        Assert.True(File.Exists(EndpointsFile));
    }

    [Fact]
    public async Task DashboardsOfKafkaAndZooKeeper_FindTheirNames()
    {
        await using SiloProcess silo = await SiloProcess.StartAsync(Data);
        using HttpResponseMessage written = await silo.Http.PutAsync(
            "/v1/topics/measured/records:import",
            new StringContent("a\nb\n"),
            Cancelled
        );

        string metrics = await silo.Http.GetStringAsync("/metrics", Cancelled);
        string[] names =
        [
            "kafka_server_replicamanager_underreplicatedpartitions",
            "kafka_server_replicamanager_underminisrpartitioncount",
            "kafka_server_replicamanager_partitioncount",
            "kafka_server_replicamanager_leadercount",
            "kafka_server_replicamanager_isrshrinks_total",
            "kafka_controller_kafkacontroller_offlinepartitionscount",
            "kafka_controller_kafkacontroller_activecontrollercount",
            "kafka_server_brokertopicmetrics_bytesin_total",
            "kafka_server_brokertopicmetrics_messagesin_total",
            "kafka_server_brokertopicmetrics_bytesout_total",
            "znode_count",
            "ephemerals_count",
            "watch_count",
            "approximate_data_size",
            "global_sessions",
            "num_alive_connections",
            "outstanding_requests",
            "packets_received",
            "packets_sent",
            "avg_latency",
            "min_latency",
            "max_latency",
            "open_file_descriptor_count",
            "fsynctime_sum",
            "fsynctime_count",
        ];

        Assert.All(names, name => Assert.Contains($"\n{name}{{", metrics, StringComparison.Ordinal));
        Assert.Matches("\nstreamcoord_replication_leaders{", metrics);
        Assert.Matches(@"\nkafka_server_brokertopicmetrics_messagesin_total{[^}]*} [1-9]", metrics);
    }

    [Theory]
    [InlineData("--help-options", "Kafka:Endpoint")]
    [InlineData("--version", "StreamCoord 0.")]
    public async Task AnInformationalArgument_PrintsAndExitsWithoutStarting(string argument, string says)
    {
        var start = new ProcessStartInfo("dotnet", [SiloProcess.Assembly, argument])
        {
            RedirectStandardOutput = true,
            WorkingDirectory = Path.GetTempPath(),
        };
        using Process silo = Process.Start(start)!;

        Assert.Contains(says, await silo.StandardOutput.ReadToEndAsync(Cancelled), StringComparison.Ordinal);
        await silo.WaitForExitAsync(Cancelled);
        Assert.Equal(0, silo.ExitCode);
    }

    [Fact]
    public async Task ThePortsOfOrleans_AreSharedWithNoOtherProcess()
    {
        await using SiloProcess silo = await SiloProcess.StartAsync(Data);
        Dictionary<string, string> endpoints = await ReadEndpointsAsync();

        Assert.All([endpoints["silo"], endpoints["gateway"]], endpoint =>
        {
            // Binds as Orleans' listeners do.
            using var other = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            other.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
            Assert.Equal(
                SocketError.AddressAlreadyInUse,
                Assert.Throws<SocketException>(() => other.Bind(IPEndPoint.Parse(endpoint))).SocketErrorCode
            );
        });
    }

    [Fact]
    public async Task Start_OnAReadOnlyFileSystem_NamesTheCause()
    {
        Directory.CreateDirectory(Data);
        if (await SystemTool.TryRunAsync("mount", "-t", "tmpfs", "-o", "ro", "streamcoord-read-only", Data) is { } problem)
        {
            Assert.Skip($"This test needs permission to mount a file system: mount {problem}");
        }
        try
        {
            await AssertRefusedAsync([Data, "Read-only file system"]);
        }
        finally
        {
            await SystemTool.RunAsync("umount", Data);
        }
    }

    [Fact]
    public async Task Start_OnAnotherNodesDirectory_IsRefused()
    {
        await StartAndStopAsync();

        await AssertRefusedAsync(["node 1", "StreamCoord:NodeId is 2"], "--StreamCoord:NodeId=2");
    }

    [Fact]
    public async Task Start_OnAnotherClustersDirectory_IsRefused()
    {
        await StartAndStopAsync("--StreamCoord:Cluster:ClusterId=AAAAAAAAAAAAAAAAAAAAAA");

        await AssertRefusedAsync(
            ["AAAAAAAAAAAAAAAAAAAAAA", "StreamCoord:Cluster:ClusterId is BAAAAAAAAAAAAAAAAAAAAA"],
            "--StreamCoord:Cluster:ClusterId=BAAAAAAAAAAAAAAAAAAAAA"
        );
    }

    [Fact]
    public async Task Start_OnADirectoryThatAFileManagerHasSeen_Serves()
    {
        Directory.CreateDirectory(Path.Combine(Data, "System Volume Information"));
        await File.WriteAllTextAsync(Path.Combine(Data, ".DS_Store"), "", Cancelled);

        await using SiloProcess silo = await SiloProcess.StartAsync(Data);

        Assert.True(File.Exists(Path.Combine(Data, "identity.json")));
    }

    [Fact]
    public async Task Start_OnADirectoryOfOtherFiles_IsRefusedAndLeavesThemAlone()
    {
        Directory.CreateDirectory(Data);
        await File.WriteAllTextAsync(Path.Combine(Data, "thesis.txt"), "precious", Cancelled);

        await AssertRefusedAsync(["thesis.txt", "StreamCoord:DataDirectory"]);

        Assert.Equal(["lock", "lock-holder", "thesis.txt"], Directory.GetFiles(Data).Select(Path.GetFileName).Order());
    }

    [Fact]
    public async Task Start_FinishesADeletion_ThatACrashOnWindowsInterrupted()
    {
        string left = $"{EndpointsFile}.{Guid.NewGuid():N}.unlinked";
        Directory.CreateDirectory(Data);
        await File.WriteAllTextAsync(left, "{}", Cancelled);

        await StartAndStopAsync();

        Assert.False(File.Exists(left));
    }

    [Theory]
    [InlineData("format-version", "4\n", "format version 4")]
    [InlineData("format-version", "3\n", "'wal' is missing")]
    [InlineData("format-version", "2\n", "'wal' is missing")]
    [InlineData("format-version", "", "damaged")]
    [InlineData("identity.json", "{}", "damaged")]
    [InlineData("identity.json", "null", "damaged")]
    [InlineData("identity.json", "{\"cluster_id\":", "damaged")]
    [InlineData("streamcoord.db", "this is no database, whatever its name may say", "streamcoord.db")]
    public async Task Start_OnAFileItCannotRead_IsRefused(string file, string content, string expected)
    {
        await StartAndStopAsync();
        await File.WriteAllTextAsync(Path.Combine(Data, file), content, Cancelled);

        await AssertRefusedAsync([expected, Data]);
    }

    [Fact]
    public async Task Start_WhereTheDirectoryCannotBe_IsRefused()
    {
        await File.WriteAllTextAsync(Data, "a file", Cancelled);

        await AssertRefusedAsync([Data, "StreamCoord:DataDirectory"]);
    }

    [Theory]
    [InlineData("Http:Endpoint")]
    [InlineData("Orleans:SiloEndpoint")]
    [InlineData("Orleans:GatewayEndpoint")]
    public async Task Start_OnAPortInUse_IsRefusedByItsKey(string key)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();

        await AssertRefusedAsync(
            [$"StreamCoord:{key}", $"{listener.LocalEndpoint}", "in use"],
            $"--StreamCoord:{key}={listener.LocalEndpoint}"
        );
    }

    [Theory]
    [InlineData("--StreamCoord:Topics:DefaultPartitions=0", "StreamCoord:Topics:DefaultPartitions", "1 to 100000")]
    [InlineData("--StreamCoord:Log:AppendThreads=0", "StreamCoord:Log:AppendThreads", "1 to 256")]
    [InlineData("--StreamCoord:Http:StreamsMax=0", "StreamCoord:Http:StreamsMax", "1 to 1000000")]
    [InlineData("--StreamCoord:Http:Endpont=127.0.0.1:0", "StreamCoord:Http:Endpont", "StreamCoord:Http:Endpoint")]
    [InlineData("--NodeId=1", "--NodeId=1", "--StreamCoord:NodeId=1")]
    [InlineData("--StreamCoord:Cluster:ConnectionString=Host=/nowhere;Timeout=1", "PostgreSQL", "nowhere")]
    public async Task Start_WithAWrongOption_IsRefusedInOneLine(string option, string named, string accepted) =>
        await AssertRefusedAsync([named, accepted], option);

    private async Task StartAndStopAsync(params string[] options) => await (await InProcessSilo.StartAsync(Data, options)).DisposeAsync();

    private async Task AssertRefusedAsync(string[] expected, params string[] options)
    {
        (int exitCode, string output) = await SiloProcess.RunToExitAsync(Data, options);

        Assert.Equal(1, exitCode);
        string line = Assert.Single(output.Split('\n', StringSplitOptions.RemoveEmptyEntries));
        Assert.All(expected, part => Assert.Contains(part, line, StringComparison.Ordinal));
    }

    private async Task<Dictionary<string, string>> ReadEndpointsAsync() =>
        JsonSerializer.Deserialize<Dictionary<string, string>>(await File.ReadAllTextAsync(EndpointsFile, Cancelled))!;
}
