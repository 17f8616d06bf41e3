using System.Net;
using System.Net.Sockets;

namespace StreamCoord.Security;

/// <summary>The client addresses that an ACL or a quota names: one address, or a range in CIDR notation. Immutable.</summary>
public sealed record AddressRange
{
    private const int MappedPrefixBits = 96;

    private readonly IPNetwork _network;

    private AddressRange(IPNetwork network, string? address) => (_network, Address) = (network, address);

    /// <summary>The address as the gateways write a client's; null for a range.</summary>
    public string? Address { get; }

    /// <summary>Returns null if the text is neither an address nor a range. An IPv4-mapped IPv6 address counts as IPv4.</summary>
    public static AddressRange? TryParse(ReadOnlySpan<char> text)
    {
        int slash = text.IndexOf('/');
        if (TryParseAddress(slash < 0 ? text : text[..slash]) is not { } written)
        {
            return null;
        }
        IPAddress address = Unmap(written);
        int widthBits = address.AddressFamily == AddressFamily.InterNetwork ? 32 : 128;
        if (slash < 0)
        {
            return new(new IPNetwork(address, widthBits), address.ToString());
        }
        int prefixBits = byte.TryParse(text[(slash + 1)..], out byte bits)
            ? bits - (written.IsIPv4MappedToIPv6 ? MappedPrefixBits : 0)
            : -1;
        return prefixBits >= 0 && prefixBits <= widthBits ? new(new IPNetwork(address, prefixBits), null) : null;
    }

    /// <summary>Whether it includes a client's address. A link-local address without a zone includes every zone.</summary>
    public bool Contains(string client)
    {
        // IPv4 has one notation, so the usual request needs no parsing.
        if (Address is not null && !client.Contains(':', StringComparison.Ordinal))
        {
            return Address == client;
        }
        return TryParseAddress(client) is { } address
            && _network.Contains(Unmap(address))
            && (
                !_network.BaseAddress.IsIPv6LinkLocal
                || _network.BaseAddress.ScopeId == 0
                || _network.BaseAddress.ScopeId == address.ScopeId
            );
    }

    // IPAddress alone would also read 10.1 as 10.0.0.1, 010.0.0.1 as 8.0.0.1, and [::1]:9092 as ::1.
    private static IPAddress? TryParseAddress(ReadOnlySpan<char> text) =>
        IPAddress.TryParse(text, out IPAddress? address)
        && (address.AddressFamily == AddressFamily.InterNetwork ? text.SequenceEqual(address.ToString()) : text is not ['[', .., not ']'])
            ? address
            : null;

    private static IPAddress Unmap(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
}
