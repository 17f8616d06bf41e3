using System.Text.Json.Nodes;

namespace StreamCoord.Cli.Tests;

public sealed class ZNodeCommandTests(OneSilo silo)
{
    [Fact]
    public async Task AValueThatBeginsWithAnAtSign_IsNotTakenForAFile()
    {
        (await silo.RunAsync(["znodes", "create", "/mention", "@alice"])).Done();

        Assert.Equal("@alice\n", (await silo.RunAsync(["znodes", "get", "/mention"])).Done().Out);
    }

    [Fact]
    public async Task Znode_IsCreatedReadSetListedAndDeleted()
    {
        Assert.Equal("Created /life\n", (await silo.RunAsync(["znodes", "create", "/life", "first"])).Done().Out);
        Assert.Equal("first\n", (await silo.RunAsync(["znodes", "get", "/life"])).Done().Out);
        (await silo.RunAsync(["znodes", "set", "/life", "-", "-v", "0"], "second")).Done();
        string[] lines = (await silo.RunAsync(["znodes", "get", "/life", "-s"])).Done().Lines;
        Assert.Equal("second", lines[0]);
        Assert.Contains("dataVersion = 1", lines);
        Assert.Contains("dataLength = 6", lines);
        Assert.Contains("ephemeralOwner = 0x0", lines);
        (await silo.RunAsync(["znodes", "create", "/life/b/c", "-p"])).Done();
        Assert.Equal("Created /life/s0000000001\n", (await silo.RunAsync(["znodes", "create", "/life/s", "--sequential"])).Done().Out);
        Assert.Equal("[b, s0000000001]\n", (await silo.RunAsync(["znodes", "ls", "/life"])).Done().Out);
        Assert.Equal(
            ["/life", "/life/b", "/life/b/c", "/life/s0000000001"],
            (await silo.RunAsync(["znodes", "ls", "-R", "/life"])).Done().Lines
        );

        ToolResult full = await silo.RunAsync(["znodes", "delete", "/life"]);
        Assert.Equal(ExitCodes.Refused, full.Code);
        Assert.StartsWith("NotEmpty", full.Error, StringComparison.Ordinal);
        Assert.Equal("Deleted 4 znodes.\n", (await silo.RunAsync(["znodes", "deleteall", "/life"])).Done().Out);
        ToolResult gone = await silo.RunAsync(["znodes", "get", "/life"]);
        Assert.Equal(ExitCodes.Refused, gone.Code);
        Assert.StartsWith("NoNode", gone.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task ZNodesThatGoMeanwhile_DoNotStopAWalkOfTheirSubtree()
    {
        const string ZNode = """{"stat":{"ephemeral_owner":"0x0","cversion":0,"num_children":0},"children":[],"acl":[]}""";
        // Each child is gone before another of the requests, except d.
        string[] answered = ["", "?view=acl", "/b", "/c?view=children", "/d", "/d?view=children", "/d?view=acl", "/e", "/e?view=children"];
        Dictionary<string, string> answers = answered.ToDictionary(request => $"/v1/znodes/app{request}", _ => ZNode);
        answers["/v1/znodes/app?view=children"] = """{"children":["a","b","c","d","e"]}""";
        await using var gateway = new FakeGateway(answers);

        Assert.Equal(["/app", "/app/c", "/app/d", "/app/e"], (await RunAsync("ls -R /app")).Done().Lines);
        JsonNode exported = JsonNode.Parse((await RunAsync("export /app")).Done().Out)!;
        Assert.Equal("d", (string?)Assert.Single(exported["children"]!.AsArray())!["name"]);
        Assert.Equal("Deleted 3 znodes.\n", (await RunAsync("deleteall /app")).Done().Out);
        foreach (string command in (string[])["ls -R", "export", "deleteall"])
        {
            Assert.Equal(ExitCodes.Refused, (await RunAsync($"{command} /mistyped")).Code);
        }

        Task<ToolResult> RunAsync(string line) => Tool.RunAsync(["znodes", .. line.Split(' '), "--url", gateway.Url]);
    }

    [Fact]
    public async Task ADeletionThatIsRefused_StopsDeleteAll()
    {
        (await silo.RunAsync(["znodes", "create", "/undeletable", "--acl", "world:anyone:cr"])).Done();
        (await silo.RunAsync(["znodes", "create", "/undeletable/child"])).Done();

        ToolResult refused = await silo.RunAsync(["znodes", "deleteall", "/undeletable"]);

        Assert.Equal(ExitCodes.Refused, refused.Code);
        Assert.StartsWith("NoAuth", refused.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task WrongVersion_IsRefused()
    {
        (await silo.RunAsync(["znodes", "create", "/versions", "x"])).Done();

        ToolResult set = await silo.RunAsync(["znodes", "set", "/versions", "y", "-v", "7"]);
        ToolResult deleted = await silo.RunAsync(["znodes", "delete", "/versions", "-v", "7"]);

        Assert.Equal((ExitCodes.Refused, ExitCodes.Refused), (set.Code, deleted.Code));
        Assert.StartsWith("BadVersion", set.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task AccessControlList_IsSetAndShown()
    {
        (await silo.RunAsync(["znodes", "create", "/acl", "x", "--acl", "world:anyone:ra"])).Done();
        Assert.Equal(["world:anyone:ra"], (await silo.RunAsync(["znodes", "getAcl", "/acl"])).Done().Lines);

        (await silo.RunAsync(["znodes", "setAcl", "/acl", "world:anyone:cdrwa"])).Done();

        Assert.Equal(["world:anyone:cdrwa"], (await silo.RunAsync(["znodes", "getAcl", "/acl"])).Done().Lines);
    }

    [Fact]
    public async Task Ephemeral_LivesAsLongAsTheCommand_AndTheWatcherIsNotified()
    {
        using var stop = new CancellationTokenSource();
        using var stopWatch = new CancellationTokenSource();
        using var output = new AwaitedWriter();
        using var watched = new AwaitedWriter();
        string url = silo.Silo.Http.BaseAddress!.ToString();
        (await silo.RunAsync(["znodes", "create", "/members"])).Done();
        Task<int> watch = Tool.RunUntilAsync(
            ["znodes", "watch", "/members", "--mode", "recursive", "--url", url],
            watched,
            TextWriter.Null,
            "",
            stopWatch.Token
        );
        // A watch only reports changes made after it opens, so keep making changes until one is reported.
        for (int tick = 0; !watched.HasText; tick++)
        {
            (await silo.RunAsync(["znodes", "create", $"/members/tick-{tick}"])).Done();
        }
        Task<int> holder = Tool.RunUntilAsync(
            ["znodes", "create", "/members/me", "-e", "--url", url],
            output,
            TextWriter.Null,
            "",
            stop.Token
        );
        await output.AwaitAsync("Created /members/me");
        await watched.AwaitAsync("created /members/me 0x");
        Assert.Contains(JsonNode.Parse((await silo.RunAsync(["sessions", "list", "-o", "json"])).Done().Out)!.AsObject(), session =>
            session.Value!.AsArray().Any(path => (string?)path == "/members/me")
        );

        await stop.CancelAsync();

        Assert.Equal(ExitCodes.Done, await holder);
        await watched.AwaitAsync("deleted /members/me 0x");
        await stopWatch.CancelAsync();
        Assert.Equal(ExitCodes.Interrupted, await watch);
    }
}
