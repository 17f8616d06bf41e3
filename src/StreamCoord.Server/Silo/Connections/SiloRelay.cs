using System.Net;
using System.Text;
using Microsoft.AspNetCore.Connections;
using StreamCoord.Logins;
using StreamCoord.Sockets;

namespace StreamCoord.Silo.Connections;

/// <summary>Carries the connections of two silos that cannot reach each other (ADR 0054). Thread-safe.</summary>
/// <remarks>
/// The caller sends <see cref="Greeting"/>, and the target's endpoint after one byte for the length. The relay connects, repeats the
/// greeting, and then copies bytes in both directions. TLS and authentication run between the two ends. So the relay cannot authenticate
/// the caller, and connects only a silo's address to a live silo's port.
/// </remarks>
internal sealed class SiloRelay(SiloNetwork network)
{
    /// <summary>A broken link needs about ten.</summary>
    private const int ConnectionsMax = 1_000;

    // The connections being relayed. Interlocked.
    private int _count;

    public static byte[] Greeting { get; } = [.. "RLAY"u8];

    /// <summary>Connects to a silo through another. Returns null if the other cannot do that in time.</summary>
    public async Task<PolledConnection?> TryOpenAsync(IPEndPoint target, IPEndPoint through)
    {
        // The relay checks the address, and a machine that has several might choose another.
        if (await network.TryConnectAsync(through, network.Self.Address) is not { } connection)
        {
            return null;
        }
        using var limit = new CancellationTokenSource(2 * network.Patience, network.Time);
        try
        {
            byte[] name = Encoding.ASCII.GetBytes(target.ToString());
            await connection.Stream.WriteAsync((byte[])[.. Greeting, (byte)name.Length, .. name], limit.Token);
            byte[] response = new byte[Greeting.Length];
            await connection.Stream.ReadExactlyAsync(response, limit.Token);
            // A port that does not relay responds with Orleans' preamble.
            if (response.SequenceEqual(Greeting))
            {
                connection.RemoteEndPoint = target;
                return connection;
            }
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            // The other silo cannot reach the target either, or has stalled.
        }
        await connection.DisposeAsync();
        return null;
    }

    /// <summary>Relays an accepted connection, after its greeting, until either side closes it.</summary>
    public async Task ServeAsync(ConnectionContext caller, CancellationToken limit)
    {
        byte[] length = await caller.Transport.Input.ReadExactlyAsync(1, limit);
        string name = Encoding.ASCII.GetString(await caller.Transport.Input.ReadExactlyAsync(length[0], limit));
        try
        {
            if (
                Interlocked.Increment(ref _count) <= ConnectionsMax
                && caller is PolledConnection { RemoteEndPoint: IPEndPoint from } polled
                && IPEndPoint.TryParse(name, out IPEndPoint? target)
                && IsBetweenSilos(from.Address, target)
            )
            {
                await using PolledConnection? onward = await network.TryConnectAsync(target);
                await (onward is null ? Task.CompletedTask : CopyAsync(polled.Stream, onward.Stream));
            }
        }
        finally
        {
            Interlocked.Decrement(ref _count);
        }
    }

    // The caller sends nothing before the response, so the pipe of its connection is empty.
    private static async Task CopyAsync(Stream caller, Stream target)
    {
        await caller.WriteAsync(Greeting);
        Task[] directions = [caller.CopyToAsync(target), target.CopyToAsync(caller)];
        await Task.WhenAny(directions);
        await caller.DisposeAsync();
        await target.DisposeAsync();
        await Task.WhenAll(directions).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    // A dead silo's address counts too, because a silo that restarts must reach all others before it can join.
    private bool IsBetweenSilos(IPAddress from, IPEndPoint target) =>
        !target.Equals(network.Self)
        && network.FindLive(target) is not null
        && network.ListMembers().Any(member => member.SiloAddress.Endpoint.Address.Equals(from));
}
