using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Orleans.Networking.Shared;
using StreamCoord.Silo.Connections;
using StreamCoord.Sockets;
using StreamCoord.TestSupport;

namespace StreamCoord.Silo.Tests.Connections;

/// <summary>Silo 1 connects to silo 2, with silo 3 as the relay. The sockets are real, and the broken link is simulated.</summary>
public sealed class SiloRoutesTests : IAsyncLifetime
{
    private static readonly IPEndPoint AnyPort = new(IPAddress.Loopback, 0);

    private readonly FakeTimeProvider _time = new();
    private readonly List<ClusterMember> _members = [];
    private IConnectionListener _target = null!;
    private IConnectionListener _relay = null!;
    private SiloRoutes _routes = null!;
    private volatile bool _isBroken = true;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private IPEndPoint Target => (IPEndPoint)_target.EndPoint;

    public async ValueTask InitializeAsync()
    {
        var transport = new SiloTransport(AnyPort, NullLoggerFactory.Instance);
        (_target, _relay) = (await transport.BindAsync(AnyPort, Stop), await transport.BindAsync(AnyPort, Stop));
        _members.AddRange(
            new[] { AnyPort, Target, (IPEndPoint)_relay.EndPoint }.Select(
                (endpoint, i) => new ClusterMember(SiloAddress.New(endpoint, 1), SiloStatus.Active, $"{i + 1}")
            )
        );
        var network = new SiloNetwork(
            AnyPort,
            () => _members,
            (endpoint, source, limit) =>
                _isBroken && endpoint.Equals(Target)
                    ? throw new SocketConnectionException("No route.")
                    : ConnectAsync(endpoint, source, limit),
            TimeSpan.FromSeconds(1),
            _time
        );
        _routes = new SiloRoutes(network, new SiloRelay(network), NullLogger<SiloRoutes>.Instance);
    }

    public async ValueTask DisposeAsync()
    {
        await _target.DisposeAsync();
        await _relay.DisposeAsync();
    }

    [Fact]
    public async Task ABrokenLink_IsRelayedAndListed_UntilItWorksAgain()
    {
        Task relaying = RelayOnceAsync(_members);
        await using PolledConnection caller = await _routes.OpenAsync(Target, Stop);
        await using var callee = (PolledConnection)(await _target.AcceptAsync(Stop))!;

        await AssertCarriesAsync(caller, callee);
        await AssertCarriesAsync(callee, caller);
        Assert.StartsWith("Broker 1 cannot connect to broker 2.", Assert.Single(_routes.Problems).Message, StringComparison.Ordinal);

        _isBroken = false;
        _time.Advance(TimeSpan.FromSeconds(4));
        await relaying;
        await Poll.UntilAsync(() => !_routes.Problems.Any());
    }

    [Fact]
    public async Task ARelay_ConnectsOnlyToASilo()
    {
        Task relaying = RelayOnceAsync([_members[0], _members[2]]);

        await Assert.ThrowsAsync<SocketConnectionException>(() => _routes.OpenAsync(Target, Stop));

        await relaying;
        Assert.Empty(_routes.Problems);
    }

    [Fact]
    public async Task ARelay_ServesOnlyASilo()
    {
        Task relaying = RelayOnceAsync(_members, seemsFrom: new IPEndPoint(IPAddress.IPv6Loopback, 1));

        await Assert.ThrowsAsync<SocketConnectionException>(() => _routes.OpenAsync(Target, Stop));

        await relaying;
    }

    private static Task<PolledConnection> ConnectAsync(IPEndPoint endpoint, IPAddress? source, CancellationToken limit) =>
        SiloTransport.OpenAsync(endpoint, source, TimeSpan.Zero, limit);

    private static async Task AssertCarriesAsync(PolledConnection from, PolledConnection to)
    {
        (byte[] sent, byte[] received) = (new byte[1 << 20], new byte[1 << 20]);
        new Random(TestSeed.Next()).NextBytes(sent);
        await Task.WhenAll(from.Stream.WriteAsync(sent, Stop).AsTask(), to.Stream.ReadExactlyAsync(received, Stop).AsTask());
        Assert.Equal(sent, received);
    }

    private async Task RelayOnceAsync(IEnumerable<ClusterMember> members, IPEndPoint? seemsFrom = null)
    {
        var relay = new SiloRelay(new((IPEndPoint)_relay.EndPoint, () => members, ConnectAsync, TimeSpan.FromSeconds(1), _time));
        await using ConnectionContext accepted = (await _relay.AcceptAsync(Stop))!;
        accepted.RemoteEndPoint = seemsFrom ?? accepted.RemoteEndPoint;
        await Greetings.AcceptAsync(
            accepted,
            SiloRelay.Greeting,
            limit => relay.ServeAsync(accepted, limit),
            _ => throw new InvalidOperationException("There was no greeting.")
        );
    }
}
