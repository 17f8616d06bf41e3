using System.Text.RegularExpressions;

namespace StreamCoord.Cli.Tests.Apply;

public sealed class ApplyTests(OneSilo silo) : IDisposable
{
    private const string Orders = "topics: {X: {partitions: 2, configs: {retention.ms: 30d}}}";

    private readonly Workplace _work = new(silo);

    public void Dispose() => _work.Dispose();

    [Fact]
    public async Task ThePlan_IsWhatHappens_AndASecondRunChangesNothing()
    {
        ToolResult dry = await _work.ApplyAsync(Orders, "--dry-run");

        Assert.Equal(ExitCodes.Drift, dry.Code);
        Assert.Equal(["+ topic X", "    partitions: 2", "    replication_factor: 1", "    retention.ms: 30d"], dry.Lines[..^1]);
        Assert.False(await _work.HasTopicAsync("X"));

        Assert.Equal(dry.Out, (await _work.ApplyAsync(Orders, $"--plan {IdOf(dry)}")).Done().Out);

        Assert.Contains("retention.ms=2592000000", (await _work.RunAsync("topics describe X")).Out);
        Assert.Equal(["The cluster matches the files."], (await _work.ApplyAsync(Orders, "--dry-run")).Done().Lines);
        Assert.Equal("", (await _work.ApplyAsync(Orders, $"--plan {IdOf(dry)}")).Done().Error);
    }

    [Fact]
    public async Task ChangesByHand_AreDrift_ButOnlyOfWhatTheFileStates()
    {
        (await _work.ApplyAsync(Orders)).Done();
        (await _work.RunAsync("topics alter X --config retention.ms=31d --config segment.bytes=10MiB")).Done();

        (await _work.ApplyAsync("topics: {X: }", "--dry-run")).Done();
        Assert.Equal(
            ["~ topic X", "    retention.ms: 31d -> 30d", "    segment.bytes: 10MiB -> (default)"],
            (await _work.ApplyAsync(Orders)).Done().Lines[..^1]
        );
        (await _work.ApplyAsync(Orders, "--dry-run")).Done();
    }

    [Theory]
    [InlineData("topics: {X: {partitions: 1}, X-new: }", "! topic X (a.yaml:1): It has 2 partitions, and cannot have fewer.")]
    [InlineData("topics: {X: {replication_factor: 3}, X-new: }", "Its replication factor is 1")]
    [InlineData("topics: {X-wide: {replication_factor: 3}, X-new: }", "! topic X-wide (a.yaml:1)")]
    [InlineData("topics: {X-new: }\nqueues: {X: {topic: X, configs: {share.delivery.count.limit: 0}}}", "! queue X (a.yaml:2)")]
    [InlineData("topics: {X-new: }\nschemas: {X: {type: avro, schema: '{'}}", "! schema X (a.yaml:2)")]
    [InlineData("topics: {X-new: }\nznodes: {/admin/delete_topics/X: ''}", "belongs to the service")]
    public async Task AnImpossibleStep_IsNamed_BeforeAnythingIsChanged(string file, string expected)
    {
        (await _work.ApplyAsync(Orders)).Done();

        ToolResult result = await _work.ApplyAsync(file);

        Assert.Equal(ExitCodes.Refused, result.Code);
        Assert.Contains(expected, result.Out);
        Assert.False(await _work.HasTopicAsync("X-new"));
    }

    [Fact]
    public async Task ALossOfRecords_NeedsConsent()
    {
        const string Shorter = "topics: {X: {configs: {retention.ms: 1h}}, X-new: }";
        (await _work.ApplyAsync(Orders)).Done();
        (await _work.RunAsync("produce X", "one\n")).Done();

        ToolResult refused = await _work.ApplyAsync(Shorter);

        Assert.Equal(ExitCodes.Refused, refused.Code);
        Assert.Contains("Loses data: This change deletes the records of topic 'X' sooner", refused.Out);
        Assert.False(await _work.HasTopicAsync("X-new"));
        (await _work.ApplyAsync(Shorter, "--yes")).Done();
        Assert.Contains("retention.ms=3600000", (await _work.RunAsync("topics describe X")).Out);
    }

