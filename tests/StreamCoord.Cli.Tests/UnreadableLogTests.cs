using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests;

/// <summary>A partition whose files cannot be opened has a leader and all its replicas, but is not healthy.</summary>
[RunsIn(TestTier.Soak)]
public sealed class UnreadableLogTests : IDisposable
{
    private readonly TemporaryDirectory _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task TheCause_IsAProblem_UntilItIsRepaired()
    {
        string partition = await WriteAsync(site => site.RunAsync("produce orders", "marked-value\n"), "marked-value");
        await using Site site = await StartWithoutAsync(partition);

        await Poll.ForAsync(() => site.TryAsync("problems"), found => found.Out.Contains("cannot open") && found.Out.Contains(partition));
        Assert.Equal(ExitCodes.Refused, (await site.TryAsync("cluster status")).Code);

        File.Delete(partition);
        Directory.Move(_files.Combine("aside"), partition);
        await Poll.ForAsync(() => site.TryAsync("cluster status"), status => status.Code == ExitCodes.Done);
        Assert.Equal("0:marked-value", await site.ReadAsync("orders"));
    }

    [Fact]
    public async Task AListOfGroups_SaysThatItWouldBeIncomplete()
    {
        // The events name the group too, but only an offset's key has its length before it.
        string partition = await WriteAsync(
            async site =>
            {
                await site.RunAsync("produce orders", "a\n");
                await site.CommitAsync("marked-group", "orders", 1);
            },
            "\fmarked-group"
        );
        await using Site site = await StartWithoutAsync(partition);

        Assert.Contains("incomplete", await site.RefusalOfAsync("groups list"));
    }

    [Fact]
    public async Task ABackupThatCannotBeRead_IsNeitherDamagedNorMissing()
    {
        File.CreateSymbolicLink(_files.Combine("loop"), _files.Combine("loop"));

        ToolResult[] results =
        [
            await Tool.RunAsync(["backups", "verify", _files.Combine("loop/backups")]),
            await Tool.RunAsync(["backups", "verify", _files.Combine("loop/backup.tar")]),
        ];

        Assert.All(results, result => Assert.Equal(ExitCodes.Refused, result.Code));
        Assert.All(results, result => Assert.Contains("symbolic links", result.Error, StringComparison.Ordinal));
    }

    // Returns the directory of the partition that has the text.
    private async Task<string> WriteAsync(Func<Site, Task> write, string text)
    {
        await using (Site site = await StartAsync())
        {
            await write(site);
        }
        return Path.GetDirectoryName(
            Directory
                .EnumerateFiles(_files.Combine("data/logs"), "*.log", SearchOption.AllDirectories)
                .Single(file => File.ReadAllText(file).Contains(text, StringComparison.Ordinal))
        )!;
    }

    // Permissions would not stop root, but a link to itself does.
    private Task<Site> StartWithoutAsync(string partition)
    {
        Directory.Move(partition, _files.Combine("aside"));
        File.CreateSymbolicLink(partition, partition);
        return StartAsync();
    }

    private Task<Site> StartAsync() => Site.StartAsync(new() { DataDirectory = _files.Combine("data") });
}
