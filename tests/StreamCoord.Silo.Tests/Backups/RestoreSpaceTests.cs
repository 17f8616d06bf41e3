using StreamCoord.Grains.Backups;

namespace StreamCoord.Silo.Tests.Backups;

[RunsIn(TestTier.Fast)]
public sealed class RestoreSpaceTests
{
    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 60)]
    [InlineData(5, 160)]
    public void ALargeDisk_HoldsOnlyOneCopy(int replicationFactor, long missingBytes) =>
        Assert.Equal(missingBytes, RestoreSpace.CountMissingBytes(100, replicationFactor, [1_000, 40, -5]));
}
