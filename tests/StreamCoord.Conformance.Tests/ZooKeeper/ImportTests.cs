using System.Text;
using System.Text.Json.Nodes;
using StreamCoord.Cli;
using StreamCoord.Cli.Output;
using StreamCoord.Conformance.Tests.Operations;
using StreamCoord.Conformance.Tests.Reference;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Conformance.Tests.ZooKeeper;

/// <summary>The tool imports the tree of a live ZooKeeper server into a silo.</summary>
public sealed class ImportTests
{
    private const string Owner = "owner:word";

    [Fact]
    public async Task TreeOfZooKeeper_IsImported()
    {
        using var directory = new TemporaryDirectory();
        await using ZooKeeperServer server = await ZooKeeperServer.StartAsync(tickTimeMs: 3_000, OperationGenerator.Digest("super:test"));
        await using ITestSilo silo = await InProcessSilo.StartAsync(directory.Path);
        await using var kazoo = new KazooDriver(server.Address, sessionTimeoutMs: 30_000);
        string closed = $"digest:{OperationGenerator.Digest(Owner)}:cdrwa";
        TreeOperation[] made =
        [
            new("open", "c"),
            new("auth", "c") { User = Owner },
            new("create", "c")
            {
                Path = "/app",
                Data = Base64("root"),
                Acl = ["world:anyone:r", closed],
            },
            new("create", "c") { Path = "/app/null" },
            new("create", "c")
            {
                Path = "/app/secret",
                Data = Base64("gold"),
                Acl = [closed],
            },
            new("create", "c") { Path = "/app/queue", Data = Base64("") },
            new("create", "c") { Path = "/app/queue/s", Mode = "persistent_sequential" },
            new("delete", "c") { Path = "/app/queue/s0000000000" },
            new("create", "c") { Path = "/app/queue/s", Mode = "persistent_sequential" },
            new("create", "c") { Path = "/app/queue/event-1700000000" },
            new("create", "c") { Path = "/app/queue/e", Mode = "ephemeral_sequential" },
            new("create", "c") { Path = "/app/container", Mode = "container" },
            new("create", "c")
            {
                Path = "/app/ttl",
                Mode = "ttl",
                Ttl = 1_000_000,
            },
        ];
        foreach (TreeOperation operation in made)
        {
            TreeReply reply = await kazoo.RunAsync(operation);
            Assert.True(reply.IsOk, $"{operation}: {reply}");
        }

        (int code, string _, string error) = await RunAsync(silo, "znodes", "import", "--from-zookeeper", server.Address);
        Assert.Equal(ExitCodes.Refused, code);
        Assert.Contains("--auth", error, StringComparison.Ordinal);
        (code, string text, error) = await RunAsync(
            silo,
            "znodes",
            "import",
            "--from-zookeeper",
            server.Address,
            "--to",
            "/imported",
            "--auth",
            Owner,
            "-o",
            "json"
        );

        Assert.True(code == ExitCodes.Done, error);
        JsonNode summary = JsonNode.Parse(text)!;
        Assert.Equal(
            (9, 8, 1, 0),
            ((int)summary["znodes"]!, (int)summary["data_bytes"]!, (int)summary["ephemerals_left_out"]!, (int)summary["vanished"]!)
        );
        (_, text, _) = await RunAsync(silo, "znodes", "ls", "-R", "/imported", "--user", Owner);
        Assert.Equal(
            [
                "/imported",
                "/imported/app",
                "/imported/app/container",
                "/imported/app/null",
                "/imported/app/queue",
                "/imported/app/queue/event-1700000000",
                "/imported/app/queue/s0000000001",
                "/imported/app/secret",
                "/imported/app/ttl",
            ],
            text.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        );
        Assert.Equal("root\n", (await RunAsync(silo, "znodes", "get", "/imported/app")).Out);
        Assert.Equal("null\n", (await RunAsync(silo, "znodes", "get", "/imported/app/null")).Out);
        Assert.Equal("\n", (await RunAsync(silo, "znodes", "get", "/imported/app/queue")).Out);
        Assert.Equal("gold\n", (await RunAsync(silo, "znodes", "get", "/imported/app/secret", "--user", Owner)).Out);
        Assert.StartsWith("NoAuth", (await RunAsync(silo, "znodes", "get", "/imported/app/secret")).Error, StringComparison.Ordinal);
        Assert.Equal($"world:anyone:r\n{closed}\n", (await RunAsync(silo, "znodes", "getAcl", "/imported/app", "--user", Owner)).Out);

        // The source's counter shows that the date is not a sequence number.
        Assert.Equal(
            "Created /imported/app/queue/s0000000002\n",
            (await RunAsync(silo, "znodes", "create", "/imported/app/queue/s", "--sequential")).Out
        );
    }

    internal static async Task<(int Code, string Out, string Error)> RunAsync(ITestSilo silo, params string[] arguments)
    {
        using var output = new StringWriter { NewLine = "\n" };
        using var errors = new StringWriter { NewLine = "\n" };
        int code = await CommandLine.RunAsync(
            [.. arguments, "--url", silo.Http.BaseAddress!.ToString()],
            new Terminal(output, errors, () => Stream.Null, IsInteractive: false, TimeProvider.System)
        );
        return (code, output.ToString(), errors.ToString());
    }

    private static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));
}
