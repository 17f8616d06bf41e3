using System.Formats.Tar;
using System.Text.Json;
using StreamCoord.Server;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Backups;

namespace StreamCoord.Cli.Tests;

/// <summary>Lists and restores the backups that a server takes on a schedule.</summary>
[Trait("Category", "Long")]
public sealed class RestoreCommandTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly SettableClock _clock = new(TimeProvider.System);

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    private string Data => _directory.Combine("restored");

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task TheNewestBackupInABucket_BecomesANewCluster()
    {
        const string Target = "s3://backups/prod";
        Assert.SkipUnless(S3Server.IsInstalled, S3Server.Missing);
        await using S3Server s3 = await S3Server.StartAsync();
        string config = _directory.Combine("config.json");
        await File.WriteAllTextAsync(config, JsonSerializer.Serialize(new { StreamCoord = s3.Settings }), Cancelled);
        await using StreamCoordServer source = await StartAsync(null, Target, s3.Settings);
        await AwaitListedAsync($"{source.ClusterId}-000001");
        (await Tool.RunAsync(["topics", "create", "orders", "--url", $"{source.HttpAddress}"])).Done();
        _clock.Set(TimeSpan.FromDays(1));
        await AwaitListedAsync($"{source.ClusterId}-000002");

        string[] restore = ["backups", "restore", Target, "--data", Data, "--config", config];
        (await Tool.RunAsync(restore)).Done();
        Assert.Contains("is not empty", (await Tool.RunAsync(restore)).Error, StringComparison.Ordinal);
        await using StreamCoordServer restored = await StartAsync(Data, Target, s3.Settings);
        Assert.Equal(["orders"], (await Tool.RunAsync(["topics", "list", "--url", $"{restored.HttpAddress}"])).Lines);
        await AwaitListedAsync($"{restored.ClusterId}-000001");
        Assert.Contains("several clusters", (await Tool.RunAsync(restore)).Error, StringComparison.Ordinal);

        Task AwaitListedAsync(string name) =>
            Poll.UntilAsync(async () =>
                (await Tool.RunAsync(["backups", "list", Target, "--config", config])).Done().Out.Contains(name, StringComparison.Ordinal)
            );
    }

    [Fact]
    public async Task AFailedBackup_IsReportedAndRetried_AndRestoresOnlyWhole()
    {
        string obstacle = _directory.Combine("mount");
        string target = Path.Combine(obstacle, "backups");
        await File.WriteAllTextAsync(obstacle, "", Cancelled);
        await using StreamCoordServer server = await StartAsync(null, target, []);
        using var http = new HttpClient { BaseAddress = server.HttpAddress };
        await Poll.UntilAsync(async () =>
            (await http.GetStringAsync("/health/problems", Cancelled)).Contains(obstacle, StringComparison.Ordinal)
        );
        File.Delete(obstacle);
        await Poll.UntilAsync(async () => await http.GetStringAsync("/health/problems", Cancelled) is "");

        byte[] archive = await File.ReadAllBytesAsync(Assert.Single(Directory.GetFiles(target)), Cancelled);
        for (int length = Array.LastIndexOf(archive, (byte)'}'); length > 0; length -= 701)
        {
            await AssertRefusedAsync(archive[..length], "Nothing was restored");
        }
        (await Tool.RunAsync(["backups", "restore", target, "--data", Data])).Done();
    }

    [Theory]
    [InlineData(TarEntryType.RegularFile, "logs/../../0.log")]
    [InlineData(TarEntryType.RegularFile, "identity.json")]
    [InlineData(TarEntryType.Fifo, "logs/a/0/0.log")]
    public async Task AnEntryThatNoBackupHas_IsRefused(TarEntryType type, string name)
    {
        using var archive = new MemoryStream();
        await using (var writer = new TarWriter(archive))
        {
            await writer.WriteEntryAsync(new PaxTarEntry(type, name), Cancelled);
        }
        await AssertRefusedAsync(archive.ToArray(), name);
    }

    private async Task AssertRefusedAsync(byte[] archive, string expected)
    {
        string file = _directory.Combine("bad.tar");
        await File.WriteAllBytesAsync(file, archive, Cancelled);
        ToolResult result = await Tool.RunAsync(["backups", "restore", file, "--data", Data]);
        Assert.Equal(ExitCodes.Refused, result.Code);
        Assert.Contains(expected, result.Error, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(Data));
    }

    private Task<StreamCoordServer> StartAsync(string? data, string target, Dictionary<string, string> settings)
    {
        var options = new StreamCoordServerOptions
        {
            DataDirectory = data,
            TimeProvider = data is null ? _clock : TimeProvider.System,
            Settings = { ["Backup:Schedule"] = $"0 {(DateTime.UtcNow.Hour + 12) % 24} * * *", ["Backup:Target"] = target },
        };
        settings.ToList().ForEach(options.Settings.Add);
        return StreamCoordServer.StartAsync(options, Cancelled);
    }
}
