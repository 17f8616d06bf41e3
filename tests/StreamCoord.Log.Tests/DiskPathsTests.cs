using System.Runtime.InteropServices;
using StreamCoord.Log.Storage;
using StreamCoord.TestSupport;

namespace StreamCoord.Log.Tests;

/// <summary>Only "not found" means absent, on the real file system.</summary>
public sealed class DiskPathsTests : IDisposable
{
    private const int Nobody = 65_534;

    private readonly TemporaryDirectory _root = new();
    private readonly PhysicalDisk _disk = new();

    private string Partition => _root.Combine("0");

    private string Segment => _root.Combine("0/0.log");

    public void Dispose() => _root.Dispose();

    [Fact]
    public void WhatIsNotFound_IsAbsent()
    {
        Assert.False(_disk.Exists(Segment));
        Assert.False(_disk.Exists(_root.Combine("0.log")));
        Assert.Empty(_disk.List(Partition));
    }

    [Theory]
    [InlineData("a file")]
    [InlineData("a loop of links")]
    [InlineData("a link to a missing disk")]
    public void WhatIsBelowNoDirectory_IsNotAbsent(string obstacle)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Links need a privilege.");
        if (obstacle == "a file")
        {
            File.WriteAllText(Partition, "");
        }
        else
        {
            File.CreateSymbolicLink(Partition, obstacle == "a loop of links" ? Partition : _root.Combine("disk/0"));
        }

        AssertUnknown();
        Assert.Throws<IOException>(() => _disk.Exists(_root.Combine("0/deeper/0.log")));
    }

    [Theory]
    [InlineData(UnixFileMode.None)]
    [InlineData(UnixFileMode.UserRead | UnixFileMode.GroupRead | UnixFileMode.OtherRead)]
    public void WhatIsInADeniedDirectory_IsNotAbsent(UnixFileMode mode)
    {
        if (!OperatingSystem.IsLinux())
        {
            Assert.Skip("Needs setfsuid.");
            return;
        }
        const UnixFileMode Owned = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
        Directory.CreateDirectory(Partition);
        File.WriteAllText(Segment, "records");
        File.SetUnixFileMode(_root.Path, Owned | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute);
        File.SetUnixFileMode(Partition, mode);
        // No mode stops root. This changes only the calling thread, and does nothing for another user.
        int user = SetFileUser(Nobody);
        try
        {
            AssertUnknown();
            Assert.Throws<IOException>(() => _disk.OpenRead(Segment));
        }
        finally
        {
            _ = SetFileUser(user);
            File.SetUnixFileMode(Partition, Owned);
        }
    }

    [DllImport("libc", EntryPoint = "setfsuid")]
    private static extern int SetFileUser(int user);

    private void AssertUnknown() =>
        Assert.All<Action>([() => _disk.Exists(Segment), () => _disk.List(Partition), () => _disk.DeleteDirectory(Segment)], call =>
            Assert.Contains(Partition, Assert.Throws<IOException>(call).Message, StringComparison.Ordinal)
        );
}
