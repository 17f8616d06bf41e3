using System.Buffers.Binary;
using System.Text.Json.Nodes;
using StreamCoord.Cli;
using StreamCoord.Cli.ZooKeeper.Files;
using StreamCoord.Conformance.Tests.Operations;
using StreamCoord.Conformance.Tests.Reference;
using StreamCoord.Conformance.Tests.ZooKeeper.Wire;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Conformance.Tests.ZooKeeper;

/// <summary>Runs the commands of docs/migrating-from-zookeeper.md on the files of a real ZooKeeper that was killed under load.</summary>
public sealed class MigrationTests(ITestOutputHelper output) : IDisposable
{
    private const string Super = "super:secret";
    private const int Ephemeral = 1;
    private const int Sequential = 2;

    private readonly TemporaryDirectory _directory = new();
    private readonly Queue<string> _steps = new(
        File.ReadLines(RepositoryFiles.PathOf("docs/migrating-from-zookeeper.md"))
            .Select(line => line.Trim())
            .Where(line => line.StartsWith("streamcoord ", StringComparison.Ordinal))
    );

    private string[] Snapshots => Directory.GetFiles(_directory.Combine("data/version-2"), "snapshot.*");

    public void Dispose() => _directory.Dispose();

    [Theory, RunsIn(TestTier.Soak)]
    [InlineData("")]
    [InlineData("snappy")]
    public async Task TheDocumentedSteps_MoveExactly_AndBack(string compression)
    {
        (string fuzzy, long seen) = await KillUnderLoadAsync(compression);
        Assert.EndsWith(compression, fuzzy);
        DeleteSnapshotsAfter(ZxidOf(fuzzy));
        await using ITestSilo silo = await InProcessSilo.StartAsync(_directory.Combine("silo"));
        Assert.False(await AcceptsAsync(silo.ZooKeeper, 900L << 32));

        // Both leave out the reserved paths, so their results are incomplete.
        JsonNode rehearsal = await StepAsync(silo, expected: ExitCodes.Refused);
        Assert.StartsWith("NoNode", (await ImportTests.RunAsync(silo, "znodes", "get", "/app")).Error);
        JsonNode import = await StepAsync(silo, expected: ExitCodes.Refused);

        Assert.Equal((fuzzy, (int)rehearsal["znodes"]!), ((string)import["snapshot"]!, (int)import["znodes"]!));
        Assert.InRange(Convert.ToInt64((string)import["source_zxid"]!, 16), seen, long.MaxValue);
        Assert.Equal("""["/brokers","/config/topics"]""", import["reserved"]!.ToJsonString());
        Assert.Contains("/app/locks/lock-0000000000", import["ephemerals"]!.AsArray().GetValues<string>());
        Assert.True(await AcceptsAsync(silo.ZooKeeper, 900L << 32));

        // From its whole log, ZooKeeper computes the truth without any fuzzy snapshot.
        DeleteSnapshotsAfter(0);
        await using ZooKeeperServer old = await StartAsync(compression);
        JsonNode comparison = await StepAsync(silo, old.Address);
        const int QuotasAndConfig = 4;
        Assert.Equal(((int)import["znodes"]! - QuotasAndConfig, 0), ((int)comparison["compared"]!, (int)comparison["newer_pzxids"]!));

        using RawConnection moved = await ConnectAsync(silo.ZooKeeper);
        long newest = await SendAsync(
            moved,
            [
                Request.SetData("/app", "moved", version: 1),
                Request.Create("/app/locks/lock-", flags: Sequential),
                Request.Delete("/app/null"),
                Request.Exists("/zookeeper/quota/app/zookeeper_limits"),
            ]
        );
        JsonObject changes = (await StepAsync(silo, old.Address, ExitCodes.Damaged))["differences"]!.AsObject();
        Assert.Equal(["/app", "/app/locks", "/app/locks/lock-0000000001", "/app/null"], changes.Select(change => change.Key));
        Assert.StartsWith("data, version 1 became 2, mzxid", (string)changes["/app"]!);
        Assert.Equal((false, true), (await AcceptsAsync(old.Address, newest), await AcceptsAsync(old.Address, 0)));
        Assert.Contains(
            "/app/secret: cannot be read",
            (await ImportTests.RunAsync(silo, "znodes", "compare", old.Address, silo.ZooKeeper, "--path", "/app")).Out
        );
    }

    [Fact]
    public async Task ContainersAndTtls_KeepTheirKind()
    {
        await using (ZooKeeperServer old = await StartAsync("gz"))
        {
            using RawConnection client = await ConnectAsync(old.Address);
            await SendAsync(
                client,
                [
                    Request.CreateContainer("/used"),
                    Request.Create("/used/e", flags: Ephemeral),
                    Request.CreateContainer("/unused"),
                    Request.CreateTtl("/short", 1),
                    Request.CreateTtl("/long", 86_400_000),
                ]
            );
        }
        await using ITestSilo silo = await InProcessSilo.StartAsync(
            _directory.Combine("silo"),
            "--StreamCoord:ZooKeeper:ContainerCheckMs=50"
        );

        var import = await ImportTests.RunAsync(
            silo,
            "znodes",
            "import",
            "--from-data-dir",
            _directory.Combine("data"),
            "--log-dir",
            _directory.Combine("logs"),
            "--to",
            "/c"
        );

        Assert.StartsWith("Imported 5 znodes", import.Out);
        Assert.EndsWith(".gz", Assert.Single(Snapshots));
        Assert.DoesNotContain("skipped", import.Out);
        await Poll.ForAsync(() => ImportTests.RunAsync(silo, "znodes", "ls", "-R", "/c"), list => list.Out == "/c\n/c/long\n/c/unused\n");
    }

