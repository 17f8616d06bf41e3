using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace StreamCoord.Logins;

/// <summary>Reads certificates and keys as CAs hand them out. Throws <see cref="CryptographicException"/> if it cannot.</summary>
internal static class CertificateFiles
{
    /// <summary>Reads one or more certificates in PEM, or one in DER.</summary>
    public static X509Certificate2Collection ReadAll(byte[] content)
    {
        RefuseOtherFormats(content);
        if (IsBinary(content))
        {
            return [X509CertificateLoader.LoadCertificate(content)];
        }
        X509Certificate2Collection all = [];
        all.ImportFromPem(TextOf(content));
        return all.Count > 0
            ? all
            : throw new CryptographicException(
                TextOf(content).Contains("BEGIN TRUSTED CERTIFICATE", StringComparison.Ordinal)
                    ? "It has OpenSSL's trust settings. Remove them with 'openssl x509 -in FILE'."
                    : "It has no certificate in PEM format."
            );
    }

    /// <summary>Reads a certificate with its key and its chain, which may be in any order.</summary>
    /// <param name="content">The certificates in PEM or DER, or everything in PKCS #12.</param>
    /// <param name="key">The key in PEM; null if the content has it.</param>
    /// <param name="password">The password of the key or of the PKCS #12 content, if it has one.</param>
    public static SslStreamCertificateContext ReadOwn(byte[] content, byte[]? key, string? password = null)
    {
        if (key is null && IsBinary(content))
        {
            RefuseOtherFormats(content, takesStore: true);
            X509Certificate2Collection store = X509CertificateLoader.LoadPkcs12Collection(content, password);
            X509Certificate2 own = store.FirstOrDefault(each => each.HasPrivateKey)
                ?? throw new CryptographicException("It has no private key.");
            return SslStreamCertificateContext.Create(own, store, offline: true);
        }
        X509Certificate2Collection all = ReadAll(content);
        X509Certificate2 paired = Pair(all, TextOf(key ?? content), password);
        return SslStreamCertificateContext.Create(OperatingSystem.IsWindows() ? Reimport(paired) : paired, all, offline: true);
    }

    /// <summary>Reads all certificates that <see cref="ReadOwn"/> is given, including the root, which TLS does not send.</summary>
    internal static X509Certificate2Collection ReadChain(byte[] content, byte[]? key, string? password) =>
        key is null && IsBinary(content) ? X509CertificateLoader.LoadPkcs12Collection(content, password) : ReadAll(content);

    /// <summary>TLS on Windows cannot use a key that was read from PEM until it has been through PKCS #12.</summary>
    internal static X509Certificate2 Reimport(X509Certificate2 certificate)
    {
        using (certificate)
        {
            return X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), password: null);
        }
    }

    private static X509Certificate2 Pair(X509Certificate2Collection all, string key, string? password)
    {
        bool isEncrypted = key.Contains("BEGIN ENCRYPTED PRIVATE KEY", StringComparison.Ordinal);
        foreach (string certificate in all.Select(each => each.ExportCertificatePem()))
        {
            try
            {
                return isEncrypted
                    ? X509Certificate2.CreateFromEncryptedPem(certificate, key, password)
                    : X509Certificate2.CreateFromPem(certificate, key);
            }
            catch (Exception failure) when (failure is CryptographicException or ArgumentException)
            {
                // The key may belong to the next one.
            }
        }
        throw new CryptographicException(
            !key.Contains("PRIVATE KEY-----", StringComparison.Ordinal) ? "There is no private key in PEM format."
            : key.Contains("Proc-Type:", StringComparison.Ordinal)
                ? "The key has OpenSSL's old encryption. Convert it with 'openssl pkcs8 -topk8'."
            : !isEncrypted ? "The key belongs to none of the certificates, or is neither RSA nor ECDSA."
            : password is null ? "The key is encrypted, and no password is given."
            : "The key's password is wrong, or the key belongs to none of the certificates."
        );
    }

    private static void RefuseOtherFormats(byte[] content, bool takesStore = false)
    {
        X509ContentType type = IsBinary(content) ? X509Certificate2.GetCertContentType(content) : X509ContentType.Unknown;
        string? advice =
            content is [0xFE, 0xED, 0xFE, 0xED, ..]
                ? "It is a Java keystore. Print its certificates with 'keytool -list -rfc', "
                    + "or convert it with 'keytool -importkeystore -deststoretype pkcs12'."
            : type == X509ContentType.Pkcs12 && !takesStore ? "It is a PKCS #12 store. Convert it with 'openssl pkcs12 -nokeys -in FILE'."
            : type == X509ContentType.Pkcs7 ? "It is a PKCS #7 bundle. Convert it with 'openssl pkcs7 -print_certs -inform der -in FILE'."
            : content.AsSpan().StartsWith("-----BEGIN PKCS7"u8)
                ? "It is a PKCS #7 bundle. Convert it with 'openssl pkcs7 -print_certs -in FILE'."
            : null;
        if (advice is not null)
        {
            throw new CryptographicException(advice);
        }
    }

    // An ASN.1 sequence with a long length.
    private static bool IsBinary(byte[] content) => content is [0x30, >= 0x80, ..];

    // Files that were joined can have a byte order mark in the middle, or lack a line break. PEM's reader would skip those blocks.
    private static string TextOf(byte[] content)
    {
        using var reader = new StreamReader(new MemoryStream(content));
        return reader.ReadToEnd().Replace('\uFEFF', '\n').Replace("-----BEGIN", "\n-----BEGIN", StringComparison.Ordinal);
    }
}
