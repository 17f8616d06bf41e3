using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;
using StreamCoord.Quorum.Discovery;
using StreamCoord.Quorum.Network;
using StreamCoord.TestSupport;

namespace StreamCoord.Quorum.Tests;

public sealed class HandshakeLimitTests
{
    [Fact]
    public async Task SilentConnections_AreLimited_UntilTheyTimeOut()
    {
        var time = new FakeTimeProvider();
        await using QuorumNetwork listening = Start(node: 1, time);
        await using QuorumNetwork probing = Start(node: 2, TimeProvider.System);
        TcpClient[] silent = [.. Enumerable.Range(0, 100).Select(_ => new TcpClient())];
        try
        {
            foreach (TcpClient client in silent)
            {
                await client.ConnectAsync(IPEndPoint.Parse(listening.Self.Address), TestContext.Current.CancellationToken);
            }
            Assert.Null((await probing.ProbeAsync(listening.Self.Address)).Hello);

            await Poll.UntilAsync(async () =>
            {
                time.Advance(TimeSpan.FromSeconds(3));
                return (await probing.ProbeAsync(listening.Self.Address)).Hello is not null;
            });
        }
        finally
        {
            Array.ForEach(silent, client => client.Dispose());
        }
    }

    private static QuorumNetwork Start(int node, TimeProvider time) =>
        new(new Hello(node, Guid.NewGuid(), Guid.NewGuid(), "127.0.0.1:0", Origin.Empty), security: null, time);
}
