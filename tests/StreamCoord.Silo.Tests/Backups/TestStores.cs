using Azure.Storage.Blobs;
using Microsoft.Extensions.Configuration;
using StreamCoord.Grains.Backups;
using StreamCoord.Grains.Encryption;
using StreamCoord.Silo.Backups;
using StreamCoord.Silo.Options;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Backups;

namespace StreamCoord.Silo.Tests.Backups;

/// <summary>Opens empty stores of each kind for the tests of one class. A server starts when it is first needed.</summary>
public sealed class TestStores : IAsyncDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private S3Server? _s3;
    private AzureServer? _azure;

    public async ValueTask DisposeAsync()
    {
        await (_s3?.DisposeAsync() ?? default);
        await (_azure?.DisposeAsync() ?? default);
        _directory.Dispose();
    }

    internal static byte[] Bytes(int count)
    {
        byte[] bytes = new byte[count];
        new Random(TestSeed.Next()).NextBytes(bytes);
        return bytes;
    }

    internal static SettingsReader Read(Dictionary<string, string> options) =>
        new(
            new ConfigurationBuilder()
                .AddInMemoryCollection(options.ToDictionary(each => $"StreamCoord:{each.Key}", string? (each) => each.Value))
                .Build()
        );

    internal static EncryptedStore Encrypt(IBackupStore store, params EncryptionKey[] keys) => new(store, new FixedKeys(new(keys, [])));

    internal static async Task<byte[]> DownloadAsync(IBackupStore store, string name)
    {
        using var output = new MemoryStream();
        await store.ReadAsync(name, output, (_, _) => { }, TestContext.Current.CancellationToken);
        return output.ToArray();
    }

    internal static async Task<byte[]> GetAsync(IBackupStore store, string key, int position, int sizeBytes)
    {
        byte[] bytes = new byte[sizeBytes];
        await store.GetAsync(key, position, bytes, TestContext.Current.CancellationToken);
        return bytes;
    }

    internal async Task<S3Server> S3Async()
    {
        Assert.SkipUnless(S3Server.IsInstalled, S3Server.Missing);
        return _s3 ??= await S3Server.StartAsync();
    }

    internal async Task<AzureServer> AzureAsync()
    {
        _azure ??= await AzureServer.StartAsync();
        await new BlobContainerClient(_azure.ConnectionString, "backups").CreateIfNotExistsAsync();
        return _azure;
    }

    internal async Task<IBackupStore> OpenAsync(string kind)
    {
        string prefix = $"a b+ü/{Guid.NewGuid():n}";
        return kind switch
        {
            "directory" => new DirectoryStore(_directory.Combine(prefix)),
            "s3" => StoreLocation.Open($"s3://backups/{prefix}", Read((await S3Async()).Settings)),
            "azure" => StoreLocation.Open($"azure://backups/{prefix}", Read((await AzureAsync()).Settings)),
            _ => Encrypt(await OpenAsync(kind["encrypted ".Length..]), EncryptionKey.Generate()),
        };
    }
}
