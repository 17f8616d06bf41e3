using System.Formats.Tar;
using System.IO.Pipelines;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using StreamCoord.Server;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Databases;
using StreamCoord.TestSupport.Processes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Cli.Tests;

/// <summary>An import raises the tree's epoch, which interrupts other clients' writes, so these tests have their own silos.</summary>
public sealed class ExactImportTests : IDisposable
{
    private const long SourceZxid = 0x5000_0000_0099;

    private readonly TemporaryDirectory _directory = new();

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Dispose();

    [Theory, RunsIn(TestTier.Soak)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Zxids_StayAboveTheSources_AfterAFailoverAndARestore(bool usesDatabase)
    {
        await using var database = new PostgreSqlServer();
        await using var cluster = new LocalCluster();
        if (usesDatabase)
        {
            await cluster.UseDatabaseAsync(database);
        }
        await cluster.StartAsync(1, 2, 3);
        await cluster.AwaitHealthyAsync(1);
        int leader = cluster.Log.Last(line => line.Contains("Sequencer epoch", StringComparison.Ordinal))[0] - '0';
        Uri other = cluster.Server((leader % 3) + 1).HttpAddress;

        (await RunAsync(other, ImportOf("/app", "/app/a"))).Done();
        await cluster.AwaitHealthyAsync(leader);
        string archive = _directory.Combine("backup.tar");
        (await RunAsync(other, $"cluster backup {archive}")).Done();
        await cluster.StopAsync(leader);
        await AssertContinuesAsync(other);

        await TarFile.ExtractToDirectoryAsync(archive, Directory.CreateDirectory(_directory.Combine("data")).FullName, false, Cancelled);
        await using StreamCoordServer restored = await StartAsync();
        await AssertContinuesAsync(restored.HttpAddress);
    }

    [Fact]
    public async Task AnImportThatIsKilled_IsNeverVisible_AndCanBeRepeated()
    {
        await using (
            SiloProcess silo = await SiloProcess.StartAsync(_directory.Combine("data"), "--StreamCoord:ZNodes:CheckpointBytes=65536")
        )
        {
            var body = new Pipe();
            using var content = new StreamContent(body.Reader.AsStream());
            Task upload = silo.Http.PostAsync($"/v1/tree/import?zxid={new Zxid(SourceZxid)}&count=99999", content, Cancelled);
            await body.Writer.WriteAsync(Encoding.UTF8.GetBytes(LinesOf(20_000)), Cancelled);
            await Poll.UntilAsync(async () => (await RunAsync(silo.Http.BaseAddress!, "znodes ls -R /zookeeper")).Out.Contains("%2Fapp"));
            Assert.DoesNotContain("app", (await RunAsync(silo.Http.BaseAddress!, "znodes ls /")).Done().Out);
            await silo.KillAsync();
            await body.Writer.CompleteAsync();
            await Assert.ThrowsAsync<HttpRequestException>(() => upload);
        }

        await using StreamCoordServer server = await StartAsync();

        Assert.StartsWith("NoNode", (await RunAsync(server.HttpAddress, "znodes get /app/1")).Error);
        await Poll.UntilAsync(async () => !(await RunAsync(server.HttpAddress, "znodes ls /zookeeper")).Done().Out.Contains("import"));
        (await RunAsync(server.HttpAddress, ImportOf("/app", "/app/a"))).Done();
        Assert.Equal(["/app", "/app/a"], (await RunAsync(server.HttpAddress, "znodes ls -R /app")).Lines);
        await AssertContinuesAsync(server.HttpAddress);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ARefusedImport_LeavesNothing()
    {
        await using StreamCoordServer server = await StartAsync();
        using var http = new HttpClient { BaseAddress = server.HttpAddress };
        Uri url = server.HttpAddress;
        (await RunAsync(url, "znodes create /taken mine --acl world:anyone:r")).Done();
        string import = ImportOf("/app", "/taken");

        Assert.Contains("/taken already exists here", (await RunAsync(url, import)).Error);
        Assert.Contains("/taken already exists here", (await RunAsync(url, $"{import} --dry-run")).Error);
        Assert.StartsWith("NoAuth", (await RunAsync(url, $"{import} --to /taken/below")).Error);
        Assert.Contains("Create it first", (await RunAsync(url, $"{import} --to /no/parent")).Error);
        Assert.Contains("Check --path", (await RunAsync(url, $"{import} --path /nothing")).Error);
        Assert.Contains("is the service's", (await RunAsync(url, $"{import} --to /brokers/x")).Error);
        Assert.Equal(ExitCodes.Usage, (await RunAsync(url, $"{import} --overwrite")).Code);
        foreach (
            (string lines, string message) in ((string, string)[])
                [
                    (LinesOf(20_000), "The body has 20001 znodes"),
                    (LinesOf(20_000) + "{", "number 20002 cannot be read"),
                    ("null", "is null instead of an object"),
                    ("{}", "'path' is required"),
                    ("""{"path":"/app/"}""", "must not end"),
                    ("""{"path":"/app","owner":7}""", "ephemeral"),
                    ("""{"path":"/app","mzxid":10}""", "newer than 0x9"),
                    ($$"""{"path":"/app","data":"{{new string('A', 1_500_000)}}"}""", "holds at most"),
                    (new string(' ', 5_000_000), "takes more than"),
                ]
        )
        {
            using var content = new StringContent(lines);
            using HttpResponseMessage response = await http.PostAsync("/v1/tree/import?zxid=0x9&count=1", content, Cancelled);
            Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
            Assert.Contains(message, await response.Content.ReadAsStringAsync(Cancelled));
        }

        Assert.DoesNotMatch("/app|import", (await RunAsync(url, "znodes ls -R /zookeeper")).Done().Out);
        Assert.Equal(["mine"], (await RunAsync(url, "znodes get /taken")).Lines);
        Assert.StartsWith("Imported 1 znode ", (await RunAsync(url, $"{import} --path /app")).Done().Out);
    }

    [Fact]
    public async Task WithAnotherServiceRoot_KafkasPathsAreImported()
    {
        await using StreamCoordServer server = await StartAsync("/own/root");

        ToolResult result = await RunAsync(
            server.HttpAddress,
            ImportOf("/brokers", "/own", "/own/root", "/own/root/brokers", "/streamcoord", "/streamcoord/topics") + " -o json"
        );

        Assert.Equal("""["/own/root/brokers","/streamcoord/topics"]""", JsonNode.Parse(result.Out)!["reserved"]!.ToJsonString());
        Assert.Equal(ExitCodes.Refused, result.Code);
        Assert.Equal(["/brokers"], (await RunAsync(server.HttpAddress, "znodes get /brokers")).Lines);
    }

    private static string LinesOf(int children) =>
        string.Concat(Enumerable.Range(0, children).Select(i => $"/app/{i}").Prepend("/app").Select(path => $"{{\"path\":\"{path}\"}}\n"));

    private static async Task AssertContinuesAsync(Uri url)
    {
        await Poll.ForAsync(() => RunAsync(url, "znodes set /app new"), result => result.Code == ExitCodes.Done);
        using var http = new HttpClient { BaseAddress = url };
        JsonNode stat = JsonNode.Parse(await http.GetStringAsync("/v1/znodes/app", Cancelled))!["stat"]!;
        Assert.InRange(Convert.ToInt64((string)stat["mzxid"]!, 16), SourceZxid + 1, long.MaxValue);
        Assert.Equal(["/app/a"], (await RunAsync(url, "znodes get /app/a")).Lines);
    }

    private static Task<ToolResult> RunAsync(Uri url, string line) => Tool.RunAsync([.. line.Split(' '), "--url", $"{url}"]);

    private string ImportOf(params string[] paths) =>
        "znodes import --from-data-dir "
        + ZooKeeperFiles.WriteDirectory(
            _directory.Combine("old"),
            SourceZxid,
            paths.Select(path => new WholeZNode { Path = path, Data = Encoding.UTF8.GetBytes(path) })
        );

    private Task<StreamCoordServer> StartAsync(string root = "/") =>
        StreamCoordServer.StartAsync(
            new StreamCoordServerOptions { DataDirectory = _directory.Combine("data"), Settings = { ["ZNodes:ServiceRoot"] = root } },
            Cancelled
        );
}