    private async Task<(string FuzzySnapshot, long SeenZxid)> KillUnderLoadAsync(string compression)
    {
        int seed = TestSeed.Next();
        output.WriteLine($"Seed {seed}");
        var random = new Random(seed);
        await using ZooKeeperServer server = await StartAsync(compression);
        using RawConnection client = await ConnectAsync(server.Address);
        string[] plain = ["/app", "/app/locks", "/brokers", "/brokers/ids", "/config", "/config/topics", "/config/shop", "/load"];
        long seen = await SendAsync(
            client,
            [
                .. plain.Select(path => Request.Create(path, path)),
                Request.SetData("/app", "ä"),
                Request.Create("/app/null", null),
                Request.Create("/app/secret", "gold", acl: [new WireAcl(WireAcl.All, "digest", OperationGenerator.Digest(Super))]),
                Request.Create("/app/locks/lock-", flags: Ephemeral | Sequential),
                Request.Create("/zookeeper/quota/app"),
                Request.Create("/zookeeper/quota/app/zookeeper_limits", "count=99,bytes=-1"),
                Request.Create("/zookeeper/quota/app/zookeeper_stats", "count=0,bytes=0"),
                .. Enumerable.Range(0, 1_000).Select(i => Request.Create($"/load/{i}", new string('x', i))),
            ]
        );
        string? fuzzy = null;
        await Poll.UntilAsync(
            async () =>
            {
                using RawConnection passing = await ConnectAsync(server.Address);
                seen = await SendAsync(passing, [.. Load(), Request.Close()], mayFail: true);
                fuzzy = Snapshots.OrderBy(ZxidOf).TakeLast(2).FirstOrDefault(file => ZxidOf(file) > 2_000 && IsFuzzy(file));
                return fuzzy is not null;
            },
            pauseMsMax: 1
        );
        await client.SendAsync(Load());
        Assert.NotNull(await client.ReadAsync());
        return (fuzzy!, seen);

        Request[] Load() => [.. Enumerable.Range(0, 1_000).Select(_ => random.Next(5) == 0 ? Request.Multi(Write(7), Write(7)) : Write(9))];

        Request Write(int kinds)
        {
            string path = $"/load/{random.Next(100)}{(random.Next(2) == 0 ? "" : "/child")}";
            return random.Next(kinds) switch
            {
                0 or 1 => Request.Delete(path),
                2 or 3 => Request.SetData(path, $"{random.Next()}"),
                4 => Request.Create(path, flags: random.Next(4)),
                5 or 6 => Request.Create(path, null),
                7 => Request.CreateTtl(path, 86_400_000),
                _ => Request.SetAcl(path, [WireAcl.World(WireAcl.All), new WireAcl(WireAcl.Read, "digest", $"u{random.Next()}:hash")]),
            };
        }
    }

    private async Task<JsonNode> StepAsync(ITestSilo silo, string old = "", int expected = ExitCodes.Done)
    {
        Dictionary<string, string> places = new()
        {
            ["/var/lib/zookeeper"] = _directory.Combine("data"),
            ["/var/lib/zookeeper-log"] = _directory.Combine("logs"),
            ["old:2181"] = old,
            ["new:2181"] = silo.ZooKeeper,
        };
        (int code, string text, string error) = await ImportTests.RunAsync(
            silo,
            [.. _steps.Dequeue().Split(' ').Skip(1).Select(word => places.GetValueOrDefault(word, word)), "-o", "json"]
        );
        Assert.True(code == expected, error + text);
        return JsonNode.Parse(text)!;
    }

    // With this tick, no session expires during a test.
    private Task<ZooKeeperServer> StartAsync(string compression) =>
        ZooKeeperServer.StartInAsync(
            _directory.Path,
            tickTimeMs: 300_000,
            OperationGenerator.Digest(Super),
            "-Dzookeeper.snapCount=1000",
            "-Dzookeeper.preAllocSize=1024",
            $"-Dzookeeper.snapshot.compression.method={compression}"
        );

    private void DeleteSnapshotsAfter(long zxid) => Array.ForEach(Array.FindAll(Snapshots, file => ZxidOf(file) > zxid), File.Delete);

    private static long ZxidOf(string file) => Convert.ToInt64(Path.GetFileName(file).Split('.')[1], 16);

    private static bool IsFuzzy(string snapshot)
    {
        using FileStream file = File.OpenRead(snapshot);
        try
        {
            return SnapshotFile.Read(file, Path.GetExtension(snapshot), TestContext.Current.CancellationToken).Newest.Value
                > ZxidOf(snapshot);
        }
        catch (InvalidDataException)
        {
            return false; // It is still being written.
        }
    }

    private static async Task<RawConnection> ConnectAsync(string address) =>
        (await RawConnection.ConnectAsync(address, new ConnectRequest())).Connection;

    private static async Task<bool> AcceptsAsync(string address, long seenZxid)
    {
        (RawConnection connection, ConnectReply? reply) = await RawConnection.ConnectAsync(
            address,
            new ConnectRequest { LastZxidSeen = seenZxid }
        );
        connection.Dispose();
        return reply is { IsAccepted: true };
    }

    // Returns the zxid of the last response.
    private static async Task<long> SendAsync(RawConnection client, Request[] requests, bool mayFail = false)
    {
        byte[]? reply = null;
        foreach (int xid in await client.SendAsync(requests))
        {
            reply = await client.ReadAsync();
            Assert.True(mayFail || BinaryPrimitives.ReadInt32BigEndian(reply.AsSpan(12)) == 0, $"Request {xid} failed.");
        }
        return BinaryPrimitives.ReadInt64BigEndian(reply.AsSpan(4));
    }
}
