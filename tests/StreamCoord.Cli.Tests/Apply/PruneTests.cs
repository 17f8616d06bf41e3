using System.Text.RegularExpressions;
using StreamCoord.Cli.Apply;
using StreamCoord.Cli.Tests.Mirrors;

namespace StreamCoord.Cli.Tests.Apply;

public sealed class PruneTests(OneSilo silo) : IDisposable
{
    private const string Nothing = "inventory: /X/inventory\n";

    private readonly Workplace _work = new(silo);

    public void Dispose() => _work.Dispose();

    [Fact]
    public async Task WhatTheFileCreated_IsDeletedOnlyWithTheFlag_AndCanBeUndone()
    {
        const string All = """
            topics: {X: }
            queues: {X-q: {topic: X-jobs}}
            schemas: {X-value: {type: avro, schema: '"string"'}}
            znodes: {/X: top, /X/a: one, /X/a/b: two}
            acls: [{principal: X, operations: [read, write], topic: X}]
            roles: {X: {users: [X]}}
            quotas: [{user: X, limits: {producer_byte_rate: 1MB}}]
            """;
        const string Left = Nothing + "znodes: {/X: top}";
        (await _work.ApplyAsync(Nothing + All)).Done();
        (await _work.RunAsync("produce X", "kept\n")).Done();
        Assert.Equal(["The cluster matches the files."], (await _work.ApplyAsync(Nothing + All, "--prune")).Done().Lines);

        Assert.Contains("= topic X is no longer listed. --prune deletes it.", (await _work.ApplyAsync(Left)).Done().Lines);
        Assert.True(await _work.HasTopicAsync("X"));

        Assert.Equal(
            [
                "- queue X-q",
                "- topic X",
                "- znode /X/a/b",
                "- znode /X/a",
                "- schema X-value",
                "- role X, user X",
                "- quota user 'X'",
                "- ACL allow 'User:X' read topic 'X'",
                "- ACL allow 'User:X' write topic 'X'",
            ],
            (await _work.ApplyAsync(Left, "--prune")).Done().Lines.Where(line => line[0] == '-')
        );
        Assert.EndsWith("9 to create, 0 to change, 0 to delete.", (await _work.ApplyAsync(Nothing + All, "--dry-run")).Lines[^1]);

        string undoable = (await _work.RunAsync("undo")).Out;
        Assert.All(["topic.* X\\b", "X-q", "/X/a"], subject => Assert.Matches(subject, undoable));
        string id = Regex.Match((await _work.RunAsync("undo -o json")).Out, "\"id\": \"([^\"]+)\"[^}]*\"topic\"[^}]*\"X\"").Groups[1].Value;
        (await _work.RunAsync(["undo", _work.Own(id)])).Done();
        Assert.Equal(["kept"], (await _work.RunAsync("consume X --exit")).Lines);
    }

