using StreamCoord.Cli;
using StreamCoord.Cli.Tests;
using StreamCoord.TestSupport;
using static StreamCoord.Schemas.Tests.Serving.RegistryServer;

namespace StreamCoord.Schemas.Tests.Serving;

[RunsIn(TestTier.Soak)]
public sealed class MovingTests
{
    private static readonly string[] Views =
    [
        "/schemas?subjectPrefix=:*:&deleted=true",
        "/schemas?subjectPrefix=:*:",
        "/contexts",
        "/config",
        "/config/a",
        "/config/:.c:",
        "/config/other",
        "/mode",
        "/mode/a",
        "/mode/z%2Fr?defaultToGlobal=true",
    ];

    [Fact]
    public async Task AnImport_KeepsEverything_AndCanBeRepeated()
    {
        await using RegistryServer source = await StartAsync();
        await using RegistryServer target = await StartAsync();
        await FillAsync(source);
        string[] import = ["schemas", "import", "--from", source.Url, "--url", target.Url];

        Assert.Contains("imported: 7.", (await Tool.RunAsync(import)).Done().Out);
        await AssertEqualAsync(source, target);

        await source.RegisterAsync("z%2Fr", RecordOf("a", "c?"), "{'id':6}");
        await source.ExpectAsync("DELETE /subjects/:.c:gone", "[1]");
        await source.ExpectAsync("PUT /mode", new { mode = "READONLY" }, "{}");
        Assert.Contains("imported: 1.", (await Tool.RunAsync(import)).Done().Out);
        Assert.Contains("imported: 0.", (await Tool.RunAsync(import)).Done().Out);
        await AssertEqualAsync(source, target);
    }

    [Theory]
    [InlineData("s")]
    [InlineData("another")]
    public async Task AnImport_RefusesAnIdThatMeansAnotherSchema(string subject)
    {
        await using RegistryServer source = await StartAsync();
        await using RegistryServer target = await StartAsync();
        await source.RegisterAsync("s", RecordOf("a"), "{'id':1}");
        await target.RegisterAsync(subject, RecordOf("b"), "{'id':1}");

        ToolResult result = await Tool.RunAsync(["schemas", "import", "--from", source.Url, "--url", target.Url]);

        Assert.Equal(ExitCodes.Refused, result.Code);
        Assert.Contains("version 1 of subject 's' (id 1)", result.Error);
        await target.ExpectAsync("GET /mode/s", 40409);
    }

    [Fact]
    public async Task AnImport_KeepsWhatItCannotParse_AndGoesOnAfterARefusal()
    {
        await using RegistryServer source = await StartAsync();
        await using RegistryServer target = await StartAsync();
        await source.RegisterAsync("a", RecordOf("a"), "{'id':1}");
        await target.RegisterAsync("other", RecordOf("b"), "{'id':1}");
        await source.ExpectAsync("PUT /mode?force=true", new { mode = "IMPORT" }, "{}");
        var broken = new
        {
            id = 2,
            schemaType = "PROTOBUF",
            schema = "message A{map<string,Nope> a=1;}",
        };
        var reordered = new { schemaType = "PROTOBUF", schema = "message A{map<string,A> a=1; message B{}}" };
        await source.ExpectAsync("POST /subjects/b/versions", broken, "{'id':2}");
        await source.ExpectAsync("POST /subjects/c/versions", broken with { id = 3, schema = reordered.schema }, "{'id':3}");

        ToolResult result = await Tool.RunAsync(["schemas", "import", "--from", source.Url, "--url", target.Url]);

        Assert.Equal(ExitCodes.Refused, result.Code);
        Assert.Matches("Cannot import .*'a'.*\nImported .*'b'.*'Nope'", result.Error);
        await target.ExpectAsync("GET /schemas/ids/2", $"{{'schema':'{broken.schema}','guid':null}}");
        // Text that is stored without the order mark is still found by the text that it was made from.
        await target.ExpectAsync("POST /subjects/c/versions", reordered, "{'id':3}");
        target.Http.DefaultRequestHeaders.Add("Confluent-Client-Version", "python/2.14.0");
        Assert.NotNull((await target.ExpectAsync("GET /subjects/c/versions/latest", "{'id':3}"))!["guid"]);
    }

    [Fact]
    public async Task ARestoredBackup_HasTheSchemas_AndSkipsTheIdsThatTheOriginalMayHaveIssued()
    {
        using var directory = new TemporaryDirectory();
        await using RegistryServer source = await StartAsync();
        await FillAsync(source);

        (await Tool.RunAsync(["cluster", "backup", directory.Combine("backup.tar"), "--url", source.Url])).Done();
        (await Tool.RunAsync(["backups", "restore", directory.Combine("backup.tar"), "--data", directory.Combine("data")])).Done();

        await using RegistryServer restored = await StartAsync(directory.Combine("data"));
        await AssertEqualAsync(source, restored);
        await source.RegisterAsync("lost", RecordOf("l"), "{'id':6}");
        int first = (int)(await restored.RegisterAsync("new", RecordOf("n"), "{}"))!["id"]!;
        Assert.InRange(first, 10_000_001, int.MaxValue);
        await restored.RegisterAsync("next", RecordOf("x"), $"{{'id':{first + 1}}}");
        await restored.ExpectAsync("GET /schemas/ids/6", 40403);
    }

    private static async Task FillAsync(RegistryServer server)
    {
        await server.RegisterAsync("z%2Fr", RecordOf("a"), "{'id':1}");
        await server.RegisterAsync("z%2Fr", RecordOf("a", "b?"), "{'id':2}");
        await server.RegisterAsync(":.c:z%2Fr", RecordOf("c"), "{'id':1}");
        await server.ExpectAsync(
            "POST /subjects/:.c:gone/versions",
            new
            {
                schemaType = "JSON",
                schema = "{}",
                metadata = new { properties = new { owner = "x" } },
            },
            "{}"
        );
        await server.ExpectAsync("POST /subjects/p/versions", new { schemaType = "PROTOBUF", schema = "message M {}" }, "{}");
        foreach ((string name, int version) in new[] { ("gone", 1), ("a", 2) })
        {
            await server.ExpectAsync(
                $"POST /subjects/{name}/versions",
                new
                {
                    schema = """["null","R"]""",
                    references = new[]
                    {
                        new
                        {
                            name = "R",
                            subject = "z/r",
                            version,
                        },
                    },
                },
                "{}"
            );
        }
        await server.ExpectAsync("DELETE /subjects/gone", "[1]");
        await server.ExpectAsync("DELETE /subjects/z%2Fr/versions/1", "1");
        await server.ExpectAsync("PUT /config", new { compatibility = "FULL" }, "{}");
        await server.ExpectAsync("PUT /config/a", new { compatibility = "NONE", normalize = true }, "{}");
        await server.ExpectAsync("PUT /config/:.c:", new { compatibility = "FORWARD" }, "{}");
        await server.ExpectAsync("PUT /config/other", new { alias = "a" }, "{}");
        await server.ExpectAsync("PUT /mode/a", new { mode = "READONLY" }, "{}");
    }

    private static async Task AssertEqualAsync(RegistryServer source, RegistryServer target)
    {
        foreach (string view in Views)
        {
            Assert.Equal(await source.Http.GetStringAsync(view), await target.Http.GetStringAsync(view));
        }
    }
}
