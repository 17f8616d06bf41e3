using System.Formats.Tar;
using System.Text.Json;
using System.Text.Json.Nodes;
using Azure.Storage.Blobs;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Cli.Tests.Tables;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Backups;

namespace StreamCoord.Cli.Tests.Tiering;

/// <summary>Follows docs/operating/encryption.md with real silos and the tool.</summary>
public sealed class EncryptionTests : IDisposable
{
    private const string Secret = "top-secret-value";

    private readonly TemporaryDirectory _files = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private string Tier => _files.Combine("tier");

    private string Keys => _files.Combine("keys");

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task AWrongOrMissingKey_IsNeverDamage_AndChangesNothing()
    {
        (string id, string wrong) = (await AddKeyAsync(Keys), _files.Combine("wrong"));
        await AddKeyAsync(wrong);
        await using (Site site = await StartAsync(Keys, isScheduled: true))
        {
            await site.RunAsync($"topics create orders {TieredSite.NothingLocal}");
            await UploadAsync(site, Secret, 1);
            await AwaitBackupAsync(site);
        }
        string[] before = [.. Stored("*.batches"), .. Stored("*.tar")];

        foreach (string keys in (string[])[wrong, ""])
        {
            await using Site site = await StartAsync(keys, isScheduled: true);
            await site.WriteAsync("orders", "later");
            await Poll.ForAsync(() => site.TryAsync("problems"), found => found.Out.Contains($"lacks the key {id}"));
            await Poll.ForAsync(() => site.TryAsync("tier status orders"), status => status.Out.Contains($"lacks the key {id}"));
            string verify = $"backups verify {Tier}{(keys is "" ? "" : $" --key-file {keys}")}";
            foreach (
                string line in (string[])
                    ["tier verify", "tier discard-damaged orders --yes", $"cluster backup {_files.Combine("a")}", verify]
            )
            {
                string refusal = await site.RefusalOfAsync(line);
                Assert.Contains(id, refusal);
                Assert.DoesNotContain("damaged", refusal);
            }
            Assert.Equal(before, Stored("*.batches").Concat(Stored("*.tar")));
        }

        await using Site mended = await StartAsync(Keys);
        await TieredSite.AwaitLocalStartAsync(mended, "orders", 3);
        Assert.Equal($"0:{Secret} 1:later 2:later", await mended.ReadAsync("orders"));
        Assert.All(Stored("*.batches").Concat(Stored("*.tar")), path => Assert.StartsWith("SCCRYPT", File.ReadAllText(path)));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task APlainTier_GetsAKey_WhichIsRotatedWithoutARestart()
    {
        await using (Site plain = await StartAsync(""))
        {
            await plain.RunAsync($"topics create orders {TieredSite.NothingLocal} -c streamcoord.table=append");
            await UploadAsync(plain, "plain", 1);
            Assert.Equal("0:plain", await plain.QueryAsync("orders"));
        }
        (string unused, string first) = (await AddKeyAsync(Keys), await AddKeyAsync(Keys));
        await using Site site = await StartAsync(Keys);
        await UploadAsync(site, Secret, 2);
        Assert.Contains("needs a newer version", await File.ReadAllTextAsync(_files.Combine("data/tier"), Stop));

        string second = await AddKeyAsync(Keys);
        await Poll.ForAsync(() => site.RunAsync("znodes get /streamcoord/encryption"), text => text.Contains($"\"current\":\"{second}"));
        await UploadAsync(site, "new", 3);

        Assert.All([await site.ReadAsync("orders"), await site.QueryAsync("orders")], read =>
            Assert.Equal($"0:plain 1:{Secret} 2:new", read)
        );
        Assert.All(Stored("*.batches").Concat(Stored("*.parquet")), path =>
            Assert.DoesNotContain(Secret, File.ReadAllText(path), StringComparison.Ordinal)
        );
        Assert.Matches(
            $@"{unused} +0 +unused\n{first} +\d+ +needed\n{second} +[1-9]\d* +newest",
            await site.RunAsync($"backups keys {Tier} --key-file {Keys}")
        );
        Assert.Matches($@"{first} +\d+ +missing", await site.RefusalOfAsync($"backups keys {Tier}"));
        foreach (
            string wrong in (string[])
                [Directory.CreateDirectory(_files.Combine("empty")).FullName, $"{Tier}x", Directory.GetDirectories(Tier)[0]]
        )
        {
            Assert.DoesNotContain("unused", await site.RefusalOfAsync($"backups keys {Tier} {wrong} --key-file {Keys}"));
        }

        await File.WriteAllTextAsync(Keys, "half a line", Stop);
        await Poll.ForAsync(() => site.TryAsync("problems"), found => found.Out.Contains("keeps its keys"));
        await site.RunAsync("tier verify");
        await site.RunAsync("tables verify");
        Stored("*.enc.*").ToList().ForEach(ChangeLastByte);
        Assert.All([await site.TryAsync("tier verify"), await site.TryAsync("tables verify")], found =>
            Assert.Equal(ExitCodes.Damaged, found.Code)
        );
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task EndingEncryption_KeepsWhatWasEncrypted_Readable()
    {
        string id = await AddKeyAsync(Keys);
        await using (Site encrypting = await StartAsync(Keys))
        {
            await encrypting.RunAsync($"topics create orders {TieredSite.NothingLocal}");
            await UploadAsync(encrypting, Secret, 1);
        }
        await File.AppendAllTextAsync(Keys, "plain\n", Stop);

        await using Site site = await StartAsync(Keys);
        await UploadAsync(site, "readable-value", 2);

        Assert.Equal($"0:{Secret} 1:readable-value", await site.ReadAsync("orders"));
        Assert.Single(Stored("*.batches"), path => File.ReadAllText(path).Contains("readable-value", StringComparison.Ordinal));
        Assert.Matches($@"{id} +1 +needed", await site.RunAsync($"backups keys {Tier} --key-file {Keys}"));
        Assert.DoesNotContain(id, (await site.TryAsync("problems")).Out);
    }

    [Fact]
    public async Task ADownloadedBackup_IsEncrypted_AndTheKeyFileOpensIt()
    {
        (string archive, string plain) = (_files.Combine("a.tar"), _files.Combine("plain.tar"));
        await AddKeyAsync(Keys);
        await using Site site = await StartAsync(Keys);
        await site.RunAsync("produce orders", $"{Secret}\n");

        Assert.Contains("not verified", (await site.TryAsync($"cluster backup {archive}")).Done().Error);
        Assert.DoesNotContain("not verified", (await site.TryAsync($"cluster backup {archive}2 --key-file {Keys}")).Done().Error);

        Assert.DoesNotContain(Secret, await File.ReadAllTextAsync(archive, Stop), StringComparison.Ordinal);
        Assert.Contains("--key-file", await site.RefusalOfAsync($"backups restore {archive} --data {_files.Combine("new")}"));
        await site.RunAsync($"backups restore {archive} --data {_files.Combine("new")} --key-file {Keys}");
        await site.RunAsync($"backups decrypt {archive} {plain} --key-file {Keys}");
        await TarFile.ExtractToDirectoryAsync(plain, _files.Path, overwriteFiles: false, Stop);
        await site.RefusalOfAsync($"backups decrypt {archive} {plain} --key-file {Keys}");
        Assert.Contains("is not encrypted", (await site.TryAsync($"backups verify {plain} --key-file {Keys}")).Done().Error);
        ChangeLastByte(archive);
        Assert.Equal(ExitCodes.Damaged, (await site.TryAsync($"backups decrypt {archive} {plain}2 --key-file {Keys}")).Code);
        Assert.False(File.Exists($"{plain}2"));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ALostCluster_ReturnsFromAnEncryptedContainer_WithItsTable()
    {
        const string Location = "azure://backups/prod";
        await using AzureServer azure = await AzureServer.StartAsync();
        await new BlobContainerClient(azure.ConnectionString, "backups").CreateAsync(cancellationToken: Stop);
        Dictionary<string, string> settings = new(azure.Settings) { ["Backup:KeyFile"] = Keys, ["Tables:FreshWaitMs"] = "120000" };
        string config = _files.Combine("config.json");
        await File.WriteAllTextAsync(config, JsonSerializer.Serialize(new { StreamCoord = settings }), Stop);
        await AddKeyAsync(Keys);
        await using (Site site = await TieredSite.StartAsync(Location, _files.Combine("lost"), settings))
        {
            await site.RunAsync($"topics create orders {TieredSite.NothingLocal} -c streamcoord.table=append");
            await UploadAsync(site, Secret, 1);
            await site.QueryAsync("orders");
        }
        await using (
            Site site = await TieredSite.StartAsync(Location, _files.Combine("lost"), new(settings) { ["Backup:Schedule"] = "@yearly" })
        )
        {
            await AwaitBackupAsync(site);
            await site.RunAsync($"backups verify {Location} --config {config}");
            Assert.Contains("Not encrypted: 0.", await site.RunAsync($"backups keys {Location} --config {config}"));
            Assert.Contains("neither backups nor a tier", await site.RefusalOfAsync($"backups keys {Location}x --config {config}"));
            await site.RunAsync($"backups restore {Location} --data {_files.Combine("new")} --config {config}");
        }

        await using Site restored = await TieredSite.StartAsync(Location, _files.Combine("new"), settings);

        await Poll.ForAsync(() => restored.TryAsync("tier status"), status => !status.Out.Contains("being copied"));
        Assert.All([await restored.ReadAsync("orders"), await restored.QueryAsync("orders")], read => Assert.Equal($"0:{Secret}", read));
        Assert.Contains("Not encrypted: 0.", await restored.RunAsync($"backups keys {Location} --config {config}"));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ASiloThatLacksTheNewKey_IsAProblem_AndTheOldKeyStaysInUse()
    {
        await using var cluster = new LocalCluster();
        (string first, string stale) = (await AddKeyAsync(Keys), _files.Combine("stale"));
        File.Copy(Keys, stale);
        await Task.WhenAll(
            Enumerable.Range(1, 3).Select(node => cluster.StartAsync(node, Stop, ("Backup:KeyFile", node == 3 ? stale : Keys)))
        );
        await AwaitAsync("znodes get /streamcoord/encryption", $"\"current\":\"{first}");

        string second = await AddKeyAsync(Keys);

        await AwaitAsync("problems", $"{second} is not used yet, because it is not the last key of broker(s) 3.");
        await AwaitAsync($"cluster backup {_files.Combine("a.tar")} --key-file {stale}", "Wrote");
        File.Copy(Keys, stale, overwrite: true);
        await AwaitAsync("znodes get /streamcoord/encryption", $"\"current\":\"{second}");
        await Poll.ForAsync(() => cluster.RunAsync(1, "problems"), found => !found.Out.Contains(second));

        Task AwaitAsync(string line, string text) => Poll.ForAsync(() => cluster.RunAsync(1, line), found => found.Out.Contains(text));
    }

    private static async Task<string> AddKeyAsync(string path) =>
        (string)JsonNode.Parse((await Tool.RunAsync(["backups", "add-key", "--key-file", path, "-o", "json"])).Done().Out)!["id"]!;

    private static async Task AwaitBackupAsync(Site site) =>
        await Poll.ForAsync(() => site.TryAsync("znodes get /streamcoord/backup_schedule"), read => read.Out.Contains("\"verified\":\""));

    private static async Task UploadAsync(Site site, string value, long end)
    {
        await site.WriteAsync("orders", value);
        await TieredSite.AwaitLocalStartAsync(site, "orders", end);
    }

    private static void ChangeLastByte(string path)
    {
        byte[] bytes = File.ReadAllBytes(path);
        bytes[^1] ^= 1;
        File.WriteAllBytes(path, bytes);
    }

    private string[] Stored(string pattern) => Directory.GetFiles(Tier, pattern, SearchOption.AllDirectories);

    private Task<Site> StartAsync(string keys, bool isScheduled = false) =>
        TieredSite.StartAsync(
            Tier,
            _files.Combine("data"),
            new()
            {
                ["Backup:KeyFile"] = keys,
                ["Backup:Schedule"] = isScheduled ? "@yearly" : "",
                ["Tables:FreshWaitMs"] = "120000",
            }
        );
}
