using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Cli.Tests.Tiering;

namespace StreamCoord.Cli.Tests.Restores;

/// <summary>The restore of a topic shows what it would bring back, and asks if that is probably not what the user wants.</summary>
[RunsIn(TestTier.Gate)]
public sealed class RestoreConflictTests(TieredSite shared) : RestoreTest(shared)
{
    private string Restore => $"backups restore {Files.Path} --topic {Name}";

    [Fact]
    public async Task SchemaIds_ThatMeanSomethingElseOrNothing_AreNamed()
    {
        await RegisterAsync(Site, "other", "celsius");
        await using (Site original = await Site.StartAsync())
        {
            await RegisterAsync(original, Name, "cents");
            await original.RunAsync($"produce {Name} --value-schema latest", """{"cents":7}""");
            await RegisterAsync(original, "later", "grams");
            await original.RunAsync("produce later --value-schema latest", """{"grams":7}""");
            await original.RunAsync("produce plain", "text");
            await original.RunAsync($"cluster backup {Archive}");
            await AssertNotAskedAsync(original, $"{Restore} --as {Copy}");
        }

        string different = await DeclineAsync(Restore);

        Assert.Contains($"mean other schemas in this cluster: 1 of subject '{Name}-value'.", different);
        Assert.DoesNotContain("lacks", different);
        Assert.Matches("(?s)mean other schemas.*--yes", await Site.RefusalOfAsync(Restore));
        Assert.Null(await Site.Server.Client.Topics.FindAsync(Name, Stop));
        await File.WriteAllTextAsync(Files.Combine("other.json"), """{"StreamCoord":{"Schemas":{"Topic":"elsewhere"}}}""", Stop);
        Assert.Contains("this cluster uses too: 1.", await Site.RefusalOfAsync($"{Restore} --config {Files.Combine("other.json")}"));
        Assert.Contains("lacks: 2 of subject 'later-value'.", await DeclineAsync($"backups restore {Archive} --topic later"));
        await AssertNotAskedAsync(Site, $"backups restore {Archive} --topic plain");

        static Task RegisterAsync(Site site, string topic, string field) =>
            site.RunAsync(
                $"schemas register {topic}-value --type avro",
                $$"""{"type":"record","name":"Value","fields":[{"name":"{{field}}","type":"int"}]}"""
            );
    }

    [Fact]
    public async Task AReusedName_LeadsToTheBackupOfTheEarlierTopic()
    {
        await Site.RunAsync($"topics create {Name}");
        await Site.WriteAsync(Name, "a b,c");
        await BackUpAsync();
        await Site.RunAsync($"topics delete {Name} --yes");
        await Site.RunAsync($"topics create {Name}");
        await Site.RunAsync($"cluster backup {Files.Combine("streamcoord-ours-000002-20200102T000000Z.tar")}");

        Assert.Matches(
            $"(?s)has no records of topic.*would be empty.*another topic before.*up to 3 records.*{Path.GetFileName(Archive)}",
            await DeclineAsync($"{Restore} --as {Copy}")
        );

        Assert.Null(await Site.Server.Client.Topics.FindAsync(Copy, Stop));
        Assert.Contains(
            "It has up to 3 records.",
            await AssertNotAskedAsync(Site, $"backups restore {Archive} --topic {Name} --as {Copy}")
        );
        Assert.Contains("would be empty", await Site.RunAsync($"{Restore} --as {Copy}-script -o json --yes"));
    }

    [Fact]
    public async Task AQueue_ThatWouldRunFinishedJobsAgain_IsNamed()
    {
        await Site.RunAsync($"queues create {Name}-workers --topic {Name} --partitions 1");
        await Site.WriteAsync(Name, "finished");
        await BackUpAsync();
        await Site.RunAsync($"topics delete {Name} --yes");

        Assert.Contains($"Queue '{Name}-workers' reads '{Name}', and would run all its jobs", await DeclineAsync(Restore));

        await AssertNotAskedAsync(Site, $"{Restore} --as {Copy}");
        await AssertNotAskedAsync(Site, $"{Restore} --yes");
    }

    private static async Task<string> AssertNotAskedAsync(Site site, string line) =>
        (await Tool.AnswerAsync(site.Server.HttpAddress, line, 'n')).Done().Out;

    private async Task<string> DeclineAsync(string line)
    {
        ToolResult result = await Tool.AnswerAsync(Site.Server.HttpAddress, line, 'n');
        Assert.Contains("Nothing was changed", result.Error);
        return result.Error;
    }
}
