using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Cli.Tests.Tables;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Restores;

public sealed class RestoredSettingsTests
{
    [Fact, RunsIn(TestTier.Soak)]
    public async Task ARestoredCluster_KeepsTheModeOfBalancing()
    {
        using var files = new TemporaryDirectory();
        (string archive, string restored) = (files.Combine("backup.tar"), files.Combine("restored"));
        await using (Site original = await TableSite.StartAsync(files.Combine("data")))
        {
            await original.RunAsync("cluster balance mode off");
            await original.RunAsync($"cluster backup {archive}");
            await original.RunAsync($"backups restore {archive} --data {restored}");
        }

        await using Site site = await TableSite.StartAsync(restored);

        Assert.Contains("Mode: off", await site.RunAsync("cluster balance status"));
    }
}
