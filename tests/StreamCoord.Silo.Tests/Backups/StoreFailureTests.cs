using System.Net;
using Azure.Core.Pipeline;
using Azure.Storage.Blobs;
using StreamCoord.Grains.Backups;
using StreamCoord.Silo.Backups;
using StreamCoord.Silo.Hosting;
using StreamCoord.Silo.Options;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Backups;
using static StreamCoord.Silo.Tests.Backups.TestStores;

namespace StreamCoord.Silo.Tests.Backups;

/// <summary>What a store makes of the responses and file system errors that the test servers do not produce.</summary>
public sealed class StoreFailureTests(TestStores stores) : IClassFixture<TestStores>
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task AFolderThatCannotBeRead_IsNeitherEmptyNorMissing()
    {
        using var directory = new TemporaryDirectory();
        File.CreateSymbolicLink(directory.Combine("loop"), directory.Combine("loop"));
        var store = new DirectoryStore(directory.Combine("loop/target"));

        await AssertUnknownAsync(store);
        await Assert.ThrowsAsync<IOException>(() => new DirectoryStore(directory.Path).GetAsync("loop/object", 0, new byte[1], Stop));
    }

    [Theory]
    [InlineData(403, "AccessDenied")]
    [InlineData(404, "NoSuchBucket")]
    [InlineData(404, "")]
    public async Task ARefusal_IsNoMissingObject(int status, string code)
    {
        await using FaultyLink link = await RefuseAsync(status, code);

        await AssertUnknownAsync(StoreLocation.Open("s3://backups", await ThroughAsync(link)));
    }

    [Fact]
    public async Task AProxysPage_IsNoEmptyListing()
    {
        await using FaultyLink link = await RefuseAsync(200, "Maintenance");
        IBackupStore store = StoreLocation.Open("s3://backups", await ThroughAsync(link));

        await Assert.ThrowsAsync<IOException>(() => store.ListAsync(Stop));
    }

    [Theory]
    [InlineData("InvalidAccessKeyId", false)]
    [InlineData("AccessDenied", false)]
    [InlineData("QuotaExceeded", true)]
    [InlineData("UserSuspended", true)]
    [InlineData("RequestTimeTooSkewed", true)]
    public async Task ATiersStatus403_StopsAStart_OnlyForAWrongKey(string code, bool starts)
    {
        using var data = new TemporaryDirectory();
        await File.WriteAllTextAsync(data.Combine("tier"), "folder", Stop);
        await using FaultyLink link = await RefuseAsync(403, code);
        var tier = new TierSettings
        {
            Location = "s3://backups",
            Store = StoreLocation.Open("s3://backups", await ThroughAsync(link)),
            Options = new(),
        };

        Exception? failure = await Record.ExceptionAsync(() => TierEntry.EnterAsync(tier, data.Path, hasKeys: false, Stop));

        Assert.Equal(starts ? null : typeof(StartRefusedException), failure?.GetType());
    }

    [Fact]
    public async Task TheFolderOfADeletedPartition_Goes_AndSoDoesOneThatWasLeftEmpty()
    {
        using var directory = new TemporaryDirectory();
        var store = new DirectoryStore(directory.Path);
        foreach (string key in (string[])["c/cluster", "c/partitions/a/1", "c/partitions/a/2", "c/partitions/kept/1"])
        {
            await store.PutAsync(key, Bytes(1), Stop);
        }
        Directory.CreateDirectory(directory.Combine("c/partitions/left"));

        await store.DeleteAsync("c/partitions/a/1", Stop);
        await store.DeleteAsync("c/partitions/a/2", Stop);

        Assert.Equal(["kept"], Directory.GetDirectories(directory.Combine("c/partitions")).Select(Path.GetFileName));
        // Each deletion may remove the folder that another upload has just created.
        await Parallel.ForAsync(0, 100, new ParallelOptions { MaxDegreeOfParallelism = 4, CancellationToken = Stop }, async (each, stop) =>
        {
            await store.PutAsync($"c/partitions/a/{each}", new byte[1], stop);
            await store.DeleteAsync($"c/partitions/a/{each}", stop);
        });
    }

    // Azurite has no immutability policies.
    [Fact]
    public async Task AContainer_ReadsAndSetsABlobsLock_AndKnowsAnArchivedBlob()
    {
        using var service = new OneBlob();
        using var transport = new HttpClientTransport(service);
        var store = new AzureStore(
            new BlobContainerClient(new Uri("http://127.0.0.1/account/backups"), new BlobClientOptions { Transport = transport }),
            ""
        );
        var wanted = new ObjectLock(new DateTimeOffset(2040, 1, 2, 3, 4, 5, TimeSpan.Zero), IsStrict: true);

        Assert.Null(await store.FindLockAsync("blob", Stop));
        await store.LockAsync("blob", wanted, Stop);

        Assert.Equal(wanted, await store.FindLockAsync("blob", Stop));
        await Assert.ThrowsAsync<ColdObjectException>(() => GetAsync(store, "blob", 0, 1));
    }

    private static async Task AssertUnknownAsync(IBackupStore store)
    {
        await Assert.ThrowsAsync<IOException>(() => GetAsync(store, "c/object", 0, 1));
        await Assert.ThrowsAsync<IOException>(() => store.DeleteAsync("c/object", Stop));
        await Assert.ThrowsAsync<IOException>(() => store.ListAsync(Stop));
        await Assert.ThrowsAsync<IOException>(async () => await store.ListFolderAsync("c/", Stop).ToListAsync(Stop));
    }

    private async Task<FaultyLink> RefuseAsync(int status, string code) =>
        new((await stores.S3Async()).Settings["Backup:S3:Endpoint"]) { Refusal = _ => (status, code) };

    private async Task<SettingsReader> ThroughAsync(FaultyLink link) =>
        Read(new((await stores.S3Async()).Settings) { ["Backup:S3:Endpoint"] = link.Url });

    /// <summary>Responds without a network, as the service does for a blob in the archive tier.</summary>
    private sealed class OneBlob : HttpMessageHandler
    {
        private KeyValuePair<string, IEnumerable<string>>[] _policy = [];

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var response = new HttpResponseMessage(HttpStatusCode.OK);
            if (request.Method == HttpMethod.Put)
            {
                _policy = [.. request.Headers.Where(each => each.Key.StartsWith("x-ms-immutability-policy-", StringComparison.Ordinal))];
            }
            else if (request.Method == HttpMethod.Get)
            {
                response.StatusCode = HttpStatusCode.Conflict;
                response.Headers.Add("x-ms-error-code", "BlobArchived");
            }
            Array.ForEach(_policy, header => response.Headers.Add(header.Key, header.Value));
            return Task.FromResult(response);
        }
    }
}
