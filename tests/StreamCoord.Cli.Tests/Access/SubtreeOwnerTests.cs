using System.Diagnostics;
using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StreamCoord.Client;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;
using StreamCoord.TestSupport.Processes;
using StreamCoord.ZNodes;

namespace StreamCoord.Cli.Tests.Access;

/// <summary>With <c>--secure</c>, what the user shop creates with its client's default ACL is closed to the user other.</summary>
public sealed class SubtreeOwnerTests(SubtreeOwnerTests.Server server) : IClassFixture<SubtreeOwnerTests.Server>
{
    private const string Password = "a-long-password";

    private readonly string _name = $"n{Guid.NewGuid():n}";

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private string Top => $"/{_name}";

    [Theory]
    [InlineData("get {0}/a", "read")]
    [InlineData("ls {0}", "read")]
    [InlineData("getAcl {0}/a", "read")]
    [InlineData("set {0}/a changed", "write")]
    [InlineData("create {0}/a/b", "create")]
    [InlineData("delete {0}/a", "delete")]
    [InlineData("setAcl {0}/a world:anyone:r", "alter")]
    public async Task AnotherUser_IsRefused_UntilTheNamedCommandSharesTheSubtree(string request, string operation)
    {
        await RunAsync("shop", $"znodes create -p {Top}/a secret");
        string line = $"znodes {request.Replace("{0}", Top)}";

        string command = await RefuseAsync(line);

        Assert.Equal($"acls add --principal User:other --operation {operation} --subtree {Top}", command);
        await RunAsync(null, command);
        await RunAsync("other", line);
    }

    [Fact]
    public async Task AGrant_CoversLaterZNodesAndNoMore_AndCanBeRevoked()
    {
        await RunAsync("shop", $"znodes create {Top}");
        string grant = await RefuseAsync($"znodes get {Top}");
        await RunAsync(null, grant);

        await RunAsync("shop", $"znodes create {Top}/later secret");
        await RunAsync("shop", $"znodes create {Top}/private --acl sasl:User:shop:cdrwa");

        Assert.Contains("secret", await RunAsync("other", $"znodes get {Top}/later"));
        Assert.Equal(ExitCodes.Refused, (await server.TryAsync("other", $"znodes get {Top}/private")).Code);
        await RefuseAsync($"znodes set {Top}/later changed");
        await RunAsync(null, grant.Replace("acls add", "acls remove"));
        await RefuseAsync($"znodes get {Top}/later");
        Assert.Contains("not a top-level znode", (await server.TryAsync(null, $"{grant}/later")).Error);
    }

    [Fact]
    public async Task TheOwner_OutlastsNewAcls_AndAnEntryThatNamesAUserOpensOneZNode()
    {
        await RunAsync("shop", $"znodes create {Top} --acl sasl:User:shop:cdrwa");
        await RefuseAsync($"znodes delete {Top}");
        await RunAsync("shop", $"znodes create {Top}/named secret --acl world:anyone:cdrwa,sasl:User:other:r");
        await RunAsync("shop", $"znodes create {Top}/fixed --acl world:anyone:r");
        await RunAsync("shop", $"znodes setAcl {Top} world:anyone:cdrwa");

        Assert.Contains("secret", await RunAsync("other", $"znodes get {Top}/named"));
        await RefuseAsync($"znodes get {Top}");
        await RefuseAsync($"znodes get {Top}/fixed");
        Assert.Equal(ExitCodes.Refused, (await server.TryAsync("shop", $"znodes set {Top}/fixed changed")).Code);
        Assert.DoesNotContain("named", await RunAsync("other", "znodes find / --filter named"));
        Assert.DoesNotContain(Top, (await server.TryAsync(null, "security check")).Out);
    }

    [Fact]
    public async Task ADeletedSubtree_StaysPrivate_InItsHistory_AndAfterItsUndo()
    {
        await RunAsync("shop", $"znodes create -p {Top}/a secret");
        await RunAsync("shop", $"znodes deleteall {Top}");
        JsonNode? change = await Poll.ForAsync(
            async () =>
                JsonNode
                    .Parse(await RunAsync(null, "undo --output json"))!
                    .AsArray()
                    .FirstOrDefault(each => (string?)each!["subject"]!["name"] == Top),
            found => found is not null
        );

        Assert.Contains("0x", await RunAsync("shop", $"znodes history {Top}/a"));
        Assert.DoesNotContain("0x", (await server.TryAsync("other", $"znodes history {Top}/a")).Out);
        await Poll.ForAsync(() => RunAsync(null, "undo"), list => list.Contains("shop at"));
        Assert.DoesNotContain("shop at", await RunAsync("other", "undo"));
        await RefuseAsync($"undo {change!["id"]} --as /mine{_name}");
        await RunAsync(null, $"undo {change["id"]}");
        Assert.Contains("secret", await RunAsync("shop", $"znodes get {Top}/a"));
        await RefuseAsync($"znodes get {Top}/a");
    }

