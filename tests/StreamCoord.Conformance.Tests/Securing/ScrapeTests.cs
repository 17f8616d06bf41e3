using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StreamCoord.Cli.Tests;
using StreamCoord.Client;
using StreamCoord.Conformance.Tests.Kafka;
using StreamCoord.Grains;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Conformance.Tests.Securing;

/// <summary>Scrapes the metrics by topic, group and user. The scraper's user is made with the commands of the manual.</summary>
public sealed partial class ScrapeTests : IDisposable
{
    private const string Password = "a password";
    private const string Orders = """{topic="orders"}""";
    private const string Lag = """{group="billing",topic="orders"}""";

    private static readonly string Value = new('v', 10_000);

    private readonly TemporaryDirectory _directory = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private string Data => _directory.Combine("data");

    private string Authority => Path.Combine(Data, "security", "ca.pem");

    private Uri Url => new($"{JsonElement.Parse(File.ReadAllText(Path.Combine(Data, "profile.json"))).GetProperty("url")}");

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task EveryInterface_Counts_ForThoseWhoMaySeeIt_UntilItIsDeleted()
    {
        await using SiloProcess silo = await StartSecureAsync("kafka", "http", "grains", "client");
        using HttpClient prometheus = Connect("prometheus");
        using HttpClient http = Connect("http");
        await RunAsync("topics create orders --partitions 1");
        Assert.Equal(0, (await ScrapeAsync(prometheus))[$"topic_appended_records_total{Orders}"]);

        await ProduceOldRecordAsync(http);
        await http.GetStringAsync("/v1/topics/orders/partitions/0/records/0/value", Stop);
        string kcat = await SaveSettingsAsync(silo, "kafka");
        await ClientProgram.RunAsync([Value], "kcat", "-F", kcat, "-P", "-t", "orders");
        await ClientProgram.RunAsync([], "kcat", "-F", kcat, "-C", "-t", "orders", "-o", "1", "-e");
        await UseGrainsAsync(silo);
        await UseClientAsync(silo);

        Dictionary<string, double> all = await AwaitAsync(prometheus, $"group_lag_seconds{Lag}");
        JsonElement topic = await http.GetFromJsonAsync<JsonElement>("/v1/topics/orders", Stop);
        Assert.Equal(4, all[$"topic_appended_records_total{Orders}"]);
        Assert.Equal(topic.GetProperty("size_bytes").GetInt64(), all[$"topic_appended_bytes_total{Orders}"]);
        Assert.Equal(topic.GetProperty("size_bytes").GetInt64(), all[$"topic_size_bytes{Orders}"]);
        Assert.Equal(4, all[$"topic_read_records_total{Orders}"]);
        Assert.Equal(topic.GetProperty("size_bytes").GetInt64(), all[$"topic_read_bytes_total{Orders}"]);
        Assert.Equal((4, 0), (all[$"group_lag_records{Lag}"], all["""group_members{group="billing"}"""]));
        Assert.InRange(all[$"group_lag_seconds{Lag}"], 3_600, 4_500);
        Assert.All(["kafka", "http", "grains", "client"], user =>
        {
            Assert.InRange(all[$$"""user_received_bytes_total{user="{{user}}"}"""], 10_000, 10_500);
            Assert.InRange(all[$$"""user_sent_bytes_total{user="{{user}}"}"""], 10_000, 14_500);
            Assert.Equal(0, all[$$"""user_throttled_seconds_total{user="{{user}}"}"""]);
        });

        await RunAsync("acls add --principal prometheus --operation describe --topic orders --deny");
        Assert.DoesNotContain("orders", await prometheus.GetStringAsync("/metrics", Stop), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.Forbidden, (await http.GetAsync("/metrics", Stop)).StatusCode);
        await RunAsync("acls remove --principal prometheus --operation describe --topic orders --deny");

        await RunAsync("groups delete billing");
        Assert.DoesNotContain("billing", await prometheus.GetStringAsync("/metrics", Stop), StringComparison.Ordinal);
        Assert.Contains($"topic_size_bytes{Orders}", await ScrapeAsync(prometheus));
        await RunAsync("topics delete orders --yes");
        await Poll.UntilAsync(async () =>
            !(await prometheus.GetStringAsync("/metrics", Stop)).Contains("orders", StringComparison.Ordinal)
        );
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task Throttling_CountsOverEveryInterface()
    {
        await using SiloProcess silo = await StartSecureAsync("kafka", "http", "grains");
        using HttpClient prometheus = Connect("prometheus");
        using HttpClient http = Connect("http");
        using IHost app = await ConnectAppAsync(silo, "grains");
        ITopic orders = app.Services.GetRequiredService<IClusterClient>().GetGrain<ITopic>("orders");
        await RunAsync("topics create orders --partitions 1");
        // One record exceeds this for more than a minute.
        await RunAsync("quotas set --principal <default> producer_byte_rate=100");

        await ClientProgram.RunAsync([Value], "kcat", "-F", await SaveSettingsAsync(silo, "kafka"), "-P", "-t", "orders");
        await ProduceOldRecordAsync(http);
        await Assert.ThrowsAsync<HttpRequestException>(() => ProduceOldRecordAsync(http));
        await orders.Produce(new TopicRecord("k", Value), Stop);
        await Assert.ThrowsAnyAsync<StreamCoordException>(() => orders.Produce(new TopicRecord("k", Value), Stop));

        Dictionary<string, double> all = await ScrapeAsync(prometheus);
        Assert.All(["kafka", "http", "grains"], user =>
            Assert.InRange(all[$$"""user_throttled_seconds_total{user="{{user}}"}"""], 60, 110)
        );
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task UnprotectedMetrics_NameOnlyWhatTheScraperMayDescribe_AndSizesReturnAfterARestart()
    {
        string[] options =
        [
            "--StreamCoord:Authorization:Enabled=true",
            "--StreamCoord:Authorization:SuperUsers=User:admin",
            "--StreamCoord:Kafka:SaslUsers=admin:admin",
            "--StreamCoord:Authorization:AllowIfNoAcl=false",
        ];
        double sizeBytes;
        await using (SiloProcess silo = await SiloProcess.StartAsync(Data, options))
        {
            LogIn(silo.Http, "admin", "admin");
            await ProduceOldRecordAsync(silo.Http);
            sizeBytes = (await ScrapeAsync(silo.Http))[$"topic_size_bytes{Orders}"];

            LogIn(silo.Http, "admin", "wrong");
            Assert.Equal(["topic_omitted", "group_omitted"], (await ScrapeAsync(silo.Http)).Keys);
            silo.Http.DefaultRequestHeaders.Authorization = null;
            Assert.Equal(["topic_omitted", "group_omitted"], (await ScrapeAsync(silo.Http)).Keys);
            await silo.StopAsync();
        }

        await using (SiloProcess silo = await SiloProcess.StartAsync(Data, options))
        {
            LogIn(silo.Http, "admin", "admin");
            Dictionary<string, double> all = await AwaitAsync(silo.Http, $"topic_appended_bytes_total{Orders}");
            Assert.DoesNotContain($"topic_size_bytes{Orders}", all);
            await silo.StopAsync();
        }

        await using SiloProcess retaining = await SiloProcess.StartAsync(Data, [.. options, "--StreamCoord:Log:MaintenanceIntervalMs=500"]);
        LogIn(retaining.Http, "admin", "admin");
        Assert.Equal(sizeBytes, (await AwaitAsync(retaining.Http, $"topic_size_bytes{Orders}"))[$"topic_size_bytes{Orders}"]);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public Task TheAlerts_PassTheirTests() =>
        ClientProgram.RunAsync([], FindProgram("promtool"), "test", "rules", RepositoryFiles.PathOf("deploy/prometheus/alerts.test.yaml"));

    [Fact, RunsIn(TestTier.Soak)]
    public async Task Prometheus_ScrapesWithTheSecureConfiguration_AndAnswersTheDashboard()
    {
        string program = FindProgram("prometheus");
        await using SiloProcess silo = await StartSecureAsync("http");
        using HttpClient http = Connect("http");
        await ProduceOldRecordAsync(http);
        await CommitAsync(http, "billing");
        await CommitAsync(http, "a\"b\\c ü");
        string[] arguments = [$"--config.file={WriteConfiguration()}", $"--storage.tsdb.path={_directory.Combine("tsdb")}"];
        using Process server = Process.Start(
            new ProcessStartInfo(program, [.. arguments, "--web.listen-address=127.0.0.1:0"]) { RedirectStandardError = true }
        )!;
        try
        {
            using var api = new HttpClient { BaseAddress = await FindAddressAsync(server) };

            JsonElement[] lags = await Poll.ForAsync(() => QueryAsync(api, "streamcoord_group_lag_seconds > 3599"), all => all.Length == 2);

            Assert.Equal(["a\"b\\c ü", "billing"], lags.Select(lag => $"{lag.GetProperty("metric").GetProperty("group")}").Order());
            Assert.Single(await QueryAsync(api, $"sum(streamcoord_topic_appended_records_total{Orders}) == 1"));
            Assert.Single(await QueryAsync(api, """streamcoord_replication_leaders{job="streamcoord"} > 0"""));
            JsonElement dashboard = JsonElement.Parse(File.ReadAllText(RepositoryFiles.PathOf("deploy/grafana/streamcoord.json")));
            string[] queries =
            [
                .. from panel in dashboard.GetProperty("panels").EnumerateArray()
                where panel.TryGetProperty("targets", out _)
                from target in panel.GetProperty("targets").EnumerateArray()
                select $"{target.GetProperty("expr")}",
            ];
            Assert.Equal(11, queries.Count(query => UsageName().IsMatch(query)));
            foreach (string query in queries)
            {
                string filled = Variable()
                    .Replace(query, name => name.Value switch
                        {
                            "$job" => "streamcoord",
                            ['$', '_', ..] => "1m",
                            _ => ".*",
                        });
                Assert.True((await QueryAsync(api, filled)).Length > 0 || !UsageName().IsMatch(query), filled);
            }
        }
        finally
        {
            server.Kill();
            await server.WaitForExitAsync(Stop);
        }
    }

    [GeneratedRegex(@"^streamcoord_(?<series>(topic|group|user)_.*) (?<value>\S+)$", RegexOptions.Multiline)]
    private static partial Regex Series();

    [GeneratedRegex("streamcoord_(topic|group|user)_")]
    private static partial Regex UsageName();

    [GeneratedRegex(@"\$\w+")]
    private static partial Regex Variable();

    [GeneratedRegex(@"^    streamcoord (?<line>.* prometheus\b.*)$", RegexOptions.Multiline)]
    private static partial Regex ManualCommand();

    [GeneratedRegex(@"msg=""Listening on"" .*address=(?<address>127\.0\.0\.1:\d+)")]
    private static partial Regex Listening();

    [GeneratedRegex(@"targets: \[.*\]")]
    private static partial Regex Targets();

    private static string FindProgram(string name) =>
        Prerequisite.Find(
            name,
            Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache/streamcoord/prometheus/usr/bin", name)
        );

    private static async Task<Uri> FindAddressAsync(Process prometheus)
    {
        (Uri? address, StringBuilder output) = (null, new());
        while (await prometheus.StandardError.ReadLineAsync(Stop).AsTask().WaitAsync(RealTime.Limit(seconds: 60), Stop) is { } line)
        {
            output.AppendLine(line);
            address = Listening().Match(line) is { Success: true } found ? new($"http://{found.Groups["address"]}") : address;
            if (address is not null && output.ToString().Contains("Server is ready", StringComparison.Ordinal))
            {
                // A full pipe would block it.
                _ = prometheus.StandardError.ReadToEndAsync(CancellationToken.None);
                return address;
            }
        }
        throw new InvalidOperationException($"Prometheus has ended: {output}");
    }

    private static async Task<JsonElement[]> QueryAsync(HttpClient api, string query) =>
        [
            .. (await api.GetFromJsonAsync<JsonElement>($"/api/v1/query?query={Uri.EscapeDataString(query)}", Stop))
                .GetProperty("data")
                .GetProperty("result")
                .EnumerateArray(),
        ];

    private static async Task<Dictionary<string, double>> ScrapeAsync(HttpClient http) =>
        Series()
            .Matches(await http.GetStringAsync("/metrics", Stop))
            .ToDictionary(
                line => line.Groups["series"].Value,
                line => double.Parse(line.Groups["value"].Value, CultureInfo.InvariantCulture)
            );

    private static Task<Dictionary<string, double>> AwaitAsync(HttpClient http, string series) =>
        Poll.ForAsync(() => ScrapeAsync(http), all => all.ContainsKey(series), describe: all => string.Join('\n', all));

    private static void LogIn(HttpClient http, string user, string password) =>
        http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}")));

    private static async Task ProduceOldRecordAsync(HttpClient http)
    {
        long timestamp = TimeProvider.System.GetUtcNow().AddHours(-1).ToUnixTimeMilliseconds();
        using var body = new StringContent(JsonSerializer.Serialize(new { timestamp, value = Value }), null, "application/x-ndjson");
        using HttpResponseMessage response = await http.PutAsync("/v1/topics/orders/records:import", body, Stop);
        response.EnsureSuccessStatusCode();
    }

    private static async Task CommitAsync(HttpClient http, string group)
    {
        using var body = new StringContent("""{"offsets":[{"topic":"orders","partition":0,"offset":0}]}""", null, "application/json");
        using HttpResponseMessage response = await http.PostAsync($"/v1/groups/{Uri.EscapeDataString(group)}/offsets", body, Stop);
        response.EnsureSuccessStatusCode();
    }

    private async Task UseGrainsAsync(SiloProcess silo)
    {
        using IHost app = await ConnectAppAsync(silo, "grains");
        IClusterClient grains = app.Services.GetRequiredService<IClusterClient>();
        RecordPosition at = await grains.GetGrain<ITopic>("orders").Produce(new TopicRecord("k", Value), Stop);
        await grains.GetPartition(at).Consume(at.Offset, cancellationToken: Stop);
        await app.StopAsync(Stop);
    }

    // It commits last, so that every survey that finds the group also finds all records.
    private async Task UseClientAsync(SiloProcess silo)
    {
        using IHost app = await ConnectAppAsync(silo, "client");
        StreamCoordClient client = app.Services.GetRequiredService<StreamCoordClient>();
        await client.Topic<int, string>("orders").ProduceAsync(1, Value, Stop);
        IClusterClient grains = app.Services.GetRequiredService<IClusterClient>();
        (await grains.GetGrain<Partitions.IPartitionGrain>("orders/0").Fetch(new(new(3), 100_000, 0))).Data.Dispose();
        await grains.GetPartition("orders", 0).Commit("billing", 0, Stop);
        await app.StopAsync(Stop);
    }

    private async Task<IHost> ConnectAppAsync(SiloProcess silo, string user)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        string connection = $"Gateways={silo.Gateway};CaPath={Authority};User={user};Password={Password}";
        builder.UseOrleansClient(client => client.UseStreamCoord(connection)).Services.AddStreamCoordClient();
        IHost app = builder.Build();
        await app.StartAsync(Stop);
        return app;
    }

    // Only the targets and the intervals differ from the file that users get.
    private string WriteConfiguration()
    {
        string text = File.ReadAllText(RepositoryFiles.PathOf("deploy/prometheus/secure.yaml"));
        Assert.Single(Targets().Matches(text));
        text = Targets().Replace(text, $"""targets: ["{Url.Authority}"]""").Replace("15s", "2s", StringComparison.Ordinal);
        File.Copy(RepositoryFiles.PathOf("deploy/prometheus/alerts.yaml"), _directory.Combine("alerts.yaml"));
        File.Copy(Authority, _directory.Combine("ca.pem"));
        File.WriteAllText(_directory.Combine("prometheus.password"), $"{Password}\n");
        File.WriteAllText(_directory.Combine("secure.yaml"), text);
        return _directory.Combine("secure.yaml");
    }

    private async Task<SiloProcess> StartSecureAsync(params string[] users)
    {
        SiloProcess silo = await SiloProcess.StartAsync(Data, "--secure");
        try
        {
            MatchCollection commands = ManualCommand().Matches(File.ReadAllText(RepositoryFiles.PathOf("docs/operating/monitoring.md")));
            foreach (
                string line in commands
                    .Select(command => command.Groups["line"].Value.Replace("'", "", StringComparison.Ordinal))
                    .Concat(
                        users.SelectMany<string, string>(user =>
                            [$"users set {user}", $"roles assign writer {user}", $"roles assign reader {user}"]
                        )
                    )
            )
            {
                await RunAsync(line);
            }
            return silo;
        }
        catch
        {
            await silo.DisposeAsync();
            throw;
        }
    }

    private HttpClient Connect(string user)
    {
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.ImportFromPemFile(Authority);
        var handler = new SocketsHttpHandler
        {
            SslOptions = { CertificateChainPolicy = policy },
            AutomaticDecompression = DecompressionMethods.GZip,
        };
        var http = new HttpClient(handler) { BaseAddress = Url, Timeout = RealTime.Limit(seconds: 60) };
        LogIn(http, user, Password);
        return http;
    }

    private async Task<ToolResult> RunAsync(string line) =>
        (await Tool.RunAsync([.. line.Split(' '), "--profile", Path.Combine(Data, "profile.json")], Password)).Done();

    private async Task<string> SaveSettingsAsync(SiloProcess silo, string user)
    {
        string settings = $"""
            bootstrap.servers={silo.Kafka}
            security.protocol=SASL_SSL
            ssl.ca.location={Authority}
            sasl.mechanisms=PLAIN
            sasl.username={user}
            sasl.password={Password}

            """;
        await File.WriteAllTextAsync(_directory.Combine(user), settings, Stop);
        return _directory.Combine(user);
    }
}
