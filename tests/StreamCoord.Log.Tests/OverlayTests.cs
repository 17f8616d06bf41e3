using StreamCoord.Log.Storage;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Log.Tests;

/// <summary>The files of a container without a volume.</summary>
[RunsIn(TestTier.Gate)]
public sealed class OverlayTests
{
    [Fact]
    public async Task AFileOnOverlayfs_HasThePagesOfTheFileBelow()
    {
        const int SizeBytes = 1 << 20;
        using var root = new TemporaryDirectory();
        string[] layers = ["lowerdir", "upperdir", "workdir"];
        string options = string.Join(',', layers.Select(name => $"{name}={Directory.CreateDirectory(root.Combine(name)).FullName}"));
        string merged = Directory.CreateDirectory(root.Combine("merged")).FullName;
        string? problem = await SystemTool.TryRunAsync("mount", "-t", "overlay", "-o", options, "streamcoord-overlay", merged);
        Assert.SkipUnless(problem is null, $"This process may not mount overlayfs: mount {problem}");
        try
        {
            using ILogFile file = new PhysicalDisk().Open(Path.Combine(merged, "0.log"));
            using ILogFile below = new PhysicalDisk().Open(root.Combine("upperdir/0.log"));
            file.Write(Enumerable.Repeat((byte)7, SizeBytes).ToArray(), 0);

            byte[] read = new byte[2];
            Assert.Equal(0, file.Pages!.CountUncachedBytes(0, SizeBytes));
            Assert.Equal(below.CanSend(0, SizeBytes), file.CanSend(0, SizeBytes));
            Assert.True(file.TryReadCached(read, 5_000));
            Assert.Equal([7, 7], read);

            // Only pages that are written out can leave the cache, and none if the file system below is in memory.
            file.Pages.WriteOut(0, SizeBytes);
            file.Evict(SizeBytes);
            long evictedBytes = file.Pages.CountUncachedBytes(0, SizeBytes);
            below.Flush();
            below.Evict(SizeBytes);
            Assert.Equal(below.Pages!.CountUncachedBytes(0, SizeBytes) > 0, evictedBytes > 0);
        }
        finally
        {
            await SystemTool.RunAsync("umount", "--lazy", merged);
        }
    }
}