    [Fact]
    public async Task AReviewedPlan_IsRefused_ForAnotherTopicOfTheSameName()
    {
        const string Wider = "topics: {X: {partitions: 3}}";
        (await _work.ApplyAsync(Orders)).Done();
        string id = IdOf(await _work.ApplyAsync(Wider, "--dry-run"));
        (await _work.RunAsync("topics delete X")).Done();
        (await _work.ApplyAsync(Orders)).Done();

        Assert.Contains($"have changed since plan {id}", (await _work.ApplyAsync(Wider, $"--plan {id}")).Error);
        (await _work.ApplyAsync(Orders, "--dry-run")).Done();
    }

    [Fact]
    public async Task AChangeDuringTheQuestion_RefusesThePlan()
    {
        (await _work.RunAsync("znodes create /X old")).Done();
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var answer = new SemaphoreSlim(0);
        Task<ToolResult> applying = Tool.AnswerAsync(silo.Silo.Http.BaseAddress!, $"apply {_work.Write("znodes: {/X: new}")}", () =>
        {
            asked.SetResult();
            answer.Wait(TestContext.Current.CancellationToken);
            return 'y';
        });
        await Task.WhenAny(asked.Task, applying);

        (await _work.RunAsync("znodes set /X odd")).Done();
        answer.Release();

        Assert.Contains("have changed since plan", (await applying).Error);
        Assert.Equal(["odd"], (await _work.RunAsync("znodes get /X")).Lines);
    }

    [Fact]
    public async Task AProtectedTopic_Matches_AlthoughTheServiceAddsConfigs()
    {
        const string File = "topics: {X: {configs: {streamcoord.protected: True}}}";
        (await _work.ApplyAsync(File)).Done();

        (await _work.ApplyAsync(File, "--dry-run")).Done();
    }

    [Fact]
    public async Task AQueue_KeepsItsSafeConfigs_WhenOthersChange()
    {
        (await _work.ApplyAsync("queues: {X: {topic: X, configs: {share.release.backoff.ms: 5s, share.key.order.enable: true}}}")).Done();

        Assert.Equal(
            ["~ queue X", "    share.key.order.enable: true -> (default)", "    share.release.backoff.ms: 5s -> 1m"],
            (await _work.ApplyAsync("queues: {X: {topic: X, configs: {share.release.backoff.ms: 1m}}}")).Done().Lines[..^1]
        );
        Assert.Contains("share.retention.wait.enable=true", (await _work.RunAsync("queues config X")).Lines);
        Assert.Contains("cannot move to another topic", (await _work.ApplyAsync("queues: {X: {topic: other}}")).Out);
    }

    [Fact]
    public async Task Schemas_FollowTheirReferences_InOneRun()
    {
        const string File = """
            schemas:
              X-order:
                type: protobuf
                references: [item.proto=X-item]
                schema: 'syntax = "proto3"; import "item.proto"; message Order { Item item = 1; }'
              X-item: {type: protobuf, compatibility: full, schema: {file: item.proto}}
            """;
        _work.Write("syntax = \"proto3\"; message Item { int64 id = 1; }", "item.proto");
        (await _work.ApplyAsync(File)).Done();
        _work.Write("syntax = \"proto3\";\r\nmessage Item { int64 id = 1; string name = 2; }\r\n", "item.proto");

        Assert.EndsWith("0 to create, 2 to change, 0 to delete.", (await _work.ApplyAsync(File)).Done().Lines[^1]);

        (await _work.ApplyAsync(File, "--dry-run")).Done();
        _work.Write("syntax = \"proto3\"; message Item { string id = 1; }", "item.proto");
        Assert.Contains("! schema X-item (a.yaml:6): The schema is not compatible.", (await _work.ApplyAsync(File)).Out);
    }