    [Fact]
    public async Task AnImport_KeepsTheAccessOfItsSource()
    {
        const string Open = """{"children":[{"name":"a"}]}""";
        await RunAsync("shop", $"znodes create -p {Top}/a secret");

        ToolResult owned = await server.TryAsync(null, $"znodes import {Top}-owned", await RunAsync(null, $"znodes export {Top}"));
        (await server.TryAsync(null, $"znodes import {Top}-open", Open)).Done();
        (await server.TryAsync(null, $"znodes import {Top}-deep/below", Open)).Done();

        Assert.Contains("belong to the user shop", owned.Done().Out);
        await RunAsync("shop", $"znodes set {Top}-owned/a changed");
        await RefuseAsync($"znodes get {Top}-owned/a");
        await RunAsync("shop", $"znodes create {Top}-open/later");
        await RunAsync("other", $"znodes set {Top}-open/later changed");
        await RunAsync("other", $"znodes set {Top}-deep/below/a changed");
        Assert.Equal("world:anyone:cdrwa\n", await RunAsync("other", $"znodes getAcl {Top}-open"));
        ToolResult check = await server.TryAsync(null, "security check");
        Assert.Equal(ExitCodes.Refused, check.Code);
        Assert.Contains($"setAcl -R {Top}-open ", check.Out);
    }

    [Fact]
    public async Task ARestore_KeepsTheAccessOfItsSource_AlsoBelowAnOwnedZNode()
    {
        string archive = server.Data.Combine($"{_name}.tar");
        await RunAsync("shop", $"znodes create -p {Top}/a secret");
        (await server.TryAsync(null, $"znodes import {Top}-open", "{}")).Done();
        await RunAsync(null, $"cluster backup {archive}");

        await RunAsync(null, $"backups restore {archive} --path {Top} --as {Top}-restored");
        await RunAsync(null, $"backups restore {archive} --path {Top}-open --as {Top}/open");

        await RunAsync("shop", $"znodes create {Top}-restored/later");
        await RefuseAsync($"znodes get {Top}-restored/later");
        await RunAsync("other", $"znodes create {Top}/open/later");
        await RunAsync("other", $"znodes get {Top}/open/later");
    }

    [Fact]
    public async Task AChangeTopic_WaitsForItsGrant_AndThenMissesNothing()
    {
        await RunAsync(null, $"topics create {_name} -c streamcoord.znodes.path={Top}");
        await RunAsync("shop", $"znodes create -p {Top}/a secret");
        string grant = $"acls add --principal Topic:{_name} --operation read --subtree {Top}";
        string consume = $"consume {_name} --from-beginning --exit";

        await Poll.UntilAsync(async () => (await server.TryAsync(null, "problems --output json")).Out.Contains(grant));
        Assert.Equal("", await RunAsync(null, consume));
        await RunAsync(null, grant);

        await Poll.UntilAsync(async () => (await RunAsync(null, consume)).Contains("secret"));
        await RefuseAsync($"znodes get {Top}/a");
    }

    [Fact]
    public async Task ACSharpApp_OwnsItsSubtree_AndAWatchOfAnotherSeesNothingOfIt()
    {
        using IHost shopApp = await ConnectAsync("shop");
        using IHost otherApp = await ConnectAsync("other");
        await using ZNodeSession shop = await shopApp.Services.GetRequiredService<StreamCoordClient>().OpenSessionAsync(null, Stop);
        await using ZNodeSession other = await otherApp.Services.GetRequiredService<StreamCoordClient>().OpenSessionAsync(null, Stop);
        await using ZNodeWatch watch = await other.WatchAsync("/", isRecursive: true, Stop);

        await shop.EnsurePathAsync($"{Top}/a", Stop);
        await shop.SetAsync($"{Top}/a", "secret", cancellationToken: Stop);
        await other.EnsurePathAsync($"{Top}-other", Stop);

        Assert.Equal(
            $"{Top}-other",
            (await watch.ReadAsync(Stop).FirstAsync(change => change.Path.StartsWith(Top, StringComparison.Ordinal), Stop)).Path
        );
        ZNodeException refusal = await Assert.ThrowsAnyAsync<ZNodeException>(() =>
            other.MultiAsync([new SetDataOperation($"{Top}-other", null), new SetDataOperation($"{Top}/a", null)], Stop)
        );
        Assert.Equal(ZNodeError.NoAuth, refusal.Error);
        Assert.Contains($"--operation write --subtree {Top}", refusal.Message);
    }

