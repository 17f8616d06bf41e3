using StreamCoord.Log.Storage;
using StreamCoord.Log.WriteAhead;
using StreamCoord.TestSupport;

namespace StreamCoord.Log.Tests;

public sealed class UncachedWriteTests
{
    private const int PageBytes = 4096;

    [Theory]
    [InlineData(true, 0)]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public void Pages_ReplaceThoseInTheCache_AndOrdinaryCallsStillWork(bool usesLinuxCalls, int misalignedBytes)
    {
        using var directory = new TemporaryDirectory();
        using ILogFile file = new PhysicalDisk { UsesLinuxCalls = usesLinuxCalls && OperatingSystem.IsLinux() }.Open(
            directory.Combine("wal")
        );
        byte[] expected = new byte[4 * PageBytes];
        file.Write(expected, 0);
        file.Flush();
        Span<byte> pages = WalFile.AllocatePages(3 * PageBytes).Span.Slice(misalignedBytes, 2 * PageBytes);
        pages.Fill(7);

        file.WriteUncached(pages, PageBytes);
        file.Write([9], 1);
        file.Flush();

        pages.CopyTo(expected.AsSpan(PageBytes));
        expected[1] = 9;
        byte[] found = new byte[expected.Length - 1];
        Assert.Equal(found.Length, file.Read(found, 1));
        Assert.Equal(expected[1..], found);
    }
}
