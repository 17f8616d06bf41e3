using System.Net;
using System.Security.Cryptography.X509Certificates;
using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.ZooKeeper.Connections;

/// <summary>A client's address and the identities established by its connection. Immutable.</summary>
internal sealed class ClientAddress
{
    private readonly IPEndPoint? _endpoint;

    /// <summary>Derives the identities from the endpoint and certificate.</summary>
    /// <param name="endpoint">The remote endpoint, or null if unknown.</param>
    /// <param name="certificate">The validated client certificate, or null.</param>
    public ClientAddress(EndPoint? endpoint, X509Certificate2? certificate)
    {
        _endpoint = endpoint is IPEndPoint { Address.IsIPv4MappedToIPv6: true } mapped
            ? new IPEndPoint(mapped.Address.MapToIPv4(), mapped.Port)
            : endpoint as IPEndPoint;
        List<AuthIdentity> identities = [];
        if (_endpoint is not null)
        {
            identities.Add(new AuthIdentity("ip", _endpoint.Address.ToString()));
        }
        if (certificate is not null)
        {
            // The second one is for stored ACLs.
            string[] names = [DistinguishedNames.Write(certificate.SubjectName), DistinguishedNames.WriteFormer(certificate.SubjectName)];
            identities.AddRange(names.Distinct().Select(name => new AuthIdentity("x509", name)));
        }
        Identities = identities;
    }

    /// <summary>The <c>ip</c> and <c>x509</c> identities, known before the first request.</summary>
    public IReadOnlyList<AuthIdentity> Identities { get; }

    /// <summary>Whether the connection uses TLS.</summary>
    public bool IsEncrypted { get; init; }

    /// <summary>The IP address, used for the per-address connection limit.</summary>
    public string Host => _endpoint?.Address.ToString() ?? "unknown";

    /// <summary>Address and port.</summary>
    public override string ToString() => _endpoint?.ToString() ?? "unknown";
}
