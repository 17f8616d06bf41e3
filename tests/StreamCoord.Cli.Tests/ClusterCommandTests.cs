using System.Text.Json.Nodes;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Cli.Tests;

public sealed class ClusterCommandTests(OneSilo silo)
{
    [Fact]
    public async Task Status_ShowsBrokersAndPartitions()
    {
        (await silo.RunAsync(["topics", "create", "counted", "--partitions", "4"])).Done();

        ToolResult text = await Poll.ForAsync(() => silo.RunAsync(["cluster", "status"]), result => result.Code == ExitCodes.Done);
        JsonNode status = JsonNode.Parse((await silo.RunAsync(["cluster", "status", "-o", "json"])).Out)!;

        Assert.Contains(", 0 without a leader, 0 under-replicated", text.Lines[0], StringComparison.Ordinal);
        Assert.Contains(silo.Silo.Kafka, text.Lines[2], StringComparison.Ordinal);
        Assert.True((int)status["partition_count"]! >= 4);
        Assert.Equal((int)status["partition_count"]!, (int)status["brokers"]![0]!["leaders"]!);
    }

    [Fact]
    public async Task Status_CountsReplicasOnDeadBrokersAsMissing()
    {
        // Broker 3 of three is dead. It is still in the in-sync set of "quiet", was the leader of "gone", and does not affect "asleep".
        await using var gateway = new FakeGateway(
            new Dictionary<string, string>
            {
                ["/v3/clusters"] = """{"data":[{"cluster_id":"c"}]}""",
                ["/v3/clusters/c/brokers"] =
                    """{"data":[{"broker_id":1,"host":"a","port":1,"cluster_id":"c"},"""
                    + """{"broker_id":2,"host":"b","port":2,"cluster_id":"c"}]}""",
                ["/topics"] = """["quiet","gone","asleep","deleted"]""",
                ["/topics/quiet"] =
                    """{"partitions":[{"partition":0,"leader":1,"replicas":"""
                    + """[{"broker":1,"in_sync":true},{"broker":2,"in_sync":true},{"broker":3,"in_sync":true}]}]}""",
                ["/topics/gone"] = """{"partitions":[{"partition":0,"leader":3,"replicas":[{"broker":3,"in_sync":true}]}]}""",
                ["/topics/asleep"] =
                    """{"partitions":[{"partition":0,"leader":2,"replicas":"""
                    + """[{"broker":2,"in_sync":true},{"broker":1,"in_sync":true}]},"""
                    + """{"partition":1,"leader":1,"replicas":[{"broker":2,"in_sync":false},{"broker":1,"in_sync":true}]}]}""",
            }
        );

        ToolResult text = await Tool.RunAsync(["cluster", "status", "--url", gateway.Url]);
        ToolResult json = await Tool.RunAsync(["cluster", "status", "-o", "json", "--url", gateway.Url]);

        Assert.Equal((ExitCodes.Refused, ExitCodes.Refused), (text.Code, json.Code));
        Assert.Equal("Cluster c: 4 partitions, 1 without a leader, 3 under-replicated", text.Lines[0]);
        Assert.Equal(
            ["without a leader: gone-0", "under-replicated: asleep-1", "under-replicated: gone-0", "under-replicated: quiet-0"],
            text.Lines[^4..]
        );
        JsonNode status = JsonNode.Parse(json.Out)!;
        Assert.Equal(
            [(1, 2, 3), (2, 1, 3)],
            status["brokers"]!.AsArray().Select(broker => ((int)broker!["broker_id"]!, (int)broker["leaders"]!, (int)broker["replicas"]!))
        );
    }

    [Fact]
    public async Task Backup_IsWrittenOnce()
    {
        // Use a separate silo: another test corrupts a log of the shared one, which would fail the backup.
        using var directory = new TemporaryDirectory();
        await using ITestSilo sound = await InProcessSilo.StartAsync(Path.Combine(directory.Path, "data"));
        string file = Path.Combine(directory.Path, "backup.tar");
        string[] backup = ["cluster", "backup", file, "--url", sound.Http.BaseAddress!.ToString()];

        Assert.Contains("as of zxid 0x", (await Tool.RunAsync(backup)).Done().Out, StringComparison.Ordinal);

        Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(file) == (UnixFileMode.UserRead | UnixFileMode.UserWrite));
        long sizeBytes = new FileInfo(file).Length;
        Assert.Equal(ExitCodes.Refused, (await Tool.RunAsync(backup)).Code);
        Assert.Equal(sizeBytes, new FileInfo(file).Length);
    }

    [Fact]
    public async Task Bench_MeasuresBothWays()
    {
        JsonNode produced = JsonNode.Parse(
            (await silo.RunAsync(["bench", "produce", "measured", "--num-records", "20000", "--record-size", "50", "-o", "json"]))
                .Done()
                .Out
        )!;
        JsonNode consumed = JsonNode.Parse((await silo.RunAsync(["bench", "consume", "measured", "-o", "json"])).Done().Out)!;

        Assert.Equal((20_000, 1_000_000), ((long)produced["records"]!, (long)produced["bytes"]!));
        Assert.Equal((20_000, 1_000_000), ((long)consumed["records"]!, (long)consumed["bytes"]!));
    }
}
