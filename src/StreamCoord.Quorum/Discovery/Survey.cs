using System.Net;
using System.Net.Sockets;
using StreamCoord.Quorum.Network;

namespace StreamCoord.Quorum.Discovery;

/// <summary>The result of contacting the configured addresses, and the silos that those know.</summary>
/// <param name="Listed">The other silos that answered at a configured address.</param>
/// <param name="Peers">All other silos that answered.</param>
/// <param name="Failures">Each configured address that did not answer, with the reason.</param>
internal sealed record Survey(IReadOnlyList<Hello> Listed, IReadOnlyList<Hello> Peers, IReadOnlyList<string> Failures)
{
    private static readonly TimeSpan ResolveTimeout = TimeSpan.FromSeconds(2);

    public static async Task<Survey> TakeAsync(
        QuorumNetwork network,
        IReadOnlyList<DnsEndPoint> seeds,
        Func<string, Task<IPAddress[]>> resolve
    )
    {
        Hello self = network.Self;
        Probe[][] probes = await Task.WhenAll(seeds.Select(seed => ProbeAsync(network, seed, resolve)));
        Probe[] direct = [.. probes.SelectMany(each => each)];
        Hello[] listed = Others(direct);
        IEnumerable<string> named = listed.Append(self).Where(silo => !silo.IsForeignTo(self)).SelectMany(silo => silo.Peers ?? []);
        Probe[] indirect = await Task.WhenAll(named.Except(direct.Select(probe => probe.Address)).Select(network.ProbeAsync));
        return new Survey(
            listed,
            // A former member's address may now belong to another cluster.
            Others([.. direct, .. indirect.Where(probe => probe.Hello?.IsForeignTo(self) == false)]),
            [.. seeds.Zip(probes).SelectMany(pair => FailuresOf(pair.First, pair.Second, needsAll: seeds.Count == 1))]
        );

        Hello[] Others(Probe[] all) =>
            [
                .. all.Select(probe => probe.Hello)
                    .OfType<Hello>()
                    .Where(silo => silo.Process != self.Process)
                    .DistinctBy(silo => silo.Process),
            ];
    }

    /// <summary>Returns a name's addresses, or none if it cannot be resolved now.</summary>
    public static async Task<IPAddress[]> ResolveAsync(string host)
    {
        try
        {
            return await Dns.GetHostAddressesAsync(host).WaitAsync(ResolveTimeout);
        }
        catch (Exception failure) when (failure is SocketException or TimeoutException or ArgumentException)
        {
            return [];
        }
    }

    // A host may have addresses that its silo does not use. The addresses of a name that stands for the whole cluster are all silos.
    private static IEnumerable<string> FailuresOf(DnsEndPoint seed, Probe[] probes, bool needsAll) =>
        probes.All(probe => probe.Hello is null)
            ? [$"{seed.Host}:{seed.Port} ({probes.FirstOrDefault()?.Failure ?? "the name cannot be resolved"})"]
            : probes.Where(probe => needsAll && probe.Hello is null).Select(probe => $"{probe.Address} of {seed.Host} ({probe.Failure})");

    private static async Task<Probe[]> ProbeAsync(QuorumNetwork network, DnsEndPoint seed, Func<string, Task<IPAddress[]>> resolve)
    {
        IPAddress own = IPEndPoint.Parse(network.Self.Address).Address;
        // Debian resolves a machine's own name to a loopback address, where the silo does not listen.
        IPAddress[] all = Array.ConvertAll(await resolve(seed.Host), address =>
            IPAddress.IsLoopback(address) && !IPAddress.IsLoopback(own) ? own : address
        );
        IPAddress[] chosen = Array.FindAll(all, address => address.AddressFamily == own.AddressFamily) is [_, ..] alike ? alike : all;
        return await Task.WhenAll(chosen.Select(address => network.ProbeAsync(new IPEndPoint(address, seed.Port).ToString())));
    }
}

/// <summary>The answer from an address, or why there was none.</summary>
internal sealed record Probe(string Address, Hello? Hello, string? Failure);
