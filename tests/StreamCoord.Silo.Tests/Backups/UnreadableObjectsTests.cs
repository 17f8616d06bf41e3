using StreamCoord.Grains.Backups;
using StreamCoord.Log.Tiering;
using StreamCoord.Silo.Backups;
using StreamCoord.TestSupport;

namespace StreamCoord.Silo.Tests.Backups;

public sealed class UnreadableObjectsTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task AnObjectThatCannotBeRead_IsDamaged_UnlessTheWholeTargetFails(bool isOutage)
    {
        using var directory = new TemporaryDirectory();
        var store = new DirectoryStore(directory.Path);
        await store.PutAsync("objects/cluster", new byte[1], Stop);
        await store.PutAsync("objects/files/1-a.part", new byte[1], Stop);
        await using FileStream locked = Lock("objects/files/1-a.part");
        await using FileStream? marker = isOutage ? Lock("objects/cluster") : null;

        IOException failure = await Assert.ThrowsAnyAsync<IOException>(() =>
            new UnreadableObjects(store).GetAsync("objects/files/1-a.part", 0, new byte[1], Stop)
        );

        Assert.Equal(!isOutage, failure is TierException { IsDamage: true });

        FileStream Lock(string key) => new(directory.Combine(key), FileMode.Open, FileAccess.ReadWrite, FileShare.None);
    }
}
