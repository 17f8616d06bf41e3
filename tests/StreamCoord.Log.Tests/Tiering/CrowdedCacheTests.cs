using Microsoft.Extensions.Time.Testing;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Log.Tests.Tiering;

public sealed class CrowdedCacheTests
{
    [Fact]
    public async Task ReadersThatWaitForRoom_EvictNoDownloadBeforeItIsRead()
    {
        const int Readers = 200;
        var cache = new DownloadCache(bytesMax: 64 * 1024, TimeProvider.System);

        bool[] areReadable = await Task.WhenAll(
            Enumerable
                .Range(0, Readers)
                .Select(reader => cache.UseAsync(new ObjectRange($"{reader}", 0, 1), DownloadAsync, part => part.CanRead))
        );

        Assert.Equal(Enumerable.Repeat(true, Readers), areReadable);
        Assert.InRange(cache.SizeBytes, 1, 64 * 1024);

        static Task<MemoryStream> DownloadAsync() => Task.Run(() => new MemoryStream());
    }

    [Fact]
    public async Task ADownloadThatTimedOut_IsRepeated()
    {
        var clock = new FakeTimeProvider();
        (var cache, var range) = (new DownloadCache(bytesMax: 64 * 1024, clock), new ObjectRange("key", 0, 1));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            cache.GetAsync<string>(range, () => throw new TaskCanceledException())
        );
        Assert.False(cache.Has(range));

        clock.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal("part", await cache.GetAsync(range, () => Task.FromResult("part")));
    }
}
