using System.Net.Security;
using System.Security.Cryptography;
using System.Text;
using StreamCoord.Logins;

namespace StreamCoord.Protocol.Kafka.Client;

/// <summary>Reads certificates from PEM text. Throws <see cref="CryptographicException"/> if it has none.</summary>
internal static class PemCertificates
{
    public static SslStreamCertificateContext ReadOwn(string? pem, string? key) =>
        CertificateFiles.ReadOwn(Encoding.UTF8.GetBytes(pem ?? ""), key is null ? null : Encoding.UTF8.GetBytes(key));

    /// <summary>Trusts only these certificates, or the CAs of the system for null.</summary>
    public static CertificateTrust Trust(string? pem) => new(pem is null ? null : CertificateFiles.ReadAll(Encoding.UTF8.GetBytes(pem)));
}
