using System.Diagnostics;
using System.Text.Json.Nodes;
using Confluent.Kafka;
using Microsoft.Extensions.Hosting;
using StreamCoord.Client;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Cli.Tests.Teams;

/// <summary>A silo with <c>--secure</c>. Each test has its own teams, with one member who is named like the team.</summary>
public sealed class TeamSite : IAsyncLifetime
{
    private const string Password = "a-long-password";

    private ITestSilo _silo = null!;

    internal TemporaryDirectory Data { get; } = new();

    private string Authority => Data.Combine("security/ca.pem");

    public async ValueTask InitializeAsync() =>
        _silo = await InProcessSilo.StartAsync(
            Data.Path,
            "--StreamCoord:Security:Enabled=true",
            "--StreamCoord:Topics:Defaults=streamcoord.undo.ms=3600000",
            "--StreamCoord:Log:MaintenanceIntervalMs=1000",
            "--StreamCoord:Groups:InitialRebalanceDelayMs=0",
            "--StreamCoord:Groups:OffsetsPartitions=2",
            "--StreamCoord:Transactions:StatePartitions=2"
        );

    public async ValueTask DisposeAsync()
    {
        await _silo.DisposeAsync();
        Data.Dispose();
    }

    /// <summary>Creates a team and its member. The name is also that of its subtree, and with a dot its prefix.</summary>
    internal async Task<string> AddTeamAsync(string limits = "")
    {
        string name = $"t{Guid.NewGuid():n}"[..12];
        await RunAsync(null, $"users set {name}", Password);
        await RunAsync(null, $"teams set {name} --prefix {name}. --subtree /{name} {limits}");
        await RunAsync(null, $"roles assign {name} {name}");
        return name;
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

    internal async Task<string> RunAsync(string? user, string line, string input = "") => (await TryAsync(user, line, input)).Done().Out;

    internal async Task RefuseAsync(string? user, string line, string reason, string input = "")
    {
        ToolResult result = await TryAsync(user, line, input);
        Assert.True(result.Code == ExitCodes.Refused && result.Error.Contains(reason, StringComparison.Ordinal), $"{line}: {result}");
    }

    /// <summary>Returns the id of the deletion of a topic or a znode.</summary>
    internal async Task<string> FindUndoAsync(string name)
    {
        JsonNode? change = await Poll.ForAsync(
            async () =>
                JsonNode
                    .Parse(await RunAsync(null, "undo --output json"))!
                    .AsArray()
                    .FirstOrDefault(each => (string?)each!["subject"]!["name"] == name),
            found => found is not null
        );
        return $"{change!["id"]}";
    }

    internal ClientConfig KafkaOf(string user) =>
        new()
        {
            BootstrapServers = _silo.Kafka,
            SecurityProtocol = SecurityProtocol.SaslSsl,
            SaslMechanism = SaslMechanism.Plain,
            SaslUsername = user,
            SaslPassword = Password,
            SslCaLocation = Authority,
        };

    internal async Task<IHost> ConnectAsync(string user)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleansClient(client =>
            client.UseStreamCoord($"Gateways={_silo.Gateway};CaPath={Authority};User={user};Password={Password}")
        );
        IHost app = builder.Build();
        await app.StartAsync(TestContext.Current.CancellationToken);
        return app;
    }

    internal async Task<string> KazooAsync(string user, string program)
    {
        string lines = await RunAsync(null, $"connect {user} --for kazoo --with-password", Password);
        var python = new ProcessStartInfo(Prerequisite.PythonWithKazoo(), ["-c", $"{lines}{program}\nzk.stop()"]);
        return (await Tool.RunProcessAsync(python, TestContext.Current.CancellationToken)).Done().Out;
    }
}
