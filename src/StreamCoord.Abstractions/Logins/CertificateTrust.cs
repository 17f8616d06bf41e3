using System.Security.Cryptography.X509Certificates;

namespace StreamCoord.Logins;

/// <summary>How the certificate of a TLS peer is checked.</summary>
public static class CertificateTrust
{
    /// <summary>
    /// Creates a policy that uses no network. By default, .NET blocks a thread to download a missing issuer from a URL in the certificate,
    /// which the peer chooses before it is trusted.
    /// </summary>
    /// <param name="authorities">The only CAs to trust; null for those of the system.</param>
    public static X509ChainPolicy CreatePolicy(X509Certificate2Collection? authorities)
    {
#pragma warning disable RS0030 // This is the replacement that the ban names.
        var policy = new X509ChainPolicy { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };
#pragma warning restore RS0030
        if (authorities is not null)
        {
            policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            policy.CustomTrustStore.AddRange(authorities);
        }
        return policy;
    }

    /// <summary>Like <see cref="CreatePolicy"/>, with the CAs in a PEM file.</summary>
    /// <param name="path">The file; null for the CAs of the system.</param>
    public static X509ChainPolicy LoadPolicy(string? path)
    {
        X509Certificate2Collection? authorities = path is null ? null : [];
        authorities?.ImportFromPemFile(path!);
        return CreatePolicy(authorities);
    }
}