    [Fact]
    public async Task Secrets_AreRead_ButNeverPrinted()
    {
        const string File = "users: {X: {password: {file: secret.txt}}}\nznodes: {/X: {data: {file: secret.txt}}}";
        _work.Write("sesame", "secret.txt");
        ToolResult created = (await _work.ApplyAsync(File)).Done();
        _work.Write("simsim", "secret.txt");
        ToolResult changed = (await _work.ApplyAsync(File, "-o json")).Done();

        Assert.DoesNotMatch("sesame|simsim", $"{created} {changed}");
        Assert.Equal(["simsim"], (await _work.RunAsync("znodes get /X")).Lines);
        Assert.Contains("X ", (await _work.RunAsync("users list")).Out);
    }

    [Theory]
    [InlineData("topics:\n  a:\n    partitons: 6", "a.yaml:3: The key 'partitons' is unknown here. The nearest is 'partitions'.")]
    [InlineData("topics:\n  a:\n---\ntopic:\n  b:", "a.yaml:4: The key 'topic' is unknown here.")]
    [InlineData("topics:\n  a:\n    configs:\n      retention: 1", "a.yaml:4: There is no topic configuration 'retention'.")]
    [InlineData("topics:\n  a:\n    configs:\n      retention.ms: 30 days", "A duration can have a unit")]
    [InlineData("topics:\n  a:\n    configs:\n      retention.ms:", "a.yaml:4: 'retention.ms' has no value.")]
    [InlineData("topics:\n  a:\n    partitions:6", "a.yaml:2: 'a' must be a mapping")]
    [InlineData("topics:\n  a:\n  a:", "a.yaml:3: This is not valid YAML: Duplicate key")]
    [InlineData("topics:\n  a:\n---\ntopics:\n  a:", "a.yaml:5: The topic 'a' is also at a.yaml:2.")]
    [InlineData("topics:\n\ta:", "a.yaml:2: This is not valid YAML")]
    [InlineData("topics: {a: [}", "a.yaml:1: This is not valid YAML")]
    [InlineData("topics: [[[[[[[[[[[[[[[[[[[[[[[[[", "nested too deeply")]
    [InlineData("topics: &a {<<: *a}", "merges more than 20 mappings, or itself")]
    [InlineData("# nothing", "a.yaml: The file is empty.")]
    [InlineData("znodes: {/a: !secret b}", "has the tag !secret")]
    [InlineData("znodes: {/a: {acl: ['digest:bob:x:r']}}", "scheme:id:permissions")]
    [InlineData("users: {bob: {password: sesame}}", "a.yaml:1: A password must not be in this file.")]
    [InlineData("acls: [{principal: bob, operations: [raed], topic: a}]", "'raed' is not an operation.")]
    [InlineData("acls: [{principal: bob, operations: [read], topic: a, group: b}]", "exactly one of these keys")]
    [InlineData("acls: [{principal: bob, operations: [read], topic: a, deny: yes}]", "'deny' is 'yes': expected true or false.")]
    [InlineData("quotas: [{user: bob, limits: {connection_creation_rate: 1}}]", "only for a quota with 'ip'")]
    public async Task AMistake_IsRefusedWithItsLine(string file, string expected)
    {
        ToolResult result = await _work.ApplyAsync(file);

        Assert.Equal((ExitCodes.Usage, ""), (result.Code, result.Out));
        Assert.Contains(expected, result.Error);
    }

    [Fact]
    public async Task AnchorsListsAndWindowsLineEndings_MeanWhatTheySay()
    {
        const string File = """
            topics:
              X-a:
                configs: &usual {retention.ms: 1d, cleanup.policy: [compact, delete]}
              X-b:
                configs: {<<: *usual, retention.ms: 2d}
            """;

        ToolResult plan = await _work.ApplyAsync("\uFEFF" + File.ReplaceLineEndings("\r\n"), "--dry-run");

        Assert.Equal(["    cleanup.policy: compact,delete", "    retention.ms: 2d"], plan.Lines[^3..^1]);
    }

    private static string IdOf(ToolResult plan) => Regex.Match(plan.Lines[^1], "^Plan ([0-9a-f]+):").Groups[1].Value;
}
