using System.Text;
using System.Text.Json.Nodes;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests;

public sealed class ZNodeImportTests(OneSilo silo)
{
    [Fact]
    public async Task Tree_IsExportedAndImported()
    {
        using var directory = new TemporaryDirectory();
        string file = Path.Combine(directory.Path, "tree.json");
        (await silo.RunAsync(["znodes", "create", "/from/a/b", "deep", "-p"])).Done();
        (await silo.RunAsync(["znodes", "create", "/from/a/c", "closed", "--acl", "world:anyone:r"])).Done();

        (await silo.RunAsync(["znodes", "export", "/from", file])).Done();
        Assert.Equal("Imported 4 znodes.\n", (await silo.RunAsync(["znodes", "import", "/other/to", file])).Done().Out);

        Assert.Equal("deep\n", (await silo.RunAsync(["znodes", "get", "/other/to/a/b"])).Done().Out);
        Assert.Equal(["world:anyone:r"], (await silo.RunAsync(["znodes", "getAcl", "/other/to/a/c"])).Done().Lines);
        Assert.Equal(ExitCodes.Refused, (await silo.RunAsync(["znodes", "import", "/other/to", file])).Code);
        ToolResult wrong = await silo.RunAsync(["znodes", "import", "/wrong"], "[1");
        Assert.Equal(ExitCodes.Refused, wrong.Code);
        Assert.Contains("not a valid znode export", wrong.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("LineNumber", wrong.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"acl":[],"ACL":[]}""", "The root has the member 'ACL' twice.")]
    [InlineData("""{"children":{}}""", "The children of '/' must be a list")]
    [InlineData("""{"children":[7]}""", "A child of '/' is not a JSON object.")]
    [InlineData("""{"children":[{"name":"a","data_base64":"hi there!"}]}""", "The data of '/a' is not Base64.")]
    public async Task AMistakeInAnExport_IsNamedWithItsZNode(string json, string reason)
    {
        ToolResult refused = await silo.RunAsync(["znodes", "import", "/mistaken"], json);

        Assert.Equal(ExitCodes.Refused, refused.Code);
        Assert.Contains(reason, refused.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task EditedExport_IsReadAsItWasMeant()
    {
        using var directory = new TemporaryDirectory();
        string file = Path.Combine(directory.Path, "edited.json");
        await File.WriteAllTextAsync(
            file,
            "// checked\r\n{\"Children\":[{\"name\":\"grün\",\"data_base64\":\"YQ==\",},]}",
            Encoding.Unicode,
            TestContext.Current.CancellationToken
        );

        Assert.Equal("Imported 2 znodes.\n", (await silo.RunAsync(["znodes", "import", "/edited", file])).Done().Out);

        Assert.Equal("a\n", (await silo.RunAsync(["znodes", "get", "/edited/grün"])).Done().Out);
        Assert.Contains(
            "'data'",
            (await silo.RunAsync(["znodes", "import", "/misspelt"], """{"data":"YQ=="}""")).Error,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task ParentThatClosesItself_IsClosedAfterItsChildren()
    {
        const string Tree =
            """{"data_base64":"cA==","acl":["world:anyone:r"],"children":[{"name":"a","acl":["ip:127.0.0.1:r"]"""
            + ""","children":[{"name":"b","data_base64":"Yg==","acl":["world:anyone:r"]}]}]}""";

        Assert.Equal("Imported 3 znodes.\n", (await silo.RunAsync(["znodes", "import", "/closing"], Tree)).Done().Out);

        Assert.Equal("b\n", (await silo.RunAsync(["znodes", "get", "/closing/a/b"])).Done().Out);
        Assert.Equal(["world:anyone:r"], (await silo.RunAsync(["znodes", "getAcl", "/closing"])).Done().Lines);
        Assert.Equal(["ip:127.0.0.1:r"], (await silo.RunAsync(["znodes", "getAcl", "/closing/a"])).Done().Lines);
        Assert.Equal(["world:anyone:r"], (await silo.RunAsync(["znodes", "getAcl", "/closing/a/b"])).Done().Lines);
        Assert.StartsWith("NoAuth", (await silo.RunAsync(["znodes", "create", "/closing/a/c"])).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task UsersImport_IsClosedToOthersFromTheBeginning()
    {
        // A multi is atomic: the first import leaves nothing, and the second leaves only its first multi.
        const string Tree = """{"acl":["world:anyone:r"],"children":[{"name":"a","acl":["world:nobody:r"]}]}""";
        (await silo.RunAsync(["znodes", "create", "/guarded"])).Done();

        ToolResult broken = await silo.RunAsync(["znodes", "import", "/guarded/tree", "--user", "importer:secret"], Tree);
        Assert.Equal(ExitCodes.Refused, broken.Code);
        Assert.EndsWith("(at /guarded/tree/a)\n", broken.Error, StringComparison.Ordinal);
        Assert.StartsWith("NoNode", (await silo.RunAsync(["znodes", "get", "/guarded/tree"])).Error, StringComparison.Ordinal);

        string children = string.Join(',', Enumerable.Range(0, 1000).Select(number => $$"""{"name":"{{number}}"}"""));
        ToolResult halfway = await silo.RunAsync(
            ["znodes", "import", "/guarded/half", "--user", "importer:secret"],
            $$"""{"acl":["world:anyone:r"],"children":[{{children}},{"name":"."}]}"""
        );
        Assert.Equal(ExitCodes.Refused, halfway.Code);
        Assert.StartsWith("NoAuth", (await silo.RunAsync(["znodes", "get", "/guarded/half"])).Error, StringComparison.Ordinal);
        Assert.Equal("null\n", (await silo.RunAsync(["znodes", "get", "/guarded/half", "--user", "importer:secret"])).Done().Out);
    }

    [Fact]
    public async Task NullData_StaysNull_AndOverwriteSetsWhatIsThere()
    {
        (await silo.RunAsync(["znodes", "create", "/nulls/a", "old", "-p"])).Done();

        Assert.Equal(
            "Imported 3 znodes.\n",
            (
                await silo.RunAsync(
                    ["znodes", "import", "/nulls", "--overwrite"],
                    """{"children":[{"name":"a","data_base64":"bmV3"},{"name":"b","data_base64":""}]}"""
                )
            )
                .Done()
                .Out
        );

        Assert.Equal("new\n", (await silo.RunAsync(["znodes", "get", "/nulls/a"])).Done().Out);
        Assert.Equal("null\n", (await silo.RunAsync(["znodes", "get", "/nulls"])).Done().Out);
        Assert.Equal("\n", (await silo.RunAsync(["znodes", "get", "/nulls/b"])).Done().Out);
        Assert.Equal(
            ExitCodes.Refused,
            (await silo.RunAsync(["znodes", "import", "/unnamed"], """{"children":[{"data_base64":""}]}""")).Code
        );
    }

    [Fact]
    public async Task SequentialZnodes_ContinueAfterTheImportedOnes()
    {
        // Regression: the parent's counter was 3 after the import, so sequential creates always collided with 0000000003. The parent's ACL
        // is also restrictive, so the counter is raised first.
        const string Tree =
            """{"acl":["world:anyone:cra"],"children":[{"name":"s0000000003"},{"name":"s0000000004"},{"name":"t0000001700"}]}""";

        (await silo.RunAsync(["znodes", "import", "/queue"], Tree)).Done();

        Assert.Equal("Created /queue/s0000001701\n", (await silo.RunAsync(["znodes", "create", "/queue/s", "--sequential"])).Done().Out);
        Assert.Equal(
            "[s0000000003, s0000000004, s0000001701, t0000001700]\n",
            (await silo.RunAsync(["znodes", "ls", "/queue"])).Done().Out
        );
        Assert.Equal(["world:anyone:cra"], (await silo.RunAsync(["znodes", "getAcl", "/queue"])).Done().Lines);

        // Import again over the existing znodes, with more steps than fit in one multi.
        (await silo.RunAsync(["znodes", "setAcl", "/queue", "world:anyone:cdrwa"])).Done();
        (await silo.RunAsync(["znodes", "import", "/queue", "--overwrite"], """{"children":[{"name":"t0000004000"}]}""")).Done();
        Assert.Equal("Created /queue/s0000004001\n", (await silo.RunAsync(["znodes", "create", "/queue/s", "--sequential"])).Done().Out);
    }

    [Fact]
    public async Task SequenceThatIsTooFar_IsRefusedBeforeAnythingIsWritten()
    {
        const string Tree = """{"children":[{"name":"event-1700000000"}]}""";

        ToolResult refused = await silo.RunAsync(["znodes", "import", "/far"], Tree);
        Assert.Equal(ExitCodes.Refused, refused.Code);
        Assert.Contains("1700000000 below '/'", refused.Error, StringComparison.Ordinal);
        Assert.StartsWith("NoNode", (await silo.RunAsync(["znodes", "get", "/far"])).Error, StringComparison.Ordinal);

        // An export includes the source's counter, which shows that this suffix is not a sequence number.
        (
            await silo.RunAsync(
                ["znodes", "import", "/far"],
                """{"children_created":8,"children":[{"name":"event-1700000000"},{"name":"s0000000007"}]}"""
            )
        ).Done();
        Assert.Equal("Created /far/s0000000008\n", (await silo.RunAsync(["znodes", "create", "/far/s", "--sequential"])).Done().Out);

        (await silo.RunAsync(["znodes", "import", "/near", "--no-sequences"], Tree)).Done();
        Assert.Equal(
            ExitCodes.Refused,
            (
                await silo.RunAsync(
                    ["znodes", "import", "/nearer", "--sequence-steps-max", "5"],
                    """{"children":[{"name":"s0000000006"}]}"""
                )
            ).Code
        );
        (
            await silo.RunAsync(["znodes", "import", "/nearer", "--sequence-steps-max", "6"], """{"children":[{"name":"s0000000006"}]}""")
        ).Done();
        Assert.Equal("Created /nearer/s0000000007\n", (await silo.RunAsync(["znodes", "create", "/nearer/s", "--sequential"])).Done().Out);
    }

    [Fact]
    public async Task Export_ReportsSequenceCounters()
    {
        (await silo.RunAsync(["znodes", "create", "/counted/a", "-p"])).Done();
        (await silo.RunAsync(["znodes", "delete", "/counted/a"])).Done();
        (await silo.RunAsync(["znodes", "create", "/counted/s", "--sequential"])).Done();

        JsonNode tree = JsonNode.Parse((await silo.RunAsync(["znodes", "export", "/counted"])).Done().Out)!;

        Assert.Equal(2, (int)tree["children_created"]!);
        Assert.Equal(0, (int)tree["children"]![0]!["children_created"]!);
    }
}