    [Fact]
    public async Task Kazoo_OwnsItsSubtree_AndTheSiloLogsHowToShareIt()
    {
        await KazooAsync("shop", $"zk.create('{Top}/a', b'secret', makepath=True)\nzk.get('{Top}/a')");

        string printed = await KazooAsync("other", $"try: zk.get('{Top}/a')\nexcept Exception as refusal: print(type(refusal).__name__)");

        Assert.Equal("NoAuthError\n", printed);
        await server.Silo.WaitForOutputAsync("streamcoord acls add --principal User:other");
    }

    [Fact]
    public async Task ADeadLetterTopic_GetsTheAclsOfItsOriginal_UnlessItsNameWasChosen()
    {
        await RunAsync(null, $"topics create {_name}");
        await RunAsync(null, $"acls add --principal shop --operation read --topic {_name}");
        (await server.TryAsync(null, $"produce {_name}", "job")).Done();

        await RejectAsync($"{_name}-b", $"--set errors.deadletterqueue.topic.name=dlq.{_name}-chosen", $"dlq.{_name}-chosen");
        await RejectAsync(_name, "", $"dlq.{_name}");

        Assert.Contains("job", await RunAsync("shop", $"consume dlq.{_name} --from-beginning --exit"));
        Assert.Equal(ExitCodes.Refused, (await server.TryAsync("other", $"consume dlq.{_name} --from-beginning --exit")).Code);
        Assert.Equal(ExitCodes.Refused, (await server.TryAsync("shop", $"consume dlq.{_name}-chosen --from-beginning --exit")).Code);

        async Task RejectAsync(string queue, string options, string letters)
        {
            await RunAsync(null, $"queues create {queue} --topic {_name} {options}");
            string job = await Poll.ForAsync(() => RunAsync(null, $"queues take {queue} {_name}"), taken => taken.Contains('\t'));
            await RunAsync(null, $"queues reject {queue} {job.Split('\t')[0]}");
            await Poll.UntilAsync(async () => (await RunAsync(null, $"consume {letters} --from-beginning --exit")).Contains("job"));
        }
    }

    private async Task<string> RunAsync(string? user, string line) => (await server.TryAsync(user, line)).Done().Out;

    // Returns the command that the refusal names.
    private async Task<string> RefuseAsync(string line)
    {
        ToolResult refusal = await server.TryAsync("other", line);
        Assert.True(refusal.Code == ExitCodes.Refused && refusal.Error.Contains("belongs to the user shop"), $"{refusal}");
        return refusal.Error.Split("runs: streamcoord ")[1].Split('\n')[0];
    }

    private async Task<IHost> ConnectAsync(string user)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddStreamCoordClient(
            $"{server.Silo.Gateway};CaPath={server.Data.Combine("security/ca.pem")};User={user};Password={Password}"
        );
        IHost app = builder.Build();
        await app.StartAsync(Stop);
        return app;
    }

    private async Task<string> KazooAsync(string user, string program)
    {
        string lines = (await server.TryAsync(null, $"connect {user} --for kazoo --with-password", Password)).Done().Out;
        var python = new ProcessStartInfo(Prerequisite.PythonWithKazoo(), ["-c", $"{lines}{program}\nzk.stop()"]);
        return (await Tool.RunProcessAsync(python, Stop)).Done().Out;
    }

    public sealed class Server : IAsyncLifetime
    {
        internal TemporaryDirectory Data { get; } = new();

        internal ITestSilo Silo { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            Silo = await InProcessSilo.StartAsync(Data.Path, "--StreamCoord:Security:Enabled=true");
            (await TryAsync(null, "users set shop", Password)).Done();
            (await TryAsync(null, "users set other", Password)).Done();
        }

        public async ValueTask DisposeAsync()
        {
            await Silo.DisposeAsync();
            Data.Dispose();
        }

        /// <summary>Runs the tool as a user, or as the administrator.</summary>
        internal Task<ToolResult> TryAsync(string? user, string line, string input = "") =>
            Tool.RunAsync(
                [
                    .. line.Split(' ', StringSplitOptions.RemoveEmptyEntries),
                    .. user is null ? [] : (string[])["--user", $"{user}:{Password}"],
                    "--profile",
                    Data.Combine("profile.json"),
                ],
                input
            );
    }
}