    [Fact]
    public async Task WhatOthersCreated_IsNeverDeleted()
    {
        (await _work.RunAsync("topics create X-older")).Done();
        (await _work.ApplyAsync(Nothing + "topics: {X-older: , X-replaced: , X-own: }")).Done();
        (await _work.ApplyAsync(Nothing + "topics: {X-sibling: }", name: "b.yaml")).Done();
        (await _work.ApplyAsync(Nothing + "topics: {X-older: , X-replaced: , X-own: , X-sibling: }")).Done();
        (await _work.ApplyAsync("inventory: /X/other\ntopics: {X-namesake: }", name: "other/a.yaml")).Done();
        (await _work.RunAsync("topics delete X-replaced")).Done();
        (await _work.RunAsync("topics create X-replaced")).Done();

        ToolResult pruned = (await _work.ApplyAsync(Nothing, "--prune")).Done();

        Assert.Equal(["- topic X-own"], pruned.Lines.Where(line => line[0] == '-'));
        Assert.Equal(
            ["X-namesake", "X-older", "X-replaced", "X-sibling"],
            (await _work.RunAsync("topics list")).Lines.Where(line => line.StartsWith("X-", StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task AFile_IsKnownByItsPathInItsRepository()
    {
        Array.ForEach(["first/.git", "second/.git"], marker => _work.Write("", marker));
        (await _work.ApplyAsync(Nothing + "topics: {X-prod: }", name: "first/prod/topics.yaml")).Done();
        (await _work.ApplyAsync(Nothing + "topics: {X-stage: }", name: "first/stage/topics.yaml")).Done();

        ToolResult pruned = (await _work.ApplyAsync(Nothing, "--prune", "second/stage/topics.yaml")).Done();

        Assert.Equal(["- topic X-stage"], pruned.Lines.Where(line => line[0] == '-'));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task MoreTopicsThanTheClusterCanKeep_AreRefused()
    {
        await using Site site = await Site.StartAsync(new() { Settings = { ["Topics:Defaults"] = "streamcoord.undo.ms=3600000" } });
        string topics = string.Join(", ", Enumerable.Range(0, 1_001).Select(i => $"t{i}: "));
        await site.RunAsync($"apply {_work.Write($"{Nothing}topics: {{{topics}}}")}");

        ToolResult refused = await site.TryAsync($"apply {_work.Write(Nothing)} --prune");

        Assert.Contains("deletes 1001 with 1001 partitions, and the cluster can keep only 1000 more", refused.Out);
        await site.RunAsync("topics describe t0");
    }

    [Fact]
    public async Task ATopicThatMovesToAnotherFile_BelongsToThatFile()
    {
        const string Moved = "inventory: /X/other\n";
        (await _work.ApplyAsync(Nothing + "topics: {X: }")).Done();

        (await _work.RunAsync(["apply", _work.Write(Nothing), _work.Write(Moved + "topics: {X: }", "b.yaml"), "--prune"])).Done();
        (await _work.ApplyAsync(Nothing, "--prune")).Done();

        Assert.True(await _work.HasTopicAsync("X"));
        Assert.Contains("- topic X", (await _work.ApplyAsync(Moved, "--prune", "b.yaml")).Done().Lines);
    }

    [Theory]
    [InlineData("streamcoord.undo.ms: 0", "Its deletion could not be undone.")]
    [InlineData("streamcoord.protected: true", "is protected")]
    public async Task ATopicThatCouldNotReturn_IsRefused(string config, string expected)
    {
        (await _work.ApplyAsync(Nothing + "topics: {X: {configs: {" + config + "}}}")).Done();

        Assert.Contains(expected, (await _work.ApplyAsync(Nothing, "--prune --yes")).Out);
        Assert.True(await _work.HasTopicAsync("X"));
    }

    [Fact]
    public async Task TheTopicOfAQueueThatIsStillListed_IsRefused()
    {
        const string Queue = Nothing + "queues: {X: {topic: X}}\n";
        (await _work.ApplyAsync(Queue + "topics: {X: }")).Done();

        Assert.Contains("The files still list the queue 'X'", (await _work.ApplyAsync(Queue, "--prune")).Out);
        Assert.True(await _work.HasTopicAsync("X"));
    }

    [Fact]
    public async Task WithoutAnInventory_OrWithOtherDataThere_NothingIsDone()
    {
        (await _work.RunAsync("znodes create -p /X/inventory precious")).Done();

        Assert.Contains("they name none", (await _work.ApplyAsync("topics: {X: }", "--prune")).Error);
        Assert.Contains("a.yaml:1: /X/inventory has other data", (await _work.ApplyAsync(Nothing + "topics: {X: }")).Error);
        Assert.False(await _work.HasTopicAsync("X"));
    }

    [Fact]
    public async Task AZNodeWhoseAclForbidsChildren_GetsItsListedOnes()
    {
        const string File = "znodes: {/X/ro: {acl: [world:anyone:r]}, /X/ro/kid: one}";

        (await _work.ApplyAsync(File)).Done();

        (await _work.ApplyAsync(File, "--dry-run")).Done();
    }

    [Fact]
    public async Task ARunThatFailsHalfway_IsFinishedByTheNext()
    {
        // The topics' names collide, which the check of each one alone does not find.
        ToolResult failed = await _work.ApplyAsync(Nothing + "znodes: {/X/a: one}\ntopics: {X.a: , X_a: }");
        Assert.Equal(ExitCodes.Refused, failed.Code);
        Assert.Contains("2 of 3 steps ended.", failed.Error);

        Assert.EndsWith(
            "1 to create, 0 to change, 2 to delete.",
            (await _work.ApplyAsync(Nothing + "topics: {X: }", "--prune")).Done().Lines[^1]
        );
    }

    [Fact]
    public void AfterAKill_WhatIsStillListedIsOwned_AndTheRestIsLeftAlone()
    {
        var begun = new Created("a.yaml", Identity: null);
        var killed = new Inventory("/i", 0, new Dictionary<string, Created>()) { Objects = { ["topic a"] = begun, ["topic b"] = begun } };
        var inventory = new Inventory("/i", 1, Inventory.TryRead(killed.Write())!);
        var ownership = new Ownership(new Dictionary<string, Inventory> { ["a.yaml"] = inventory }, path => path);

        ownership.List("topic a", "a.yaml", identity: "1");

        Assert.False(ownership.IsAbandoned("topic b", identity: "2"));
        Assert.Equal([new("topic a", new("a.yaml", "1"))], inventory.Objects.ToArray());
    }
}
