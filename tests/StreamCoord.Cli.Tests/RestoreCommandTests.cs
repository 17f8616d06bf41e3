using System.Formats.Tar;
using System.Text.Json;
using StreamCoord.Cli.Output;
using StreamCoord.Server;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Backups;

namespace StreamCoord.Cli.Tests;

/// <summary>Lists and restores the backups that a server takes on a schedule.</summary>
[RunsIn(TestTier.Soak)]
public sealed class RestoreCommandTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly SettableClock _clock = new(TimeProvider.System);

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    private string Data => _directory.Combine("restored");

    public void Dispose() => _directory.Dispose();

    [Fact]
    [RunsIn(TestTier.Gate)]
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
        Assert.All(new DirectoryInfo(Data).EnumerateFileSystemInfos("*", SearchOption.AllDirectories), entry =>
            Assert.Equal(UnixFileMode.None, entry.UnixFileMode & (UnixFileMode)0b000_111_111)
        );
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
        await Poll.UntilAsync(async () => await http.GetStringAsync("/health/problems?scope=silo", Cancelled) is "");

        byte[] archive = await File.ReadAllBytesAsync(Assert.Single(Directory.GetFiles(target)), Cancelled);
        for (int length = Array.LastIndexOf(archive, (byte)'}'); length > 0; length -= 701)
        {
            await AssertRefusedAsync(archive[..length], "Nothing was restored");
        }
        (await Tool.RunAsync(["backups", "restore", target, "--data", Data])).Done();
    }

    [Fact]
    [RunsIn(TestTier.Gate)]
    public async Task ADamagedBackup_FailsVerification_AndIsRestoredOnlyOnRequest()
    {
        string target = Directory.CreateDirectory(_directory.Combine("backups")).FullName;
        string[] names = [.. Enumerable.Range(1, 2).Select(number => $"streamcoord-ours-00000{number}-20200101T000000Z.tar")];
        await using (StreamCoordServer server = await StreamCoordServer.StartAsync(new StreamCoordServerOptions(), Cancelled))
        {
            (await Tool.RunAsync(["produce", "orders", "--url", $"{server.HttpAddress}"], "first order\n")).Done();
            (await Tool.RunAsync(["cluster", "backup", Path.Combine(target, names[0]), "--url", $"{server.HttpAddress}"])).Done();
        }
        byte[] archive = await File.ReadAllBytesAsync(Path.Combine(target, names[0]), Cancelled);
        archive[archive.AsSpan().IndexOf("first order"u8)] ^= 1;
        await File.WriteAllBytesAsync(Path.Combine(target, names[1]), archive, Cancelled);

        ToolResult all = await Tool.RunAsync(["backups", "verify", target, "--all"]);
        Assert.Equal((ExitCodes.Damaged, $"{names[0]} is intact."), (all.Code, all.Lines[0]));
        Assert.StartsWith($"{names[1]} is damaged. The batch at offset 0 in ", all.Lines[1], StringComparison.Ordinal);
        Assert.Equal(all.Lines[1..], (await Tool.RunAsync(["backups", "verify", target])).Lines);
        (await Tool.RunAsync(["backups", "verify", Path.Combine(target, names[0])])).Done();
        Assert.Equal(ExitCodes.Refused, (await Tool.RunAsync(["backups", "verify", Path.Combine(target, "missing.tar")])).Code);
        await AssertRefusedAsync(archive, "--accept-damage");

        using var errors = new StringWriter();
        var terminal = new Terminal(TextWriter.Null, errors, () => Stream.Null, IsInteractive: true, TimeProvider.System);
        string[] restore = ["backups", "restore", target, "--data", Data, "--accept-damage"];
        Assert.Equal(ExitCodes.Damaged, await CommandLine.RunAsync(restore, terminal, Cancelled));
        Assert.Matches(@"Restoring: 0 of 0 MiB \(100%\).* is damaged", errors.ToString());
        await using StreamCoordServer restored = await StreamCoordServer.StartAsync(new() { DataDirectory = Data }, Cancelled);
        Assert.Equal(["orders"], (await Tool.RunAsync(["topics", "list", "--url", $"{restored.HttpAddress}"])).Lines);
    }

    [Theory]
    [InlineData(TarEntryType.RegularFile, "logs/../../0.log")]
    [InlineData(TarEntryType.RegularFile, "tables/../identity.json")]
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
