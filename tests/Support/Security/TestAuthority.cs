using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace StreamCoord.TestSupport.Security;

/// <summary>A certificate authority for tests. Those with the same name have the same key, so give a stranger another name.</summary>
public sealed class TestAuthority : IDisposable
{
    private static readonly DateTimeOffset From = DateTimeOffset.UnixEpoch.AddYears(50);
    private static readonly DateTimeOffset To = DateTimeOffset.UnixEpoch.AddYears(120);
    private static readonly ConcurrentDictionary<(string Authority, long Serial), byte[]> Keys = new();

    private readonly X509Certificate2 _own;
    private long _serial;

    public TestAuthority(string name = "CN=Test Authority")
    {
        using RSA key = KeyOf(name, serial: 0);
        var request = new CertificateRequest(name, key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: true, false, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, critical: true));
        _own = request.CreateSelfSigned(From, To);
    }

    /// <summary>The CA certificate, in PEM format.</summary>
    public string Pem => _own.ExportCertificatePem();

    /// <summary>Where the issued certificates say that the CA's own can be downloaded; null for nowhere.</summary>
    public string? Url { get; init; }

    /// <summary>Issues and returns a certificate for the loopback address, and writes it and its key as PEM files.</summary>
    /// <param name="subject">The certificate's subject.</param>
    /// <param name="certificatePath">The certificate file to write.</param>
    /// <param name="keyPath">The key file to write.</param>
    /// <param name="until">The expiry time. By default, the certificate outlasts any test.</param>
    public X509Certificate2 Issue(string subject, string certificatePath, string keyPath, DateTimeOffset? until = null)
    {
        long serial = Interlocked.Increment(ref _serial);
        using RSA key = KeyOf(_own.Subject, serial);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        names.AddDnsName("localhost");
        request.CertificateExtensions.Add(names.Build());
        if (Url is not null)
        {
            request.CertificateExtensions.Add(new X509AuthorityInformationAccessExtension(ocspUris: null, [Url]));
        }
        X509Certificate2 issued = request.Create(_own, From, until ?? To, BitConverter.GetBytes(serial));
        File.WriteAllText(keyPath, key.ExportPkcs8PrivateKeyPem());
        File.WriteAllText(certificatePath, issued.ExportCertificatePem());
        return issued;
    }

    public void Dispose() => _own.Dispose();

    // Generating a key takes longer than most tests.
    private static RSA KeyOf(string authority, long serial)
    {
        var key = RSA.Create(2048);
        key.ImportRSAPrivateKey(Keys.GetOrAdd((authority, serial), _ => key.ExportRSAPrivateKey()), out _);
        return key;
    }
}
