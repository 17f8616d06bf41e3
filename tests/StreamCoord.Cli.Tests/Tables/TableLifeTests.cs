using System.Net;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Cli.Tests.Tiering;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Backups;

namespace StreamCoord.Cli.Tests.Tables;

/// <summary>Tables with restarts, backups, the tier, retention and mirrors.</summary>
[RunsIn(TestTier.Soak)]
public sealed class TableLifeTests : IDisposable
{
    private const string Create = "topics create orders -c streamcoord.table=append";

    private static readonly (string, string) QuickDeletion = ("Tables:DeleteDelayMs", "200");

    private readonly TemporaryDirectory _files = new();

    private string Data => _files.Combine("data");

    private string Tier => _files.Combine("tier");

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task ATable_CanBeStopped_Continued_AndBuiltAgain_AndGoesWithItsTopic()
    {
        await using Site site = await TableSite.StartAsync(Data, QuickDeletion);
        Assert.Contains("needs a compacted topic", await site.RefusalOfAsync(Create.Replace("append", "upsert")));
        await site.RunAsync(Create);
        await site.WriteAsync("orders", "a");
        Assert.Equal("0:a", await site.QueryAsync("orders"));

        await site.RunAsync("topics alter orders -c streamcoord.table=off");
        await site.WriteAsync("orders", "b");
        Assert.Equal("0:a", await site.QueryAsync("orders"));
        Assert.Matches("orders +off +stopped +1 +1 .* 1 +0", await site.RunAsync("tables list"));
        Assert.Contains(
            "other mode",
            await site.RefusalOfAsync("topics alter orders -c streamcoord.table=upsert -c cleanup.policy=compact --yes")
        );

        await site.RunAsync("topics delete-records orders --before latest --yes");
        await site.RunAsync("topics alter orders -c streamcoord.table=append");
        await site.WriteAsync("orders", "c");
        Assert.Equal("0:a 2:c", await site.QueryAsync("orders"));
        await Poll.ForAsync(() => site.TryAsync("problems"), list => list.Out.Contains("Offsets 1 to 1 of partition 0 were deleted"));

        await site.RunAsync("tables delete orders --yes");
        Assert.Equal("2:c", await site.QueryAsync("orders"));
        await site.RunAsync("topics delete orders --yes");
        await Poll.UntilAsync(() => FilesIn(Path.Combine(Data, "tables")) is []);
        await site.RunAsync(Create);
        Assert.Equal("", await site.QueryAsync("orders"));
    }

    [Fact]
    public async Task ATableInTheDataDirectory_MovesToANewTier()
    {
        await using (Site site = await TableSite.StartAsync(Data))
        {
            await WriteRowsThatOnlyTheTableHasAsync(site);
        }
        await using (Site site = await TableSite.StartAsync(Data, ("Tier:Location", Tier), QuickDeletion))
        {
            await site.WriteAsync("orders", "c");
            Assert.Equal("0:a 1:b 2:c", await site.QueryAsync("orders"));
            await Poll.UntilAsync(() => FilesIn(Path.Combine(Data, "tables")) is []);
        }
    }

    [Fact]
    public async Task ABackup_KeepsTheFiles_AndItsRestoreCopiesThem_WithoutTouchingTheOriginals()
    {
        await using (Site site = await TableSite.StartAsync(Data, ("Tier:Location", Tier)))
        {
            await WriteRowsThatOnlyTheTableHasAsync(site);
        }
        string original = Directory.GetDirectories(Tier).Single();
        await using (Site site = await TableSite.StartAsync(Data, ("Tier:Location", Tier), ("Backup:Schedule", "@yearly"), QuickDeletion))
        {
            await Poll.UntilAsync(() => Directory.GetFiles(Tier, "*.tar").Length == 1);
            await site.RunAsync("topics delete orders --yes");
            // Its first commit takes longer than the delay of a deletion.
            await site.RunAsync(Create.Replace("orders", "other"));
            await site.LoadAsync("other");
        }
        string[] before = FilesIn(original);
        string rows = before.First(file => file.EndsWith(".parquet", StringComparison.Ordinal));
        File.Move(rows, _files.Combine("away"));
        Assert.Contains("Table orders: The file", (await Tool.RunAsync(["backups", "verify", Tier, "--quick"])).Out);
        File.Move(_files.Combine("away"), rows);
        (await Tool.RunAsync(["backups", "verify", Tier])).Done();

        (await Tool.RunAsync(["backups", "restore", Tier, "--data", _files.Combine("restored")])).Done();
        await using Site restored = await TableSite.StartAsync(_files.Combine("restored"), ("Tier:Location", Tier), QuickDeletion);
        await restored.WriteAsync("orders", "c");

        Assert.Equal("0:a 1:b 2:c", await restored.QueryAsync("orders"));
        await Poll.ForAsync(() => restored.TryAsync("znodes ls /streamcoord/tier/old_folders"), listed => listed.Out == "[]\n");
        await Poll.UntilAsync(() => Directory.GetFiles(Path.Combine(original, "owner"), "hold.*") is []);
        Assert.Equal(before, FilesIn(original));
        Directory.Delete(original, recursive: true);
        Assert.Equal("0:a 1:b 2:c", await restored.QueryAsync("orders"));
        File.Delete(FilesIn(Tier).Single(file => Path.GetFileName(file) == Path.GetFileName(rows)));
        Assert.Contains("orders: Its table: The file", (await restored.TryAsync("tier verify")).Out);
    }

