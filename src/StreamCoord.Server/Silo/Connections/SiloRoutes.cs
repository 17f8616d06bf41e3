using System.Net;
using Microsoft.AspNetCore.Connections;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Problems;
using StreamCoord.Problems;
using StreamCoord.Sockets;

namespace StreamCoord.Silo.Connections;

/// <summary>
/// Connects to other silos: directly, or through a third while the link is broken (ADR 0054). Membership counts a silo as alive while any
/// other reaches it, so every live silo must be reachable from all. One per silo; thread-safe.
/// </summary>
internal sealed partial class SiloRoutes(SiloNetwork network, SiloRelay relay, ILogger<SiloRoutes> logger) : IProblemSource
{
    /// <summary>Each relay that is tried delays the error for a silo that is really down.</summary>
    private const int RelaysMax = 2;

    // The relayed connections, by target. Each entry has one running WatchAsync, which removes it. Guarded by a lock on itself.
    private readonly Dictionary<IPEndPoint, List<PolledConnection>> _detours = [];

    public IEnumerable<ClusterProblem> Problems
    {
        get
        {
            lock (_detours)
            {
                return [.. _detours.Keys.Select(target => BrokenLinks.Describe(NameOf(network.Self), NameOf(target)))];
            }
        }
    }

    /// <summary>Call it before <see cref="SecureConnections.AddSecureConnections"/>, because a relay passes TLS on unread.</summary>
    public static void Register(ISiloBuilder silo, IPEndPoint self, TimeSpan failureDetectionTime)
    {
        // Membership is resolved at each use, because it depends on the transport.
        silo.Services.AddSingleton(services => new SiloNetwork(
            self,
            () => services.GetRequiredService<IClusterMembershipService>().CurrentSnapshot.Members.Values,
            (endpoint, source, limit) => SiloTransport.OpenAsync(endpoint, source, failureDetectionTime, limit),
            Patience: failureDetectionTime / 6,
            TimeProvider.System
        ));
        silo.Services.AddSingleton<SiloRelay>().AddSingleton<SiloRoutes>();
        silo.Services.AddSingleton<IProblemSource>(services => services.GetRequiredService<SiloRoutes>());
        Greetings.Serve<SiloRelay>(silo, SiloRelay.Greeting, (relay, connection, limit) => relay.ServeAsync(connection, limit));
    }

    /// <summary>Connects to a silo. If there is no route, it fails with the error of a direct connection.</summary>
    public async Task<PolledConnection> OpenAsync(IPEndPoint target, CancellationToken cancellationToken) =>
        (HasDetour(target) ? null : await network.TryConnectAsync(target))
        ?? await TryRelayAsync(target, cancellationToken)
        ?? await network.Connect(target, null, cancellationToken);

    private string NameOf(IPEndPoint endpoint) => network.FindLive(endpoint)?.Name ?? $"{endpoint}";

    private bool HasDetour(IPEndPoint target)
    {
        lock (_detours)
        {
            return _detours.ContainsKey(target);
        }
    }

    private async Task<PolledConnection?> TryRelayAsync(IPEndPoint target, CancellationToken cancellationToken)
    {
        IEnumerable<IPEndPoint> others = network
            .ListMembers()
            .Where(member => member.Status == SiloStatus.Active)
            .Select(member => member.SiloAddress.Endpoint)
            .Where(other => !other.Equals(target) && !other.Equals(network.Self) && !HasDetour(other));
        foreach (IPEndPoint through in network.FindLive(target) is null ? [] : others.Shuffle().Take(RelaysMax))
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (await relay.TryOpenAsync(target, through) is not { } relayed)
            {
                continue;
            }
            // The whole network may just have returned.
            if (!HasDetour(target) && await network.TryConnectAsync(target) is { } direct)
            {
                await relayed.DisposeAsync();
                return direct;
            }
            AddDetour(target, through, relayed);
            return relayed;
        }
        return null;
    }

    private void AddDetour(IPEndPoint target, IPEndPoint through, PolledConnection relayed)
    {
        lock (_detours)
        {
            if (!_detours.TryAdd(target, [relayed]))
            {
                _detours[target].Add(relayed);
                return;
            }
        }
        LogRelayed(logger, target, through);
        _ = WatchAsync(target);
    }

    // Relayed connections must not outlast the fault: a relay that stalls later would separate two silos that could reach each other.
    private async Task WatchAsync(IPEndPoint target)
    {
        bool isRepaired;
        do
        {
            await Task.Delay(4 * network.Patience, network.Time);
            await using PolledConnection? direct = await network.TryConnectAsync(target);
            isRepaired = direct is not null;
        } while (!TryEndDetour(target, isRepaired));
        if (isRepaired)
        {
            LogDirect(logger, target);
        }
    }

    // A detour also ends with its last connection, as when either silo stops.
    private bool TryEndDetour(IPEndPoint target, bool isRepaired)
    {
        lock (_detours)
        {
            List<PolledConnection> relayed = _detours[target];
            foreach (PolledConnection connection in isRepaired ? relayed : [])
            {
                connection.Abort(new ConnectionAbortedException("The direct link works again."));
            }
            relayed.RemoveAll(connection => !connection.Stream.CanRead);
            return relayed.Count == 0 && _detours.Remove(target);
        }
    }

    [LoggerMessage(5150, LogLevel.Warning, "The silo at {Target} can be reached only through the silo at {Relay}. Check the network.")]
    private static partial void LogRelayed(ILogger logger, IPEndPoint target, IPEndPoint relay);

    [LoggerMessage(5151, LogLevel.Information, "The silo at {Target} can be reached directly again.")]
    private static partial void LogDirect(ILogger logger, IPEndPoint target);
}
