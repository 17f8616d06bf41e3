using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using CsCheck;
using StreamCoord.Cli.Apply;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Apply;

public sealed class ExportTests
{
    private const string Signs = " \n\r\ta#:-'\"\\~é\u0085\u2028\uFEFF\0";

    private static readonly string[] Pieces = ["null", "---", "😀", .. Signs.Select(each => $"{each}")];

    [Fact]
    public async Task TheManualsFiles_Apply_AndTheirExport_GivesTheSameExport()
    {
        using var files = new TemporaryDirectory();
        await using Site first = await Site.StartAsync();
        await using Site second = await Site.StartAsync();
        File.WriteAllText(files.Combine("alice.password"), "sesame\n");
        File.WriteAllText(
            files.Combine("order.avsc"),
            """{"type": "record", "name": "Order", "fields": [{"name": "id", "type": "long"}]}"""
        );
        foreach (string example in Examples())
        {
            File.WriteAllText(files.Combine("shop.yaml"), example);
            await first.RunAsync($"apply {files.Combine("shop.yaml")}");
            await first.RunAsync($"apply {files.Combine("shop.yaml")} --dry-run");
        }
        await first.RunAsync("schemas register events --type json", """{"type":"object","properties":{"n":{"maximum":1.50}}}""");
        await first.RunAsync("schemas register item --type protobuf", "syntax = \"proto3\"; message Item { int64 id = 1; }");
        await first.RunAsync("schemas register item", "syntax = \"proto3\"; message Item { int64 id = 1; bool b = 2; }");
        await first.RunAsync(
            "schemas register cart --type protobuf --reference item.proto=item:2",
            "syntax = \"proto3\"; import \"item.proto\"; message Cart { Item item = 1; }"
        );
        await first.RunAsync("topics create ledger --config streamcoord.protected=true --config streamcoord.fence.path=");
        await first.RunAsync("acls add --principal * --operation describe --cluster --topic * --tokens-of bob --host 10.0.0.0/8 --deny");
        await first.RunAsync("quotas set --client-id <default> request_percentage=12.5");
        await first.RunAsync("znodes create /null null");
        string export = await first.RunAsync("export --znodes /");
        File.WriteAllText(files.Combine("all.yaml"), export);

        await first.RunAsync($"apply {files.Combine("all.yaml")} --dry-run");
        await second.RunAsync($"apply {files.Combine("all.yaml")}");

        Assert.Equal(export, await second.RunAsync("export --znodes /"));
        Assert.All(["retention.ms: 30d", "mailers:", "item.proto=item]", "/shop/color: blue", "<default>", "10.0.0.0/8"], text =>
            Assert.Contains(text, export)
        );
        Assert.DoesNotMatch("inventory|/brokers|_schemas|__", export);
        Assert.DoesNotContain("znodes", await first.RunAsync("export"));
        ApplySchemaTests.AssertValid(export);
    }

    [Fact]
    public void AnyText_IsReadAsItWasWritten() =>
        Gen.Int[0, Pieces.Length - 1]
            .Select(index => Pieces[index])
            .Array[0, 6]
            .Select(pieces => string.Concat(pieces))
            .Seeded()
            .Sample(
                text =>
                {
                    using var file = new StringWriter { NewLine = "\n" };
                    YamlFiles.Write(new JsonObject { [text] = text, ["list"] = new JsonArray(text) }, file);
                    IReadOnlyList<YamlValue> read = Assert.Single(YamlFiles.Parse("a.yaml", file.ToString())).Entries();
                    Assert.Equal([text, text, text], [read[0].Key, read[0].Text(), read[1].Items()[0].Text()]);
                },
                iter: 5_000
            );

    internal static IEnumerable<string> Examples() =>
        Regex
            .Matches(File.ReadAllText(RepositoryFiles.PathOf("docs/operating/apply.md")), "```yaml\n(.*?)```", RegexOptions.Singleline)
            .Select(example => example.Groups[1].Value);
}
