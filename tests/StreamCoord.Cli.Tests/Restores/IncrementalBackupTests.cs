using System.Formats.Tar;
using System.Text.Json;
using System.Text.RegularExpressions;
using Amazon.S3;
using Amazon.S3.Model;
using Azure.Storage.Blobs;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Cli.Tests.Tables;
using StreamCoord.Cli.Tests.Tiering;
using StreamCoord.Server;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Backups;

namespace StreamCoord.Cli.Tests.Restores;

/// <summary>Follows docs/operating/incremental-backups.md with real silos and the tool. Each backup is a day after the last.</summary>
public sealed class IncrementalBackupTests : IDisposable
{
    private static readonly string Large = new('x', 300_000);

    private readonly TemporaryDirectory _files = new();
    private readonly SettableClock _clock = new(TimeProvider.System);
    private readonly Dictionary<string, string> _settings;
    private int _number = 1;

    public IncrementalBackupTests() =>
        _settings = new()
        {
            ["Backup:Schedule"] = $"0 {(DateTime.UtcNow.Hour + 12) % 24} * * *",
            ["Backup:Target"] = Target,
            ["Backup:Incremental"] = "true",
            ["Backup:Keep"] = "2",
            ["Backup:KeepDays"] = "0",
            ["Tables:FreshWaitMs"] = "120000",
        };

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private string Target => _files.Combine("target");

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task ABackup_UploadsOnlyNewRecords_AndEachRestoresItsInstant()
    {
        var subscription = GrainId.Create("pubsubrendezvous", "znodes/changes");
        await using Site site = await StartAsync();
        await site.RunAsync("topics create orders");
        await site.WriteAsync("orders", $"a{Large}");
        await BackUpAsync(site);
        await site.WriteAsync("orders", $"b{Large}");
        await site.CommitAsync("billing", "orders", 1);
        await site.RunAsync("znodes create -p /app/db url");
        await SubscriptionsOf(site).WriteStateAsync("pubsub", subscription, new GrainState<List<string>>(["a subscriber"]));
        await BackUpAsync(site);
        await site.WriteAsync("orders", "later");

        Assert.InRange(Stored("*").Sum(path => new FileInfo(path).Length), 2 * Large.Length, 2.5 * Large.Length);
        await ToolAsync($"backups verify {Target} --all");
        await site.RunAsync($"backups restore {Target} --at earliest --topic orders --as first");
        await site.RunAsync($"backups restore {Target} --path /app --as /again");
        Assert.Equal(($"0:a{Large}", "url\n"), (await site.ReadAsync("first"), await site.RunAsync("znodes get /again/db")));
        await using Site restored = await RestoreAsync(Target);
        Assert.Equal($"0:a{Large} 1:b{Large}", await restored.ReadAsync("orders"));
        Assert.Equal(1, await restored.OffsetAsync("billing", "orders"));
        var state = new GrainState<List<string>>([]);
        await SubscriptionsOf(restored).ReadStateAsync("pubsub", subscription, state);
        Assert.Equal(["a subscriber"], state.State!);
        Assert.DoesNotContain(Stored("*"), path => path.Contains("holds") && Path.GetFileName(path) != "cluster");

        static IGrainStorage SubscriptionsOf(Site site) => site.Server.Services.GetRequiredKeyedService<IGrainStorage>("PubSubStore");
    }

