using StreamCoord.Log.Storage;
using StreamCoord.TestSupport;

namespace StreamCoord.Log.Tests;

public sealed class DeniedAccessTests
{
    [Fact]
    public void ADeniedChange_FailsAsOnAReadOnlyDisk()
    {
        using var directory = new TemporaryDirectory();
        // Even root is denied a directory in the place of a file.
        string path = Directory.CreateDirectory(directory.Combine("0.log")).FullName;
        var disk = new PhysicalDisk();

        Assert.All<Action>([() => disk.Open(path), () => disk.Allocate(path, sizeBytes: 1), () => disk.Delete(path)], change =>
            Assert.True(DiskErrors.IsReadOnly(Assert.Throws<IOException>(change)))
        );
    }
}
