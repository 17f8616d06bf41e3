using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using StreamCoord.Logins;

namespace StreamCoord.Silo.Securing;

/// <summary>The CA of a cluster without certificates of its own. Each silo issues its certificate itself, and keeps it in memory.</summary>
internal static class OwnAuthority
{
    public static readonly TimeSpan RenewalTime = TimeSpan.FromDays(30);

    private const int AuthorityYears = 20;
    private const int CertificateDays = 90;
    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";

    /// <summary>Returns a new CA in PEM. Like the silos' certificates, it is valid from a day ago, for clients with a slow clock.</summary>
    public static (string Certificate, string Key) Create(DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        // The name differs for each cluster, so that a client can trust several.
        CertificateRequest request = Request(
            $"CN=StreamCoord CA {RandomNumberGenerator.GetHexString(8)}",
            key,
            X509KeyUsageFlags.KeyCertSign
        );
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority(pathLengthConstraint: 0));
        using X509Certificate2 certificate = request.CreateSelfSigned(now.AddDays(-1), now.AddYears(AuthorityYears));
        return (certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
    }

    public static SslStreamCertificateContext Issue(X509Certificate2 authority, IEnumerable<string> hosts, DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest request = Request("CN=StreamCoord silo", key, X509KeyUsageFlags.DigitalSignature);
        var names = new SubjectAlternativeNameBuilder();
        foreach (string host in hosts)
        {
            if (IPAddress.TryParse(host, out IPAddress? address))
            {
                names.AddIpAddress(address);
            }
            else
            {
                names.AddDnsName(host);
            }
        }
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(ServerAuthentication)], critical: false));
        request.CertificateExtensions.Add(
            X509AuthorityKeyIdentifierExtension.CreateFromCertificate(authority, includeKeyIdentifier: true, includeIssuerAndSerial: false)
        );
        DateTimeOffset[] starts = [now.AddDays(-1), authority.NotBefore],
            ends = [now.AddDays(CertificateDays), authority.NotAfter];
        using X509Certificate2 issued = request.Create(authority, starts.Max(), ends.Min(), RandomNumberGenerator.GetBytes(16));
        return CertificateFiles.ReadOwn(issued.RawData, Encoding.ASCII.GetBytes(key.ExportPkcs8PrivateKeyPem()));
    }

    private static CertificateRequest Request(string subject, ECDsa key, X509KeyUsageFlags usage)
    {
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509KeyUsageExtension(usage, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        return request;
    }
}
