using StreamCoord.Log.Storage;
using StreamCoord.Memory;

namespace StreamCoord.Log.Tests;

public sealed class DescriptorSharesTests
{
    [Theory]
    [InlineData(20_000, 0, 11_640)]
    [InlineData(20_000, 9_400, 8_000)]
    [InlineData(20_000, 12_000, 6_208)]
    [InlineData(1_024, 0, 136)]
    public void AClient_BorrowsWhatTheLogsDoNotUse(int limit, int files, int expected)
    {
        var shares = new DescriptorShares(limit);
        shares.AddFiles(files);
        ClientLimit connections = ConnectionsOf(shares);

        Assert.Null(connections.TryAdd("a", expected));
        Assert.Contains("ulimit -n", connections.TryAdd("a"));
    }

    [Fact]
    public void Logs_DoWithoutWhatIsBorrowed_UntilItIsGivenBack()
    {
        var shares = new DescriptorShares(20_000);
        ClientLimit connections = ConnectionsOf(shares);
        Assert.Null(connections.TryAdd("a", 11_000));

        shares.AddFiles(5_651);

        Assert.True(shares.HasTooManyFiles);
        connections.Release("a");
        Assert.False(shares.HasTooManyFiles);
        Assert.Null(connections.TryAdd("small", 1_000));
    }

    private static ClientLimit ConnectionsOf(DescriptorShares shares) =>
        new ClientLimits(
            1L << 32,
            new(shares.ForClients, () => shares.ConnectionsMax, shares.AddConnections),
            TimeProvider.System
        ).Connections;
}
