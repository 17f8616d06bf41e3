using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Tables;

/// <summary>Changes that lose rows or repeat keys are announced.</summary>
[RunsIn(TestTier.Soak)]
public sealed class TableWarningTests
{
    private const string Upsert = "-c cleanup.policy=compact -c streamcoord.table=upsert";

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task RowsThatHaveOutlastedTheirRecords_AreNamedBeforeTheyAreDeleted()
    {
        await using Site site = await TableSite.StartAsync();
        await site.RunAsync("topics create clicks -c streamcoord.table=append");
        await site.RunAsync("produce clicks", "a\nb\n");
        Assert.Equal("0:a 1:b", await site.QueryAsync("clicks"));
        await site.RunAsync("topics delete-records clicks --before latest --yes");

        Assert.Contains("the topic's table, with 2 rows", await DeclineAsync(site, "topics delete clicks"));
        Assert.Contains("deletes 2 rows of table", await DeclineAsync(site, "topics alter clicks -c streamcoord.table.retention.ms=1"));

        Assert.Contains(
            "none is due yet",
            (await site.TryAsync("topics alter clicks -c streamcoord.table.retention.ms=86400000 --yes")).Done().Error
        );
        Assert.Equal("0:a 1:b", await site.QueryAsync("clicks"));
    }

    [Fact]
    public async Task AddingPartitions_AsksFirst_AndIsListedAlsoAfterARestart()
    {
        using var data = new TemporaryDirectory();
        await using (Site site = await TableSite.StartAsync(data.Path))
        {
            await site.RunAsync("topics create empty -c streamcoord.key.index=true");
            await site.RunAsync($"topics create prices {Upsert}");
            Assert.Contains("no retention", (await site.TryAsync("topics alter prices -c streamcoord.table.retention.ms=1 --yes")).Error);
            await site.RunAsync("produce prices -K :", "apple:3\n");
            Assert.Contains("into a second partition", await DeclineAsync(site, "topics alter empty -p 2"));
            Assert.Contains("a second row", await DeclineAsync(site, "topics alter prices -p 2"));

            await site.Server.Client.Topics.SetPartitionCountAsync("empty", 3, Stop);
            await site.Server.Client.Topics.SetPartitionCountAsync("prices", 3, Stop);

            await Poll.ForAsync(() => site.TryAsync("problems"), list => list.Out.Contains("'prices' has grown from 1 to 3"));
            Assert.DoesNotContain("'empty'", (await site.TryAsync("problems")).Out);
        }
        await using Site restarted = await TableSite.StartAsync(data.Path);
        await Poll.ForAsync(() => restarted.TryAsync("problems"), list => list.Out.Contains("'prices' has grown from 1 to 3"));
    }

    [Fact]
    public async Task KeysWithASecondSchema_AreReported()
    {
        await using Site site = await TableSite.StartAsync();
        using HttpClient http = site.Http();
        await site.RunAsync($"topics create users {Upsert}");
        foreach (string type in (string[])["int", "long"])
        {
            Assert.DoesNotContain("Its keys", await site.RunAsync("tables describe users"));
            (await http.PostAsJsonAsync("/subjects/users-key/versions", new { schema = $"\"{type}\"" }, Stop)).EnsureSuccessStatusCode();
            await site.RunAsync("produce users -K : --key-format schema", "7:ada\n");
            await site.LoadAsync("users");
        }

        await Poll.ForAsync(() => site.TryAsync("problems"), list => list.Out.Contains("Its keys have the schemas 1, 2."));
    }

    private static async Task<string> DeclineAsync(Site site, string line)
    {
        ToolResult result = await Tool.AnswerAsync(site.Server.HttpAddress, line, 'n');
        Assert.Equal(ExitCodes.Refused, result.Code);
        Assert.Contains("Continue? [y/N]", result.Error);
        return result.Error;
    }
}
