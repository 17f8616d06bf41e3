using System.Text;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Server;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests;

/// <summary>Follows docs/operating/erasure.md, with short times.</summary>
public sealed class ErasureTests
{
    [Fact]
    public async Task ATombstone_RemovesAKeysValuesFromTheDisk_WithoutFurtherWrites()
    {
        using var data = new TemporaryDirectory();
        await using Site site = await Site.StartAsync(
            new StreamCoordServerOptions { DataDirectory = data.Path, Settings = { ["Log:MaintenanceIntervalMs"] = "0.1s" } }
        );
        await site.RunAsync(
            "topics create people -c cleanup.policy=compact -c max.compaction.lag.ms=1s -c file.delete.delay.ms=0 "
                + "-c min.cleanable.dirty.ratio=1"
        );
        await site.RunAsync("produce people -K :", "7:Ada Lovelace\n8:Alan Turing\n");
        Assert.True(IsOnDisk("Ada Lovelace"));

        await site.RunAsync("produce people -K : --null-marker NULL", "7:NULL\n");

        await Poll.UntilAsync(() => !IsOnDisk("Ada Lovelace") && IsOnDisk("Alan Turing"));
        Assert.DoesNotContain("Ada", await site.RunAsync("consume people --exit"));

        bool IsOnDisk(string text) =>
            Directory.GetFiles(data.Combine("logs"), "*", SearchOption.AllDirectories).Any(file => Has(file, text));
    }

    private static bool Has(string file, string text)
    {
        try
        {
            using var stream = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            using var reader = new StreamReader(stream, Encoding.Latin1);
            return Path.GetFileName(file) is not ("wal" or "wal-2") && reader.ReadToEnd().Contains(text);
        }
        catch (FileNotFoundException)
        {
            return false;
        }
    }
}