    [Fact]
    public async Task ALostObject_NamesItsBackups_AndIsUploadedAgain()
    {
        _settings["Backup:Keep"] = "4";
        await using Site site = await StartAsync();
        await site.RunAsync("topics create orders");
        await site.WriteAsync("orders", $"a{Large} b{Large}");
        await BackUpAsync(site);
        await BackUpAsync(site);
        string lost = Assert.Single(LargeObjects());
        byte[] damaged = await File.ReadAllBytesAsync(lost, Stop);
        damaged[1_000] ^= 1;
        await File.WriteAllBytesAsync(lost, damaged, Stop);

        ToolResult verified = await Tool.RunAsync(["backups", "verify", Target]);
        Assert.Equal(ExitCodes.Damaged, verified.Code);
        Assert.Matches("Offsets 0 to 1 of orders-0: .* is damaged .* The 2 backups from .*-000002-.* to .*-000003-", verified.Out);
        Assert.Contains("is damaged", (await Tool.RunAsync(["backups", "restore", Target, "--data", _files.Combine("refused")])).Error);
        await BackUpAsync(site);
        await ToolAsync($"backups verify {Target} --all");

        // Now the silo no longer has all of its records.
        await site.RunAsync("topics delete-records orders --partition 0 --before 1 --yes");
        File.Delete(lost);
        await BackUpAsync(site);
        await Poll.ForAsync(() => site.TryAsync("problems"), found => found.Out.Contains("is missing. The 3 backups from"));
        await using Site restored = await RestoreAsync(Target);
        Assert.Equal($"1:b{Large}", await restored.ReadAsync("orders"));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AnObject_StaysForARestore_EvenIfItsBackupIsGone_AndGoesAfterIt()
    {
        await using Site site = await StartAsync();
        await site.RunAsync("topics create orders");
        await site.WriteAsync("orders", $"a{Large}");
        await BackUpAsync(site);
        string needing = Stored("*-000002-*.tar").Single();
        await site.RunAsync("topics delete orders --yes");
        await BackUpAsync(site);

        string hold = Path.Combine(Directory.GetDirectories(Target, "objects-*").Single(), "holds", "2-00");
        await File.WriteAllTextAsync(hold, "", Stop);
        await BackUpAsync(site);
        await BackUpAsync(site);
        Assert.Equal(3, Stored("*.tar").Length);
        await ToolAsync($"backups verify {needing}");

        File.Move(needing, _files.Combine("aside"));
        await BackUpAsync(site, sweepsAll: false);
        await BackUpAsync(site, sweepsAll: false);
        Assert.Single(LargeObjects());
        File.Delete(hold);
        await BackUpAsync(site);
        Assert.Empty(LargeObjects());
        Assert.DoesNotContain(Directory.GetDirectories(Target, "*", SearchOption.AllDirectories), folder =>
            Directory.GetFileSystemEntries(folder) is []
        );
        await ToolAsync($"backups verify {Target} --all");
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ASchedule_WritesArchives_UntilItIsChanged_AndCanReturnToThem()
    {
        _settings.Remove("Backup:Incremental");
        await using (Site site = await StartAsync())
        {
            await site.RunAsync("topics create orders");
            await site.WriteAsync("orders", $"a{Large}");
            await BackUpAsync(site);
            Assert.Empty(Directory.GetDirectories(Target, "objects-*"));
        }
        _settings["Backup:Incremental"] = "true";
        await using (Site site = await StartAsync())
        {
            await BackUpAsync(site);
        }
        await ToolAsync($"backups verify {Target} --all");
        string manifest = Stored("*-000003-*.tar").Single();
        await TarFile.ExtractToDirectoryAsync(manifest, Directory.CreateDirectory(_files.Combine("bare")).FullName, false, Stop);
        StreamCoordStartException refusal = await Assert.ThrowsAsync<StreamCoordStartException>(() =>
            Site.StartAsync(new() { DataDirectory = _files.Combine("bare") })
        );
        Assert.Contains("streamcoord backups restore", refusal.Message);
        await ToolAsync($"backups decrypt {manifest} {_files.Combine("whole.tar")}");

        _settings.Remove("Backup:Incremental");
        await using (Site site = await StartAsync())
        {
            await BackUpAsync(site);
            await BackUpAsync(site);
        }
        Assert.Empty(Stored("*.batches"));
        await using Site restored = await RestoreAsync(_files.Combine("whole.tar"));
        Assert.Equal($"0:a{Large}", await restored.ReadAsync("orders"));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task TheHistory_OutlastsAStartWithoutTheOption_AndExpiresEvenIfBackupsFail()
    {
        _settings["Backup:KeepDays"] = "7";
        await using (Site site = await StartAsync())
        {
            await site.RunAsync("topics create orders");
            await site.WriteAsync("orders", $"a{Large}");
            await BackUpAsync(site);
            await site.RunAsync("topics delete orders --yes");
            await BackUpAsync(site);
        }
        _settings.Remove("Backup:Incremental");
        await using (Site site = await StartAsync())
        {
            await BackUpAsync(site);
        }
        Assert.Equal(4, Stored("*.tar").Length);
        string large = Assert.Single(LargeObjects());

        // A file in place of this folder makes every upload fail.
        string files = Path.Combine(Directory.GetDirectories(Target, "objects-*").Single(), "files");
        Directory.Delete(files, recursive: true);
        await File.WriteAllTextAsync(files, "", Stop);
        (_settings["Backup:Incremental"], _settings["Backup:KeepDays"]) = ("true", "0");
        _clock.Set(TimeSpan.FromDays(1));
        await using Site failing = await StartAsync();
        await Poll.UntilAsync(() => Stored("*.tar").Length == 2 && !File.Exists(large));
        Assert.Contains("backup failed", (await failing.TryAsync("problems")).Out);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AnInterruptedBackup_KeepsItsUploads_AndOutlivesATopicsDeletion()
    {
        await using (Site site = await StartAsync())
        {
            await site.RunAsync("topics create orders");
            await site.RunAsync("topics create doomed");
            await site.WriteAsync("orders", $"a{Large}");
            await site.WriteAsync("doomed", "b");
            // A file in place of its folder holds up this partition.
            string folder = $"{(await site.Server.Client.Topics.FindAsync("doomed", Stop))!.TopicId}-0";
            await File.WriteAllTextAsync(
                Path.Combine(Directory.GetDirectories(Target, "objects-*").Single(), "partitions", folder),
                "",
                Stop
            );
            _clock.Set(TimeSpan.FromDays(1));
            await Poll.ForAsync(() => site.RunAsync("znodes get /streamcoord/backup_schedule"), read => read.Contains("\"draft\":{"));
        }
        string uploaded = Assert.Single(LargeObjects());
        string[] before = Stored("*.batches");

        await using Site next = await StartAsync(sweepsAll: false);
        await Poll.UntilAsync(() => Stored("*.batches").Except(before).Any());
        await next.RunAsync("topics delete doomed --yes");
        _number++;
        await AwaitBackupAsync(next);

        Assert.Equal([uploaded], LargeObjects());
        await using Site restored = await RestoreAsync(Target);
        Assert.Equal(("orders\n", $"0:a{Large}"), (await restored.RunAsync("topics list"), await restored.ReadAsync("orders")));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ATableInTheDataDirectory_ReturnsWithRowsThatTheLogNoLongerHas()
    {
        await using Site site = await StartAsync();
        await site.RunAsync("topics create orders -c streamcoord.table=append");
        await site.WriteAsync("orders", "a b");
        await site.LoadAsync("orders");
        await site.RunAsync("topics delete-records orders --partition 0 --before 1 --yes");
        await BackUpAsync(site);
        string[] parts = Stored("*.part");
        await BackUpAsync(site);
        Assert.Equal(parts, Stored("*.part"));

        await ToolAsync($"backups verify {Target}");
        await using Site restored = await RestoreAsync(Target, ("Tables:DeleteDelayMs", "200"));
        await restored.WriteAsync("orders", "c");
        Assert.Equal("0:a 1:b 2:c", await restored.QueryAsync("orders"));
        string original = Path.GetFileName(Directory.GetDirectories(_files.Combine("data/tables")).Single());
        await Poll.UntilAsync(() => !Directory.Exists(_files.Combine($"restored/tables/{original}")));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ATieredTopic_KeepsItsUploadedRecordsInTheTier()
    {
        _settings["Tier:Location"] = Target;
        await using Site site = await StartAsync();
        await site.RunAsync($"topics create orders {TieredSite.NothingLocal}");
        await site.WriteAsync("orders", $"a{Large}");
        await TieredSite.AwaitLocalStartAsync(site, "orders", 1);
        await site.RunAsync("topics alter orders -c local.retention.bytes=-2");
        await site.WriteAsync("orders", "local");
        await BackUpAsync(site);

        Assert.DoesNotContain("objects-", Assert.Single(LargeObjects()));
        await ToolAsync($"backups verify {Target}");
        await using Site restored = await RestoreAsync(Target, ("Tier:Location", Target));
        Assert.Equal($"0:a{Large} 1:local", await restored.ReadAsync("orders"));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ANewKey_EncryptsAllOfTheNextBackup()
    {
        (string keys, string newest) = (_settings["Backup:KeyFile"] = _files.Combine("keys"), _files.Combine("newest"));
        await ToolAsync($"backups add-key --key-file {keys}");
        await using (Site site = await StartAsync())
        {
            await site.RunAsync("topics create orders");
            await site.WriteAsync("orders", $"a{Large}");
            await BackUpAsync(site);
        }
        await ToolAsync($"backups add-key --key-file {newest}");
        await File.AppendAllTextAsync(keys, await File.ReadAllTextAsync(newest, Stop), Stop);
        await using (Site site = await StartAsync())
        {
            await Poll.ForAsync(
                () => site.TryAsync($"cluster backup {_files.Combine($"{Guid.NewGuid()}")} --key-file {newest}"),
                each => each.Code == 0
            );
            await BackUpAsync(site);
        }

        Assert.DoesNotContain(Stored("*"), path => File.ReadAllText(path).Contains("xxxxxxxx"));
        await using Site restored = await RestoreAsync($"{Target} --key-file {newest}");
        Assert.Equal($"0:a{Large}", await restored.ReadAsync("orders"));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ABucket_HoldsThem()
    {
        Assert.SkipUnless(S3Server.IsInstalled, S3Server.Missing);
        await using S3Server s3 = await S3Server.StartAsync();
        await BackUpToAsync("s3://backups/prod", s3.Settings);
    }

    [Theory, RunsIn(TestTier.Soak)]
    [InlineData(true, false), InlineData(true, true), InlineData(false, true)]
    public async Task ALockedBackup_IsWhole_UntilItsManifestsLockEnds(bool isIncremental, bool isTiered)
    {
        Assert.SkipUnless(S3Server.IsInstalled, S3Server.Missing);
        await using S3Server s3 = await S3Server.StartAsync();
        using AmazonS3Client bucket = await CreateLockedBucketAsync(s3);
        await using var link = new FaultyLink(s3.Settings["Backup:S3:Endpoint"]);
        string config = await UseAsync("s3://locked", new(s3.Settings) { ["Backup:S3:Endpoint"] = link.Url });
        _settings["Backup:Incremental"] = $"{isIncremental}";
        (string Key, string Value)[] tier = isTiered
            ? [("Tier:Location", "s3://locked"), .. s3.Settings.Select(each => (each.Key, each.Value))]
            : [];
        Array.ForEach(tier, each => _settings.TryAdd(each.Key, each.Value));
        await using (Site site = await StartAsync())
        {
            await site.RunAsync(isTiered ? $"topics create orders {TieredSite.NothingLocal}" : "topics create orders");
            await site.WriteAsync("orders", "a");
            if (isTiered)
            {
                await TieredSite.AwaitLocalStartAsync(site, "orders", 1);
                await site.RunAsync("topics alter orders -c local.retention.bytes=-2");
            }
            await BackUpAsync(site);
            // The server's clock cannot be set, so the later uploads get a longer lock instead.
            await LockNewObjectsAsync(bucket, days: 60);
            link.Refusal = request => request.Contains("?retention") ? (403, "AccessDenied") : null;
            await site.WriteAsync("orders", "b");
            await BackUpAsync(site);
            await Poll.ForAsync(() => site.TryAsync("problems"), found => found.Out.Contains("s3:PutObjectRetention"));

            link.Refusal = _ => null;
            await BackUpAsync(site);
            await Poll.ForAsync(() => site.TryAsync("problems"), found => !found.Out.Contains("s3:PutObjectRetention"));
            int earlier = link.Requests.Count();
            await site.WriteAsync("orders", "c");
            await BackUpAsync(site);
            string[] locks = [.. link.Requests.Skip(earlier).Where(request => request.Contains("?retention"))];
            Assert.All(locks.Where(request => request.Contains("/objects-")), request =>
                Assert.Matches($"^PUT [^ ]*-{_number}-0-", request)
            );
            Assert.Empty(locks.Intersect(link.Requests.Take(earlier)));
        }

        // All that is unlocked before the newest manifest is destroyed.
        List<S3Object> stored = (await bucket.ListObjectsV2Async(new() { BucketName = "locked" }, Stop)).S3Objects;
        string newest = stored.Select(each => each.Key).Last(key => key.EndsWith(".tar", StringComparison.Ordinal));
        DateTime until = (await bucket.GetObjectMetadataAsync("locked", newest, Stop)).ObjectLockRetainUntilDate!.Value;
        foreach (string key in stored.Select(each => each.Key))
        {
            if ((await bucket.GetObjectMetadataAsync("locked", key, Stop)).ObjectLockRetainUntilDate < until)
            {
                await bucket.DeleteObjectAsync("locked", key, Stop);
            }
        }
        await using Site restored = await RestoreAsync($"s3://locked --config {config}", tier);
        Assert.Equal("0:a 1:b 2:c", await restored.ReadAsync("orders"));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ALockedBackup_OfATierInADirectory_IsAProblem()
    {
        Assert.SkipUnless(S3Server.IsInstalled, S3Server.Missing);
        await using S3Server s3 = await S3Server.StartAsync();
        using AmazonS3Client bucket = await CreateLockedBucketAsync(s3);
        await UseAsync("s3://locked", s3.Settings);
        _settings["Tier:Location"] = Directory.CreateDirectory(_files.Combine("tier")).FullName;
        await using Site site = await StartAsync();
        Assert.Contains("\"lock_failure\":null", await site.RunAsync("znodes get /streamcoord/backup_schedule"));

        await site.RunAsync($"topics create orders {TieredSite.NothingLocal}");
        await site.WriteAsync("orders", "a");
        await TieredSite.AwaitLocalStartAsync(site, "orders", 1);
        await BackUpAsync(site);

        await Poll.ForAsync(() => site.TryAsync("problems"), found => found.Out.Contains("has no locks"));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AContainer_HoldsThem()
    {
        await using AzureServer azure = await AzureServer.StartAsync();
        await new BlobContainerClient(azure.ConnectionString, "backups").CreateAsync(cancellationToken: Stop);
        await BackUpToAsync("azure://backups/prod", azure.Settings);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task EachLeader_UploadsItsOwn_AndMustHaveTheControllersTarget()
    {
        await using var cluster = new LocalCluster();
        _settings.ToList().ForEach(each => cluster.Settings[each.Key] = each.Value);
        cluster.Settings["Backup:Schedule"] = "* * * * *";
        await Task.WhenAll(
            Enumerable
                .Range(1, 3)
                .Select(node => cluster.StartAsync(node, Stop, ("Backup:Target", $"{Target}{(node == 3 ? "-other" : "")}")))
        );
        await cluster.AwaitHealthyAsync(1);
        var site = new Site(cluster.Server(1));
        await site.RunAsync("topics create orders -p 3");
        foreach (int partition in Enumerable.Range(0, 3))
        {
            await site.RunAsync($"produce orders --partition {partition}", "one\n");
        }
        await AwaitNextMinuteAsync(() => site.TryAsync("problems"), "Give all silos the same Backup options");

        await cluster.StopAsync(3);
        await cluster.StartAsync(3);
        await AwaitNextMinuteAsync(() => site.TryAsync($"backups restore {Target} --topic orders --as restored"), "Restored topic");
        Assert.All(await Task.WhenAll(Enumerable.Range(0, 3).Select(each => site.ReadAsync("restored", each))), read =>
            Assert.Equal("0:one", read)
        );

        static Task AwaitNextMinuteAsync(Func<Task<ToolResult>> run, string expected) =>
            Poll.UntilAsync(async () => (await run()).Out.Contains(expected), limit: TimeSpan.FromSeconds(150));
    }

    private static async Task ToolAsync(string line) => (await Tool.RunAsync(line.Split(' '))).Done();

    // Returns the path of a file with the same options, for the tool.
    private async Task<string> UseAsync(string target, Dictionary<string, string> store)
    {
        string config = _files.Combine("config.json");
        await File.WriteAllTextAsync(config, JsonSerializer.Serialize(new { StreamCoord = store }), Stop);
        store.ToList().ForEach(each => _settings[each.Key] = each.Value);
        _settings["Backup:Target"] = target;
        return config;
    }

    private static async Task<AmazonS3Client> CreateLockedBucketAsync(S3Server s3)
    {
        var bucket = new AmazonS3Client(
            s3.Settings["Backup:S3:AccessKeyId"],
            s3.Settings["Backup:S3:SecretAccessKey"],
            new AmazonS3Config { ServiceURL = s3.Settings["Backup:S3:Endpoint"], ForcePathStyle = true }
        );
        await bucket.PutBucketAsync(new PutBucketRequest { BucketName = "locked", ObjectLockEnabledForBucket = true }, Stop);
        await LockNewObjectsAsync(bucket, days: 20);
        return bucket;
    }

    private static async Task LockNewObjectsAsync(AmazonS3Client bucket, int days) =>
        await bucket.PutObjectLockConfigurationAsync(
            new()
            {
                BucketName = "locked",
                ObjectLockConfiguration = new()
                {
                    ObjectLockEnabled = ObjectLockEnabled.Enabled,
                    Rule = new()
                    {
                        DefaultRetention = new() { Days = days, Mode = ObjectLockRetentionMode.Compliance },
                    },
                },
            },
            Stop
        );

    private async Task BackUpToAsync(string target, Dictionary<string, string> store)
    {
        string config = await UseAsync(target, store);
        await using Site site = await StartAsync();
        await site.RunAsync("topics create orders");
        foreach (string value in (string[])["a", "b", "c"])
        {
            await site.WriteAsync("orders", value);
            await BackUpAsync(site);
        }
        await ToolAsync($"backups verify {target} --all --config {config}");
        Assert.Contains("\"lock_failure\":null", await site.RunAsync("znodes get /streamcoord/backup_schedule"));
        await using Site restored = await RestoreAsync($"{target} --config {config}");
        Assert.Equal("0:a 1:b 2:c", await restored.ReadAsync("orders"));
    }

    private string[] Stored(string pattern) => [.. Directory.GetFiles(Target, pattern, SearchOption.AllDirectories).Order()];

    // A sweep may delete an object after the listing.
    private IEnumerable<string> LargeObjects() =>
        Stored("*.batches").Where(path => new FileInfo(path) is { Exists: true } file && file.Length > Large.Length);

    private async Task<Site> StartAsync(bool sweepsAll = true)
    {
        var options = new StreamCoordServerOptions { DataDirectory = _files.Combine("data"), TimeProvider = _clock };
        _settings.ToList().ForEach(options.Settings.Add);
        Site site = await Site.StartAsync(options);
        await AwaitBackupAsync(site, sweepsAll);
        return site;
    }

    private async Task<Site> RestoreAsync(string source, params (string Key, string Value)[] settings)
    {
        await ToolAsync($"backups restore {source} --data {_files.Combine("restored")}");
        return await TableSite.StartAsync(_files.Combine("restored"), settings);
    }

    private Task<string> BackUpAsync(Site site, bool sweepsAll = true)
    {
        _number++;
        _clock.Set(TimeSpan.FromDays(1));
        return AwaitBackupAsync(site, sweepsAll);
    }

    // The last save of a run has no pending deletion.
    private Task<string> AwaitBackupAsync(Site site, bool sweepsAll = true) =>
        Poll.ForAsync(
            async () => (await site.TryAsync("znodes get /streamcoord/backup_schedule")).Out,
            progress =>
                progress.Contains("\"deleting\":null")
                && !(sweepsAll && progress.Contains("\"released\":{"))
                && Regex.IsMatch(progress, $"\"verified\":\"[^\"]*-{_number:D6}-")
        );
}
