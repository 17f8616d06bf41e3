using System.Net;
using StreamCoord.Conformance.Tests.Kafka.Apache;
using StreamCoord.Conformance.Tests.ZooKeeper.Clients;
using StreamCoord.Logins;
using StreamCoord.Server;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Conformance.Tests.Kerberos;

/// <summary>Logs in with real clients and MIT's KDC. Only alice has rights, so each success shows that the login has named her.</summary>
[RunsIn(TestTier.Soak)]
public sealed class KerberosTests : IAsyncDisposable
{
    private const string Alice = "alice/node1";

    private static readonly string Script = Path.Combine(AppContext.BaseDirectory, "kerberos_clients.py");

    private readonly Realm _realm = new();
    private readonly TemporaryDirectory _directory = new();

    // Each test starts it.
    private ITestSilo _silo = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        using (_realm)
        using (_directory)
        {
            await (_silo?.DisposeAsync() ?? default);
        }
    }

    [Fact]
    public async Task KafkaClients_HaveTheRightsOfTheirMappedName()
    {
        await StartAsync();
        await _realm.LogInAsync("bob");

        Assert.Equal(["0"], await _realm.RunAsync(Alice, "/usr/bin/python3", Script, "kafka", _silo.Kafka, "orders"));
        Assert.Equal(["python"], await KcatAsync(Alice, "-C", "-t", "orders", "-e", "-q"));
        Assert.Contains(await KcatAsync("bob", "-L", "-t", "orders"), line =>
            line.Contains("authorization failed", StringComparison.Ordinal)
        );
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ATokenOfAUserWithManyGroups_FitsIntoAHeaderOfHttp2()
    {
        await StartAsync($"--StreamCoord:Security:Directory={_directory.Combine("secrets")}", "--StreamCoord:Http:Security=Ssl");
        using var handler = new SocketsHttpHandler
        {
            SslOptions = CertificateTrust.Load(_directory.Combine("secrets/ca.pem")).Apply(new()),
        };
        // Otherwise the client repeats a request with HTTP/1.1 when it gets the challenge Negotiate.
        using var http = new HttpClient(handler)
        {
            DefaultRequestVersion = HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        http.DefaultRequestHeaders.Authorization = new("Negotiate", Convert.ToBase64String(new byte[48_000]));

        using HttpResponseMessage response = await http.GetAsync($"https://{_silo.Http.BaseAddress!.Authority}/v1/users", Stop);

        // Only the login, which reads the token, answers so.
        Assert.Equal((HttpStatusCode.Unauthorized, HttpVersion.Version20), (response.StatusCode, response.Version));
    }

    [Fact]
    public async Task NamesThatShareAKey_AllLogIn()
    {
        await StartAsync();
        File.Delete(_realm.Keytab);
        await _realm.AddWithOneKeyAsync(_realm.Keytab, "SILO$", "HTTP/127.0.0.1", "kafka/127.0.0.1", "kafka/localhost");

        Assert.Equal(["0"], await _realm.RunAsync(Alice, "/usr/bin/python3", Script, "kafka", _silo.Kafka, "orders"));
        string[] me = await _realm.RunAsync(Alice, "curl", "-sS", "--negotiate", "-u", ":", $"{_silo.Http.BaseAddress}v1/users");
        Assert.Contains("\"users\"", string.Concat(me), StringComparison.Ordinal);
    }

    [Fact]
    public async Task JavasKafkaClient_LogsIn()
    {
        KafkaDistribution kafka = KafkaDistribution.Find();
        await StartAsync();
        string config = _directory.Combine("client.properties");
        await File.WriteAllTextAsync(config, "security.protocol=SASL_PLAINTEXT\nsasl.kerberos.service.name=kafka", Stop);
        string[] command = kafka.Command(
            _directory.Path,
            "kafka-topics",
            "--bootstrap-server",
            _silo.Kafka,
            "--command-config",
            config,
            "--create",
            "--topic",
            "java"
        );
        string login = await _realm.WriteLoginAsync("KafkaClient", Alice);

        string[] lines = await _realm.RunAsync(
            Alice,
            [
                "env",
                command[0],
                $"KAFKA_OPTS=-Djava.security.krb5.conf={_realm.Configuration} -Djava.security.auth.login.config={login}",
                .. command[1..],
            ]
        );

        Assert.Contains("Created topic java.", lines);
    }

    [Theory]
    [InlineData(false, "sasl:alice/node1@CORP.TEST")]
    [InlineData(true, "sasl:alice")]
    public async Task ZooKeeperClients_AreNamedAsInZooKeeper(bool removes, string id)
    {
        await StartAsync($"--StreamCoord:Kerberos:RemoveHost={removes}", $"--StreamCoord:Kerberos:RemoveRealm={removes}");

        Assert.Equal([id], await _realm.RunAsync(Alice, "/usr/bin/python3", Script, "zookeeper", _silo.ZooKeeper, "/mine"));

        string login = await _realm.WriteLoginAsync("Client", Alice);
        await using var java = new ZooKeeperCli(_silo.ZooKeeper, login, $"-Djava.security.krb5.conf={_realm.Configuration}");
        await java.WaitForEventsAsync(2);
        Assert.Contains(java.Events, line => line.Contains("state:SaslAuthenticated", StringComparison.Ordinal));
        Assert.Contains("Created /mine/child", await java.RunAsync("create /mine/child"));
        // A service znode asks for the rights of her Kafka name.
        Assert.Contains("Created /zookeeper/quota/new", await java.RunAsync("create /zookeeper/quota/new"));
    }

    [Fact]
    public async Task Curl_TheTool_AndTheConsole_LogIn()
    {
        await StartAsync();
        string cookies = _directory.Combine("cookies");
        string tool = Path.Combine(AppContext.BaseDirectory, "streamcoord.dll");

        Assert.Contains("\"user\":\"alice\"", await CurlAsync("v1/me"), StringComparison.Ordinal);
        await _realm.RunAsync(Alice, "dotnet", tool, "topics", "create", "made", "--kerberos", "--url", $"{_silo.Http.BaseAddress}");
        Assert.Contains("\"made\"", await CurlAsync("v1/topics"), StringComparison.Ordinal);
        Assert.Equal(
            $"{_silo.Http.BaseAddress}console/topics",
            await CurlAsync("console/actions/kerberos?back=topics", "-c", cookies, "-w", "%{redirect_url}")
        );

        string ticket = (await File.ReadAllLinesAsync(cookies, Stop))[^1].Split('\t')[^1];
        using var request = new HttpRequestMessage(HttpMethod.Get, "/v1/me") { Headers = { { "Cookie", $"streamcoord_login={ticket}" } } };
        using HttpResponseMessage me = await _silo.Http.SendAsync(request, Stop);
        Assert.Contains("\"user\":\"alice\"", await me.Content.ReadAsStringAsync(Stop), StringComparison.Ordinal);
    }

    [Fact]
    public async Task BadTickets_AreRefused_AndTheLogSaysWhy()
    {
        await StartAsync("--StreamCoord:Kerberos:NameRules=RULE:[2:$1](alice)");
        await _realm.LogInAsync("bob");
        string token = await TokenAsync(Alice, "HTTP");
        Assert.Equal(HttpStatusCode.OK, await AskAsync(token));

        await RefuseAsync(token, "Request is a replay");
        await RefuseAsync(await TokenAsync(Alice, "kafka"), "This port needs one for 'HTTP'");
        await RefuseAsync(await TokenAsync(Alice, "HTTP", clock: "+10m"), "Clock skew too great");
        await RefuseAsync(await TokenAsync("bob", "HTTP"), "No rule maps bob@CORP.TEST");
        await RefuseAsync(Convert.ToBase64String("NTLMSSP\0"u8), "NTLM is not accepted");
        Assert.Equal(HttpStatusCode.Unauthorized, await AskAsync(Convert.ToBase64String([0x60, .. new byte[60_000]])));
    }

    [Fact]
    public async Task AnExpiredTicket_IsRefused()
    {
        await _realm.StartAsync(clock: "-2h");
        await _realm.LogInAsync(Alice, clock: "-2h");
        await StartSiloAsync();

        await RefuseAsync(await TokenAsync(Alice, "HTTP", clock: "-2h"), "Ticket expired");
    }

    [Fact]
    public async Task TheKeytab_ChangesWithoutARestart_AndIsAProblemWhileItIsMissing()
    {
        await StartAsync();
        Assert.Equal(HttpStatusCode.OK, await AskAsync(await TokenAsync(Alice, "HTTP")));

        await _realm.AddAsync(_realm.Keytab, "HTTP/127.0.0.1");
        Assert.Equal(HttpStatusCode.OK, await AskAsync(await TokenAsync(Alice, "HTTP")));
        await _realm.LogInAsync(Alice);
        Assert.Equal(HttpStatusCode.OK, await AskAsync(await TokenAsync(Alice, "HTTP")));

        File.Move(_realm.Keytab, $"{_realm.Keytab}.away");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await AskAsync(await TokenAsync(Alice, "HTTP")));
        Assert.Contains("could not read its keytab", await _silo.Http.GetStringAsync("/health/problems", Stop), StringComparison.Ordinal);
        File.Move($"{_realm.Keytab}.away", _realm.Keytab);
        Assert.Equal(HttpStatusCode.OK, await AskAsync(await TokenAsync(Alice, "HTTP")));
        Assert.DoesNotContain("keytab", await _silo.Http.GetStringAsync("/health/problems", Stop), StringComparison.Ordinal);
    }

    [Fact]
    public async Task AKeytabWithoutAListenersService_IsReported_AtStartupAndAfterAChange()
    {
        await StartAsync("--StreamCoord:Kerberos:KafkaService=broker");
        await AwaitProblemAsync("has no key for broker/HOST, so Kafka clients", isListed: true);
        Assert.Contains("has no key for broker/HOST", _silo.Output, StringComparison.Ordinal);

        await _realm.AddAsync(_realm.KeytabOf("rotated"), "broker/127.0.0.1");
        File.Move(_realm.KeytabOf("rotated"), _realm.Keytab, overwrite: true);

        // A cluster may use Kerberos only for Kafka, so this is a warning but no problem.
        await Poll.UntilAsync(() => _silo.Output.Contains("has no key for zookeeper/HOST or HTTP/HOST", StringComparison.Ordinal));
        await AwaitProblemAsync("keytab", isListed: false);

        Task AwaitProblemAsync(string text, bool isListed) =>
            Poll.UntilAsync(async () =>
                (await _silo.Http.GetStringAsync("/health/problems", Stop)).Contains(text, StringComparison.Ordinal) == isListed
            );
    }

    [Fact]
    public async Task AMissingKeytab_RefusesTheStart()
    {
        StreamCoordStartException refusal = await Assert.ThrowsAsync<StreamCoordStartException>(() => StartSiloAsync());

        Assert.Contains("Kerberos:KeytabPath", refusal.Message, StringComparison.Ordinal);
    }

    private async Task StartAsync(params string[] options)
    {
        await _realm.StartAsync();
        await _realm.LogInAsync(Alice);
        await StartSiloAsync(options);
    }

    private async Task StartSiloAsync(params string[] options) =>
        _silo = await InProcessSilo.StartAsync(
            _directory.Combine("data"),
            [
                $"--StreamCoord:Kerberos:KeytabPath={_realm.Keytab}",
                "--StreamCoord:Kafka:Security=SaslPlaintext",
                "--StreamCoord:Authorization:Enabled=true",
                "--StreamCoord:Authorization:SuperUsers=User:alice",
                "--StreamCoord:Authorization:AllowIfNoAcl=false",
                .. options,
            ]
        );

    private Task<string[]> KcatAsync(string principal, params string[] arguments) =>
        _realm.RunAsync(
            principal,
            [
                "kcat",
                "-b",
                _silo.Kafka,
                "-X",
                "security.protocol=SASL_PLAINTEXT",
                "-X",
                "sasl.kerberos.min.time.before.relogin=0",
                .. arguments,
            ]
        );

    private async Task<string> CurlAsync(string path, params string[] arguments) =>
        string.Concat(
            await _realm.RunAsync(
                Alice,
                ["curl", "-sSf", "--noproxy", "*", "--negotiate", "-u", ":", .. arguments, $"{_silo.Http.BaseAddress}{path}"]
            )
        );

    private async Task<string> TokenAsync(string principal, string service, string? clock = null) =>
        Assert.Single(await _realm.RunAtAsync(clock, principal, "/usr/bin/python3", Script, "token", service));

    private async Task<HttpStatusCode> AskAsync(string token)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/v1/users") { Headers = { Authorization = new("Negotiate", token) } };
        using HttpResponseMessage response = await _silo.Http.SendAsync(request, Stop);
        return response.StatusCode;
    }

    private async Task RefuseAsync(string token, string cause)
    {
        Assert.Equal(HttpStatusCode.Unauthorized, await AskAsync(token));
        Assert.Contains(cause, _silo.Output, StringComparison.Ordinal);
    }
}
