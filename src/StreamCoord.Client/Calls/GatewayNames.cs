using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Orleans.Messaging;

namespace StreamCoord.Client.Calls;

/// <summary>
/// Provides the gateway list to the Orleans client. Host names are resolved on every refresh, because addresses can change. A name with
/// several addresses represents several silos. Safe for concurrent use.
/// </summary>
/// <remarks>Orleans closes its connection to a gateway that leaves the list. So a name keeps its addresses when a lookup fails.</remarks>
internal sealed class GatewayNames(IReadOnlyList<string> gateways, TimeSpan refresh, Func<string, Task<IPAddress[]>> lookUp)
    : IGatewayListProvider
{
    /// <summary>A name that this many lookups in a row report as unknown belongs to a silo that was removed.</summary>
    public const int DenialsMax = 15;

    // By gateway: the result of its last successful lookup, and how often its name has been reported as unknown since.
    private readonly ConcurrentDictionary<string, (IPEndPoint[] Endpoints, int Denials)> _resolved = new();
    private readonly ConcurrentDictionary<IPEndPoint, string> _names = new();
    private readonly ConcurrentDictionary<Uri, bool> _avoided = new();
    private volatile List<Uri> _known = [];

    /// <inheritdoc/>
    public TimeSpan MaxStaleness => refresh;

    /// <inheritdoc/>
    public bool IsUpdatable => true;

    /// <summary>Whether a gateway is written as <c>host:port</c>, with a name or an address.</summary>
    public static bool IsValid(string gateway) => TrySplit(gateway, out _, out _);

    /// <summary>The configured host name of an endpoint; null if it was configured by IP address.</summary>
    public string? NameOf(EndPoint? endpoint) => endpoint is IPEndPoint known ? _names.GetValueOrDefault(known) : null;

    public bool IsKnown(IPEndPoint gateway) => _known.Contains(gateway.ToGatewayUri());

    /// <summary>Whether there is another gateway that is not avoided.</summary>
    public bool HasOther(IPEndPoint gateway) => _known.Exists(other => other != gateway.ToGatewayUri() && !_avoided.ContainsKey(other));

    /// <summary>Leaves a gateway out of the next lists, or ends that.</summary>
    public void Avoid(IPEndPoint gateway, bool isAvoided) =>
        _ = isAvoided ? _avoided.TryAdd(gateway.ToGatewayUri(), true) : _avoided.TryRemove(gateway.ToGatewayUri(), out _);

    /// <inheritdoc/>
    public Task InitializeGatewayListProvider() => Task.CompletedTask;

    /// <inheritdoc/>
    /// <exception cref="SocketException">No name can be resolved, and there is no earlier result to use.</exception>
    public async Task<IList<Uri>> GetGateways()
    {
        List<Uri> found = [];
        SocketException? unknown = null;
        foreach (string gateway in gateways)
        {
            try
            {
                _resolved[gateway] = (await ResolveAsync(gateway).ConfigureAwait(false), 0);
            }
            catch (SocketException failure)
            {
                unknown = new SocketException(
                    (int)failure.SocketErrorCode,
                    $"The name of the gateway {gateway} cannot be resolved: {failure.Message}"
                );
                if (
                    failure.SocketErrorCode is SocketError.HostNotFound or SocketError.NoData
                    && _resolved.TryGetValue(gateway, out var last)
                )
                {
                    _resolved[gateway] = (last.Endpoints, last.Denials + 1);
                }
            }
            if (_resolved.TryGetValue(gateway, out var kept) && kept.Denials < DenialsMax)
            {
                found.AddRange(kept.Endpoints.Select(endpoint => endpoint.ToGatewayUri()));
            }
        }
        if (found.Count > 0)
        {
            _known = found;
        }
        List<Uri> known = _known.Count > 0 ? _known : throw unknown!;
        return known.FindAll(gateway => !_avoided.ContainsKey(gateway)) is [_, ..] usable ? usable : known;
    }

    private async Task<IPEndPoint[]> ResolveAsync(string gateway)
    {
        TrySplit(gateway, out string host, out int port);
        if (IPAddress.TryParse(host, out IPAddress? address))
        {
            return [new IPEndPoint(address, port)];
        }
        IPEndPoint[] endpoints = [.. (await lookUp(host).ConfigureAwait(false)).Select(one => new IPEndPoint(one, port))];
        foreach (IPEndPoint endpoint in endpoints)
        {
            _names[endpoint] = host;
        }
        return endpoints;
    }

    private static bool TrySplit(string gateway, out string host, out int port)
    {
        int colon = gateway.LastIndexOf(':');
        host = colon < 0 ? "" : gateway[..colon].Trim('[', ']');
        port = 0;
        bool isAddress =
            IPAddress.TryParse(host, out IPAddress? address)
            && (address.AddressFamily == AddressFamily.InterNetwork || gateway.StartsWith('['));
        return colon > 0
            && (isAddress || Uri.CheckHostName(host) == UriHostNameType.Dns)
            && int.TryParse(gateway.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out port)
            && port is > 0 and <= IPEndPoint.MaxPort;
    }
}