    [Fact]
    public async Task ATableThatIsOff_IsMovedAndCopiedToo_AndTheTierReportsItUntilThen()
    {
        await using (Site site = await TableSite.StartAsync(Data))
        {
            await WriteRowsThatOnlyTheTableHasAsync(site);
            await site.RunAsync("topics alter orders -c streamcoord.table=off");
        }
        await using (Site site = await TableSite.StartAsync(Data, ("Tier:Location", Tier), QuickDeletion))
        {
            await Poll.UntilAsync(() => FilesIn(Path.Combine(Data, "tables")) is []);
        }
        string original = Directory.GetDirectories(Tier).Single();
        await using (Site site = await TableSite.StartAsync(Data, ("Tier:Location", Tier), ("Backup:Schedule", "@yearly")))
        {
            await Poll.UntilAsync(() => Directory.GetFiles(Tier, "*.tar").Length == 1);
        }
        (await Tool.RunAsync(["backups", "restore", Tier, "--data", _files.Combine("restored")])).Done();
        Directory.Move(Path.Combine(original, "tables"), _files.Combine("away"));

        await using Site restored = await TableSite.StartAsync(_files.Combine("restored"), ("Tier:Location", Tier), QuickDeletion);

        await Poll.ForAsync(() => restored.TryAsync("problems"), list => list.Out.Contains("'orders' cannot be copied"));
        Assert.Contains("1 table(s) are still being copied", (await restored.TryAsync("tier status")).Out);
        Directory.Move(_files.Combine("away"), Path.Combine(original, "tables"));
        await Poll.ForAsync(() => restored.TryAsync("tier status"), status => !status.Out.Contains("being copied"));
        Directory.Delete(original, recursive: true);
        Assert.Equal("0:a 1:b", await restored.QueryAsync("orders"));
    }

    [Fact]
    public async Task ACopyOfTheDataDirectory_WritesNothing_UntilItBranchesOff()
    {
        await using (Site site = await TableSite.StartAsync(Data, ("Tier:Location", Tier)))
        {
            await WriteRowsThatOnlyTheTableHasAsync(site);
        }
        (await Tool.RunProcessAsync(new("cp", ["-r", Data, _files.Combine("copy")]), TestContext.Current.CancellationToken)).Done();
        string[] before = FilesIn(Path.Combine(Directory.GetDirectories(Tier).Single(), "tables"));
        await using Site copy = await TableSite.StartAsync(_files.Combine("copy"), ("Tier:Location", Tier), QuickDeletion);
        await copy.WriteAsync("orders", "c");
        await Poll.ForAsync(() => copy.RunAsync("tables list"), list => list.Contains("storage branch-off"));

        await copy.RunAsync("storage branch-off");

        Assert.Equal("0:a 1:b 2:c", await copy.QueryAsync("orders"));
        Assert.Equal(before, FilesIn(Path.GetDirectoryName(before[0])!));
    }

    [Fact]
    public async Task WhileTheStoreIsAway_ProduceGoesOn_RetentionWaits_AndTheTableCatchesUp()
    {
        await using Site site = await TableSite.StartAsync(Data, ("Tier:Location", Tier), ("Tables:FreshWaitMs", "3000"));
        await site.RunAsync($"{Create} -c segment.bytes=100 -c retention.bytes=1");
        await Poll.ForAsync(() => site.RunAsync("tables list"), list => list.Contains("running"));
        Directory.Move(Tier, _files.Combine("away"));

        await site.WriteAsync("orders", "a b c");
        using HttpClient http = site.Http();
        using HttpResponseMessage refused = await http.GetAsync(
            $"{TableSite.Catalog}/namespaces/default/tables/orders",
            TestContext.Current.CancellationToken
        );
        Assert.Equal(HttpStatusCode.ServiceUnavailable, refused.StatusCode);
        await Poll.ForAsync(() => site.TryAsync("problems"), list => list.Out.Contains("The table of topic 'orders' cannot be written"));
        await site.Partition("orders").Maintain();
        Assert.Equal("0:a 1:b 2:c", await site.ReadAsync("orders"));

        Directory.Move(_files.Combine("away"), Tier);
        await Poll.ForAsync(() => site.QueryAsync("orders"), rows => rows == "0:a 1:b 2:c");
        await site.Partition("orders").Maintain();
        Assert.Equal("2:c", await site.ReadAsync("orders"));
    }

