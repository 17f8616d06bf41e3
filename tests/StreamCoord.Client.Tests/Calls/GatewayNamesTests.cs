using System.Net;
using System.Net.Sockets;
using StreamCoord.Client.Calls;

namespace StreamCoord.Client.Tests.Calls;

[RunsIn(TestTier.Fast)]
public sealed class GatewayNamesTests
{
    private readonly GatewayNames _names;
    private SocketError? _failure;

    public GatewayNamesTests() => _names = new(["steady:1", "flaky:2"], TimeSpan.Zero, LookUpAsync);

    [Theory]
    [InlineData(SocketError.TryAgain, 2)]
    [InlineData(SocketError.HostNotFound, 1)]
    public async Task AGateway_IsDropped_OnlyIfItsNameStaysUnknown(SocketError failure, int leftCount)
    {
        IList<Uri> all = await _names.GetGateways();
        _failure = failure;

        for (int lookup = 1; lookup < GatewayNames.DenialsMax; lookup++)
        {
            Assert.Equal(all, await _names.GetGateways());
        }
        Assert.Equal(leftCount, (await _names.GetGateways()).Count);

        _failure = null;
        Assert.Equal(all, await _names.GetGateways());
    }

    private Task<IPAddress[]> LookUpAsync(string host) =>
        host == "flaky" && _failure is { } error
            ? Task.FromException<IPAddress[]>(new SocketException((int)error))
            : Task.FromResult<IPAddress[]>([IPAddress.Loopback]);
}
