using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using StreamCoord.Logins;

namespace StreamCoord.Protocol.Kafka.Client;

/// <summary>Reads certificates from PEM text. Throws <see cref="CryptographicException"/> if it has none.</summary>
internal static class PemCertificates
{
    public static X509Certificate2Collection Read(string pem)
    {
        X509Certificate2Collection certificates = [];
        certificates.ImportFromPem(pem);
        return certificates.Count > 0 ? certificates : throw new CryptographicException("The text has no certificate.");
    }

    /// <summary>Returns a policy that trusts only these authorities, or those of the system for null.</summary>
    public static X509ChainPolicy Trust(string? pem) => CertificateTrust.CreatePolicy(pem is null ? null : Read(pem));
}
