using System.Diagnostics;
using System.Text.Json.Nodes;
using StreamCoord.Cli.Tests.Tables;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Cli.Tests.Access;

/// <summary>Runs the lines that the tool prints for a silo with <c>--secure</c>.</summary>
public sealed class PastedLineTests : IAsyncLifetime
{
    private const string Password = """a"b\c $(d)""";

    private readonly TemporaryDirectory _data = new();
    private ITestSilo _silo = null!;

    public async ValueTask InitializeAsync()
    {
        _silo = await InProcessSilo.StartAsync(
            _data.Path,
            "--StreamCoord:Security:Enabled=true",
            "--StreamCoord:Kafka:Listeners=INTERNAL://127.0.0.1:0,EXTERNAL://127.0.0.1:0",
            "--StreamCoord:Kafka:ListenerSecurityProtocolMap=INTERNAL:SASL_SSL,EXTERNAL:SASL_SSL",
            "--StreamCoord:Tables:FreshWaitMs=120000"
        );
        await RunAsync("users set shop");
    }

    public async ValueTask DisposeAsync()
    {
        await _silo.DisposeAsync();
        _data.Dispose();
    }

    [Fact]
    public async Task TheCheck_ListsAnOpenSubtree_AndItsCommandClosesIt()
    {
        await RunAsync("users set other");
        await RunAsync("znodes create /shop --acl world:anyone:cdrwa,sasl:Owner:*:");
        await RunAsync("znodes create -p /shop/locks/first");
        await RunAsync("znodes create /config/shop");
        ToolResult check = await TryAsync("security check");
        Assert.Equal(ExitCodes.Refused, check.Code);
        string[] commands = [.. check.Lines.Where(line => line.Contains("setAcl"))];
        Assert.Equal(["/config/shop", "/shop"], commands.Select(line => line.Split(' ')[^2]));

        await RunAsync(commands[1].Split("streamcoord ")[1].Replace("<user>", "shop"));

        await RunAsync("znodes create /shop/locks/later");

        Assert.DoesNotContain(" /shop", (await TryAsync("security check")).Out);
        Assert.Equal(ExitCodes.Refused, (await TryAsync("znodes delete /shop/locks/first", "--user", $"other:{Password}")).Code);
        (await TryAsync("znodes delete /shop/locks/first", "--user", $"shop:{Password}")).Done();
        await RunAsync("znodes deleteall /shop/locks");
        await RunAsync(commands[0].Split("streamcoord ")[1].Replace("<user>", "shop"));
        await RunAsync("security check");
    }

    [Fact]
    public async Task Connect_PrefersTheExternalListener_AndNamesNoPrivateFileWithoutAdvice()
    {
        string external = (await RunAsync("znodes get /brokers/ids/1")).Out.Split("\"EXTERNAL://")[1].Split('"')[0];

        ToolResult java = await RunAsync("connect shop --for java");

        Assert.Contains($"bootstrap.servers={external}", java.Lines);
        Assert.Contains("INTERNAL, EXTERNAL", java.Error);
        Assert.DoesNotContain($"bootstrap.servers={external}", (await RunAsync("connect shop --for java --listener internal")).Lines);
        Assert.Equal(ExitCodes.Usage, (await TryAsync("connect shop --for java --listener other")).Code);
        Assert.DoesNotContain("ca.pem", java.Out);
        Assert.Contains("Other accounts cannot read", (await RunAsync("connect shop --for librdkafka")).Error);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task Kazoo_LogsIn_AndUsesASubtreeThatIsClosedForItsUser()
    {
        await RunAsync("znodes create /shop mine --acl sasl:User:shop:cdrwa");
        string lines = (await RunAsync("connect shop --for kazoo --with-password")).Out;

        var python = new ProcessStartInfo(Prerequisite.PythonWithKazoo(), ["-c", $"{lines}print(zk.get('/shop')[0])\nzk.stop()"]);

        Assert.Equal("b'mine'\n", (await Tool.RunProcessAsync(python, TestContext.Current.CancellationToken)).Done().Out);
    }

    [Theory, RunsIn(TestTier.Soak)]
    [InlineData("PyIceberg")]
    [InlineData("Polars")]
    public async Task APythonReader_LogsIn_AndTrustsTheSilo(string engine)
    {
        await RunAsync("topics create clicks -c streamcoord.table=append");
        await RunAsync("produce clicks");
        await RunAsync("roles assign reader shop");
        await RunAsync("tables describe clicks");
        string lines = (string)JsonNode.Parse((await RunAsync("tables attach clicks --output json")).Out)![engine]!;
        // The readers' default for files is AWS.
        string own = $$"""credential=login, **{"s3.endpoint": "https://{{_silo.Http.BaseAddress!.Authority}}", "s3.region": "us-east-1"}""";

        string printed = await ReaderTests.RunPythonAsync(
            "-c",
            $"import os\nos.environ['STREAMCOORD_USER'] = r'shop:{Password}'\n{lines.Replace("credential=login", own)}"
        );

        Assert.Matches(@"kafka_offset: \[\[0\]\]|shape: \(1, ", printed);
    }

    private Task<ToolResult> TryAsync(string line, params string[] more) =>
        Tool.RunAsync([.. line.Split(' '), .. more, "--profile", _data.Combine("profile.json")], Password);

    private async Task<ToolResult> RunAsync(string line) => (await TryAsync(line)).Done();
}
