using Amazon.S3;
using Amazon.S3.Model;
using Azure.Storage.Blobs;
using StreamCoord.Grains.Backups;
using StreamCoord.Silo.Backups;
using StreamCoord.Silo.Options;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Backups;
using StreamCoord.TestSupport.Processes;
using static StreamCoord.Silo.Tests.Backups.TestStores;

namespace StreamCoord.Silo.Tests.Backups;

/// <summary>What is particular to S3 and to Azure.</summary>
[RunsIn(TestTier.Soak)]
public sealed class CloudStoreTests(TestStores stores) : IClassFixture<TestStores>
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("ServerSideEncryption", "AES256", "AES256", null)]
    [InlineData("KmsKeyId", S3Server.KmsKey, "aws:kms", $"arn:aws:kms:{S3Server.KmsKey}")]
    public async Task ABucket_IsAskedToEncryptEachUpload(string option, string value, string method, string? keyId)
    {
        SettingsReader settings = Read(new((await stores.S3Async()).Settings) { [$"Backup:S3:{option}"] = value });
        (IBackupStore store, byte[] content) = (StoreLocation.Open($"s3://backups/{option}", settings), Bytes(1_000));

        await store.PutAsync("object", content, Stop);
        await store.WriteAsync("archive", new MemoryStream(content), 0, Stop);

        using IAmazonS3 client = S3Settings.Read(settings).CreateClient("backups");
        foreach (string key in (string[])["object", "archive"])
        {
            GetObjectMetadataResponse stored = await client.GetObjectMetadataAsync("backups", $"{option}/{key}", Stop);
            Assert.Equal((method, keyId), (stored.ServerSideEncryptionMethod.Value, stored.ServerSideEncryptionKeyManagementServiceKeyId));
            Assert.Equal(content, await DownloadAsync(store, key));
        }
    }

    [Fact]
    public async Task ABucket_ThatIgnoresTheEncryptionHeader_GetsNoData()
    {
        S3Server s3 = await stores.S3Async();
        await using var link = new FaultyLink(s3.Settings["Backup:S3:Endpoint"]!) { Refusal = _ => (200, "") };
        IBackupStore store = StoreLocation.Open(
            "s3://backups/plain",
            Read(new(s3.Settings) { ["Backup:S3:Endpoint"] = link.Url, ["Backup:S3:ServerSideEncryption"] = "AES256" })
        );

        IOException refusal = await Assert.ThrowsAsync<IOException>(() => store.PutAsync("object", Bytes(1_000), Stop));
        await Assert.ThrowsAsync<IOException>(() => store.WriteAsync("archive", new MemoryStream(Bytes(1_000)), 0, Stop));

        Assert.Contains("did not confirm the encryption", refusal.Message, StringComparison.Ordinal);
        Assert.All(link.Requests, request => Assert.Matches("^PUT /backups/plain/encryption-check[ ?]", request));
    }

    [Fact]
    public async Task AStalledDownloadFromAContainer_Resumes()
    {
        (AzureServer azure, byte[] content) = (await stores.AzureAsync(), Bytes(1 << 20));
        await OpenAzure("backups", azure.ConnectionString).PutAsync("stalled", content, Stop);
        await using var link = new FaultyLink(azure.Url);
        link.Faults.Enqueue((300_000, Stalls: true));
        IBackupStore store = OpenAzure("backups", azure.ConnectionString.Replace(azure.Url, link.Url, StringComparison.Ordinal));

        Assert.Equal(content, await GetAsync(store, "stalled", 0, content.Length));
    }

    [Fact]
    public async Task AWrongContainerOrAccountKey_IsNotAMissingObject()
    {
        AzureServer azure = await stores.AzureAsync();
        string wrongKey = azure.ConnectionString.Replace("AccountKey=", "AccountKey=AAAA", StringComparison.Ordinal);
        foreach (IBackupStore store in (IBackupStore[])[OpenAzure("typo", azure.ConnectionString), OpenAzure("backups", wrongKey)])
        {
            await Assert.ThrowsAsync<StoreRefusedException>(() => GetAsync(store, "a", 0, 1));
            await Assert.ThrowsAsync<StoreRefusedException>(() => store.DeleteAsync("a", Stop));
            await Assert.ThrowsAsync<StoreRefusedException>(() => store.ListAsync(Stop));
        }
    }

    [Fact]
    public async Task AnImmutableContainer_StillAbortsAnUpload()
    {
        AzureServer azure = await stores.AzureAsync();
        await using var link = new FaultyLink(azure.Url)
        {
            Refusal = request => request.StartsWith("DELETE", StringComparison.Ordinal) ? (409, "BlobImmutableDueToPolicy") : null,
        };
        IBackupStore store = OpenAzure("backups/immutable", azure.ConnectionString.Replace(azure.Url, link.Url, StringComparison.Ordinal));
        string name = new StoredBackup("ours", 1, DateTimeOffset.UnixEpoch).Name;

        await store.AbortAsync(name, Stop);
        await store.AbortAsync(name, Stop);

        Assert.Equal(2, link.Requests.Count(request => request.StartsWith("DELETE", StringComparison.Ordinal)));
        Assert.Empty(await store.ListAsync(Stop));
    }

    [Fact]
    public async Task AContainer_ListsNeitherDirectories_NorWhatAnInterruptedAbortLeft()
    {
        AzureServer azure = await stores.AzureAsync();
        IBackupStore store = OpenAzure("backups/left", azure.ConnectionString);
        string name = new StoredBackup("ours", 1, DateTimeOffset.UnixEpoch).Name;
        await store.PutAsync(name, Bytes(0), Stop);
        await store.PutAsync("folder", Bytes(0), Stop);
        await new BlobClient(azure.ConnectionString, "backups", "left/folder").SetMetadataAsync(
            new Dictionary<string, string> { ["hdi_isfolder"] = "true" },
            cancellationToken: Stop
        );

        Assert.Empty(await store.ListAsync(Stop));
        await store.AbortAsync(name, Stop);
        Assert.Empty(await store.ListFolderAsync("", Stop).ToListAsync(Stop));
    }

    [Fact]
    public async Task ACutDownloadFromAContainer_Resumes_AndAnOutageIsNotDamage()
    {
        (AzureServer azure, byte[] content) = (await stores.AzureAsync(), Bytes(1 << 20));
        await OpenAzure("backups", azure.ConnectionString).PutAsync("cut", content, Stop);
        await using FaultyLink cut = new(azure.Url),
            dead = new(azure.Url);
        cut.Faults.Enqueue((300_000, Stalls: false));
        Enumerable.Range(0, 100).ToList().ForEach(_ => dead.Faults.Enqueue((0, Stalls: false)));

        Assert.Equal(content, await GetAsync(Through(cut), "cut", 0, content.Length));
        await Assert.ThrowsAsync<IOException>(() => GetAsync(Through(dead), "cut", 0, 1));

        IBackupStore Through(FaultyLink link) =>
            OpenAzure("backups", azure.ConnectionString.Replace(azure.Url, link.Url, StringComparison.Ordinal));
    }

    [Theory, RunsIn(TestTier.Gate)]
    [InlineData("azure://backups", "Azure:ConnectionString", "hunter2", "needs a valid")]
    [InlineData("azure://backups", "Azure:ConnectionString", "AccountName=a;AccountKey=hunter2", "needs a valid")]
    [InlineData("azure://backups/a?sig=hunter2", "Keep", "1", "valid container name")]
    [InlineData("azure://backups/../a", "Keep", "1", "valid container name")]
    [InlineData("azure://backups", "Azure:Identity", "any", "None, Managed, Workload")]
    [InlineData("s3://backups", "S3:KmsKeyId", "key", "ServerSideEncryption=aws:kms")]
    public void AWrongOption_IsRefused_WithoutSecrets(string location, string key, string value, string expected)
    {
        SettingsReader settings = Read(
            new()
            {
                ["Backup:S3:AccessKeyId"] = "key",
                ["Backup:S3:SecretAccessKey"] = "hunter2",
                ["Backup:S3:ServerSideEncryption"] = "AES256",
                [$"Backup:{key}"] = value,
            }
        );

        string message = Assert.Throws<StartRefusedException>(() => StoreLocation.Open(location, settings)).Message;

        Assert.Contains(expected, message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task ASilo_LoadsTheSdkOfAzure_OnlyForAContainer(bool usesAzure)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "It reads /proc.");
        using var files = new TemporaryDirectory();
        await using SiloProcess silo = await SiloProcess.StartAsync(
            files.Combine("data"),
            $"--StreamCoord:Tier:Location={(usesAzure ? "azure://backups/loaded" : files.Combine("tier"))}",
            $"--StreamCoord:Backup:Azure:ConnectionString={(await stores.AzureAsync()).ConnectionString}",
            "--StreamCoord:Backup:Schedule=@yearly"
        );
        await Poll.UntilAsync(() => silo.Output.Contains("Stored and verified", StringComparison.Ordinal), state: () => silo.Output);

        string mapped = await File.ReadAllTextAsync($"/proc/{silo.Id}/maps", Stop);

        Assert.All(["/Azure.", "/System.ClientModel."], name => Assert.Equal(usesAzure, mapped.Contains(name, StringComparison.Ordinal)));
    }

    private static IBackupStore OpenAzure(string path, string connectionString) =>
        StoreLocation.Open($"azure://{path}", Read(new() { ["Backup:Azure:ConnectionString"] = connectionString }));
}
