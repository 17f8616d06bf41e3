using System.Formats.Tar;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;
using StreamCoord.Backups;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Cli.Tests.Tables;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Restores;

/// <summary>An archive that verifies restores the rows that a table has kept beyond its log, and the stream subscriptions.</summary>
public sealed class WholeArchiveTests : IDisposable
{
    private const string Rows = "0:a 1:b 2:c 3:d";

    private static readonly GrainId Subscription = GrainId.Create("pubsubrendezvous", "znodes/changes");

    private readonly TemporaryDirectory _files = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private string Archive => _files.Combine("backup.tar");

    private string Restored => _files.Combine("restored");

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task AnArchive_HasALocalTable_AndTheSubscriptions()
    {
        await BackUpAsync();

        (await ToolAsync($"backups verify {Archive}")).Done();
        (await ToolAsync($"backups restore {Archive} --data {Restored}")).Done();

        await AssertRestoredAsync();
    }

    [Theory, RunsIn(TestTier.Soak)]
    [InlineData("false")]
    [InlineData("true")]
    public async Task AScheduledBackup_HasThemToo_AlsoAsOneArchive(string isIncremental)
    {
        (string data, string target) = (_files.Combine("data"), _files.Combine("target"));
        await using (Site site = await TableSite.StartAsync(data))
        {
            await FillAsync(site);
        }
        await using (
            await TableSite.StartAsync(
                data,
                ("Backup:Schedule", "@yearly"),
                ("Backup:Target", target),
                ("Backup:Incremental", isIncremental)
            )
        )
        {
            await Poll.UntilAsync(() => Directory.Exists(target) && Directory.GetFiles(target, "*.tar").Length == 1);
        }

        (await ToolAsync($"backups verify {target}")).Done();
        (await ToolAsync($"backups decrypt {Directory.GetFiles(target, "*.tar").Single()} {Archive}")).Done();
        await TarFile.ExtractToDirectoryAsync(Archive, Directory.CreateDirectory(Restored).FullName, overwriteFiles: false, Stop);

        await AssertRestoredAsync();
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ALocalTable_MovesToTheTierOfARestoredCluster_WhoseArchiveHasTheSubscriptions()
    {
        await BackUpAsync();
        string second = _files.Combine("second.tar");
        await using var cluster = new LocalCluster();
        (cluster.Settings["Tier:Location"], cluster.Settings["Tables:FreshWaitMs"]) = (_files.Combine("tier"), "120000");

        (await ToolAsync($"backups restore {Archive} --data {cluster.PathOf(1)}")).Done();
        await cluster.StartAsync(1, 2, 3);
        await Poll.ForAsync(() => cluster.RunAsync(2, "tables verify orders"), verified => verified.Code == ExitCodes.Done);

        Assert.Equal(Rows, await new Site(cluster.Server(2)).QueryAsync("orders"));
        await Poll.ForAsync(() => cluster.RunAsync(3, $"cluster backup {second}"), taken => taken.Code == ExitCodes.Done);
        await cluster.StopAsync(1, 2, 3);
        (await ToolAsync($"backups restore {second} --data {Restored}")).Done();
        await AssertRestoredAsync(("Tier:Location", _files.Combine("tier")));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ATableThatIsDeletedDuringABackup_KeepsItsFilesUntilThatEnds()
    {
        await using Site site = await TableSite.StartAsync(_files.Combine("data"), ("Tables:DeleteDelayMs", "100"));
        await FillAsync(site);
        string[] folders = Directory.GetDirectories(_files.Combine("data/tables"));

        await using (IBackup backup = (await site.Server.Services.GetRequiredService<IBackups>().BeginAsync()).Backup!)
        {
            await site.RunAsync("tables delete orders --yes");
            // A first commit takes longer than the delay of a deletion.
            Assert.Equal("3:d", await site.QueryAsync("orders"));
            await site.RunAsync("topics create other -c streamcoord.table=append");
            await site.LoadAsync("other");
            await using FileStream file = File.Create(Archive);
            await backup.WriteAsync(file, Stop);
        }

        await Poll.UntilAsync(() => folders.Any(folder => !Directory.Exists(folder)));
        (await ToolAsync($"backups restore {Archive} --data {Restored}")).Done();
        await AssertRestoredAsync();
    }

    [Fact]
    public async Task AnArchiveWithoutTheTablesFiles_FailsVerification_AndRestoresTheRest()
    {
        await BackUpAsync();
        string older = _files.Combine("older.tar");
        await CopyWithoutTablesAsync(older);

        ToolResult verified = await ToolAsync($"backups verify {older}");
        ToolResult restored = await ToolAsync($"backups restore {older} --data {Restored}");

        Assert.Equal((ExitCodes.Damaged, ExitCodes.Damaged), (verified.Code, restored.Code));
        Assert.All([verified.Out, restored.Error], text => Assert.Contains("lacks rows of table 'orders'", text));
        await using Site site = await TableSite.StartAsync(Restored);
        Assert.Equal(("3:d", "0:x"), (await site.QueryAsync("orders"), await site.QueryAsync("complete")));
        Assert.Contains("built again", await site.RunAsync("tables describe orders"));
    }

    [Fact]
    public async Task AnArchiveWhoseRowsAreOnlyInTheTier_VerifiesOnlyWithIt()
    {
        await BackUpAsync(("Tier:Location", _files.Combine("tier")));

        ToolResult alone = await ToolAsync($"backups verify {Archive}");

        Assert.Equal(ExitCodes.Refused, alone.Code);
        Assert.Contains("--tier", alone.Error);
        (await ToolAsync($"backups verify {Archive} --tier {_files.Combine("tier")}")).Done();
    }

    private static Task<ToolResult> ToolAsync(string line) => Tool.RunAsync(line.Split(' '));

    private static IGrainStorage SubscriptionsOf(Site site) => site.Server.Services.GetRequiredKeyedService<IGrainStorage>("PubSubStore");

    private static async Task FillAsync(Site site)
    {
        // The log of the first has all its rows, so it is never the table that a backup lacks.
        foreach ((string topic, string records) in new[] { ("complete", "x"), ("orders", "a b c d") })
        {
            await site.RunAsync($"topics create {topic} -c streamcoord.table=append");
            await site.WriteAsync(topic, records);
            await site.LoadAsync(topic);
        }
        await site.RunAsync("topics delete-records orders --partition 0 --before 3 --yes");
        await SubscriptionsOf(site).WriteStateAsync("pubsub", Subscription, new GrainState<List<string>>(["a subscriber"]));
    }

    private async Task BackUpAsync(params (string Key, string Value)[] settings)
    {
        await using Site site = await TableSite.StartAsync(_files.Combine("data"), settings);
        await FillAsync(site);
        await site.RunAsync($"cluster backup {Archive}");
    }

    private async Task AssertRestoredAsync(params (string Key, string Value)[] settings)
    {
        await using Site site = await TableSite.StartAsync(Restored, settings);
        var state = new GrainState<List<string>>([]);
        await SubscriptionsOf(site).ReadStateAsync("pubsub", Subscription, state);
        Assert.Equal(["a subscriber"], state.State!);
        Assert.Equal(Rows, await site.QueryAsync("orders"));
    }

    // The copy has no checksum either, like an archive of the first release.
    private async Task CopyWithoutTablesAsync(string path)
    {
        await using var reader = new TarReader(File.OpenRead(Archive));
        await using var writer = new TarWriter(File.Create(path));
        while (await reader.GetNextEntryAsync(copyData: true, Stop) is { } entry)
        {
            if (!entry.Name.StartsWith("tables/", StringComparison.Ordinal))
            {
                await writer.WriteEntryAsync(new PaxTarEntry(entry.EntryType, entry.Name) { DataStream = entry.DataStream }, Stop);
            }
        }
    }
}
