using System.Security.Cryptography.X509Certificates;

namespace StreamCoord.Client.Security;

/// <summary>Prepares certificates from PEM files for TLS. Windows rejects their in-memory keys, but accepts keys from PKCS #12.</summary>
internal static class TlsKeys
{
    /// <summary>Takes ownership of the certificate and returns one that this platform can present.</summary>
    public static X509Certificate2 Prepare(X509Certificate2 certificate) =>
        OperatingSystem.IsWindows() ? Reimport(certificate) : certificate;

    internal static X509Certificate2 Reimport(X509Certificate2 certificate)
    {
        using (certificate)
        {
            return X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), password: null);
        }
    }
}