    [Fact]
    public async Task Verify_FindsALostAndADamagedFile_AndDeletingTheTableRepairsThem()
    {
        await using Site site = await TableSite.StartAsync(Data);
        await site.RunAsync($"{Create.Replace("append", "upsert")} -c cleanup.policy=compact");
        foreach (string batch in (string[])["a,b", "a", "c"])
        {
            await site.WriteAsync("orders", batch);
            await site.LoadAsync("orders");
        }
        Assert.StartsWith("Intact: 4 files", await site.RunAsync("tables verify"));
        string[] files = [.. FilesIn(Path.Combine(Data, "tables")).Where(file => file.EndsWith(".parquet", StringComparison.Ordinal))];
        File.Delete(files[0]);
        byte[] content = File.ReadAllBytes(files[^1]);
        Array.Fill<byte>(content, 0xFF, startIndex: 24, count: 8);
        File.WriteAllBytes(files[^1], content);

        ToolResult found = await site.TryAsync("tables verify orders");

        Assert.Equal(ExitCodes.Damaged, found.Code);
        Assert.Contains($"{Path.GetFileName(files[0])} is missing", found.Out);
        Assert.Contains($"{Path.GetFileName(files[^1])} is damaged", found.Out);
        await site.RunAsync("tables delete orders --yes");
        Assert.Equal("1:b 2:a 3:c", await site.QueryAsync("orders"));
    }

    [Fact]
    public async Task ADamagedFile_IsListedWithoutAQuery_AlsoIfItsTableIsOff()
    {
        await using Site site = await TableSite.StartAsync(Data, ("Log:ScrubIntervalMs", "1000"));
        await site.RunAsync(Create);
        await site.WriteAsync("orders", "a");
        await site.LoadAsync("orders");
        await site.RunAsync("topics alter orders -c streamcoord.table=off");
        string file = FilesIn(Path.Combine(Data, "tables")).Single(file => file.EndsWith(".parquet", StringComparison.Ordinal));
        byte[] content = File.ReadAllBytes(file);
        Array.Fill<byte>(content, 0xFF, startIndex: 24, count: 8);
        File.WriteAllBytes(_files.Combine("damaged"), content);
        File.Move(_files.Combine("damaged"), file, overwrite: true);

        await Poll.ForAsync(() => site.TryAsync("problems"), list => list.Out.Contains("tables verify orders"));
    }

    [Fact]
    public async Task WhileATableIsOff_CompactionDoesNotWait_AndTheGapIsReported()
    {
        await using Site site = await TableSite.StartAsync(Data);
        await site.RunAsync($"{Create} -c cleanup.policy=compact -c segment.bytes=100 -c min.cleanable.dirty.ratio=0");
        await site.LoadAsync("orders");
        await site.RunAsync("topics alter orders -c streamcoord.table=off");
        await site.WriteAsync("orders", "a a a b");
        await Poll.UntilAsync(async () =>
        {
            await site.Partition("orders").Maintain();
            return await site.ReadAsync("orders") == "2:a 3:b";
        });

        await site.RunAsync("topics alter orders -c streamcoord.table=append");

        Assert.Equal("2:a 3:b", await site.QueryAsync("orders"));
        Assert.Contains("before the table had them", await site.RunAsync("tables describe orders"));
    }

    [Fact]
    public async Task RecordsThatAreOnlyInABucket_BecomeRowsInIt()
    {
        Assert.SkipUnless(S3Server.IsInstalled, S3Server.Missing);
        await using S3Server s3 = await S3Server.StartAsync();
        await using Site site = await TieredSite.StartAsync(
            "s3://backups/prod",
            null,
            new(s3.Settings) { ["Tables:FreshWaitMs"] = "120000" }
        );
        await site.RunAsync($"topics create orders {TieredSite.NothingLocal}");
        await site.WriteAsync("orders", "a b");
        await TieredSite.AwaitLocalStartAsync(site, "orders", 2);

        await site.RunAsync("topics alter orders -c streamcoord.table=append");

        Assert.Equal("0:a 1:b", await site.QueryAsync("orders"));
    }

    [Fact]
    public async Task AMirroredTopic_CanHaveATableOfItsOwn()
    {
        await using Site source = await TableSite.StartAsync();
        await using Site target = await TableSite.StartAsync();
        await source.RunAsync(Create);
        await source.WriteAsync("orders", "a b");
        await target.RunAsync($"mirror create old --kafka {source.Kafka} --topic orders");
        await Poll.ForAsync(
            () => target.TryAsync("topics alter orders -c streamcoord.table=append"),
            result => result.Code == ExitCodes.Done
        );

        await Poll.ForAsync(() => target.QueryAsync("orders"), rows => rows == "0:a 1:b");
        await target.RunAsync("mirror promote old");
        await target.WriteAsync("orders", "c");

        Assert.Matches("^0:a 1:b .:c$", await target.QueryAsync("orders"));
        Assert.Equal(await target.ReadAsync("orders"), await target.QueryAsync("orders"));
        Assert.DoesNotContain("Gap", await target.RunAsync("tables describe orders"));
    }

    private static string[] FilesIn(string directory) => [.. Directory.GetFiles(directory, "*", SearchOption.AllDirectories).Order()];

    private static async Task WriteRowsThatOnlyTheTableHasAsync(Site site)
    {
        await site.RunAsync(Create);
        await site.WriteAsync("orders", "a b");
        await site.LoadAsync("orders");
        await site.RunAsync("topics delete-records orders --partition 0 --before 1 --yes");
    }
}
