using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace StreamCoord.TestSupport.Security;

/// <summary>A certificate with its key and its issuer, to build chains as companies have them.</summary>
public sealed class TestChain
{
    private TestChain(TestChain? issuer, string subject, bool isAuthority, bool isRsa, bool hasExpired, X509Extension[] extensions)
    {
        using AsymmetricAlgorithm key = isRsa ? RSA.Create(2048) : ECDsa.Create(ECCurve.NamedCurves.nistP256);
        (Issuer, KeyPem) = (issuer, key.ExportPkcs8PrivateKeyPem());
        var request = new CertificateRequest(new X500DistinguishedName(subject), new PublicKey(key), HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        names.AddDnsName("localhost");
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isAuthority, false, 0, critical: true));
        Array.ForEach(extensions, request.CertificateExtensions.Add);
        using AsymmetricAlgorithm signer = (issuer?.IsRsa ?? isRsa) ? RSA.Create() : ECDsa.Create();
        signer.ImportFromPem((issuer ?? this).KeyPem);
        IsRsa = isRsa;
        Certificate = request.Create(
            issuer?.Certificate.SubjectName ?? request.SubjectName,
            signer is RSA rsa
                ? X509SignatureGenerator.CreateForRSA(rsa, RSASignaturePadding.Pkcs1)
                : X509SignatureGenerator.CreateForECDsa((ECDsa)signer),
            DateTimeOffset.UnixEpoch.AddYears(50),
            DateTimeOffset.UnixEpoch.AddYears(hasExpired ? 51 : 120),
            // The same for the same subject, so that a forged certificate can look like the real one.
            SHA256.HashData(request.SubjectName.RawData)[..8]
        );
    }

    public X509Certificate2 Certificate { get; }

    public TestChain? Issuer { get; }

    public string KeyPem { get; }

    public string Pem => Certificate.ExportCertificatePem() + "\n";

    /// <summary>This certificate and its issuers, without the root.</summary>
    public string ChainPem => Pem + (Issuer?.Issuer is null ? "" : Issuer.ChainPem);

    private bool IsRsa { get; }

    public static TestChain SelfSigned(string subject, bool isAuthority = true) => new(null, subject, isAuthority, false, false, []);

    public TestChain Issue(
        string subject,
        bool isAuthority = false,
        bool isRsa = false,
        bool hasExpired = false,
        params X509Extension[] extensions
    ) => new(this, subject, isAuthority, isRsa, hasExpired, extensions);
}
