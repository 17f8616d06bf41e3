using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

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

    /// <summary>Returns a policy that trusts only these authorities.</summary>
    public static X509ChainPolicy Trust(string pem)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(Read(pem));
        return policy;
    }
}
