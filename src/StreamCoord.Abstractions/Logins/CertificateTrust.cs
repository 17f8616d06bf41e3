using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace StreamCoord.Logins;

/// <summary>Checks the certificate of a TLS peer, for every listener and client. Immutable.</summary>
/// <remarks>
/// As in Java, any trusted certificate ends a chain: a root, an issuing CA or the peer's own. .NET alone accepts only a root. It would also
/// block a thread to download a missing issuer from a URL that the peer has chosen.
/// </remarks>
/// <param name="trusted">The only certificates to trust; null for the CAs of the system.</param>
internal sealed class CertificateTrust(X509Certificate2Collection? trusted)
{
    private const X509ChainStatusFlags Unrooted = X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;

    /// <summary>Whether to download a missing issuer, as a browser does. Only for a web server that the operator has chosen.</summary>
    internal bool DownloadsIssuers { get; init; }

    /// <summary>Trusts the certificates in a file, or the CAs of the system for null.</summary>
    public static CertificateTrust Load(string? path) => new(path is null ? null : CertificateFiles.ReadAll(File.ReadAllBytes(path)));

    /// <summary>Makes a client check its server.</summary>
    /// <param name="options">The options to change and return.</param>
    /// <param name="refused">Is told why the server is refused. Without it, the handshake's exception says so.</param>
    public SslClientAuthenticationOptions Apply(SslClientAuthenticationOptions options, Action<SslPolicyErrors, string>? refused = null)
    {
        options.CertificateChainPolicy = CreatePolicy();
        options.RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
        {
            string? fault = FindFault(certificate, chain, errors);
            if (fault is null && errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch))
            {
                (fault, errors) = (
                    $"The certificate {certificate!.Subject} does not have the name '{(sender as SslStream)?.TargetHostName}'.",
                    SslPolicyErrors.RemoteCertificateNameMismatch
                );
            }
            if (fault is not null)
            {
                (refused ?? throw new AuthenticationException(fault))(errors, fault);
            }
            return fault is null;
        };
        return options;
    }

    /// <summary>Makes a server ask for a client's certificate, and check it.</summary>
    /// <param name="options">The options to change.</param>
    /// <param name="isRequired">Whether a client without a certificate is refused.</param>
    /// <param name="refused">Is told why the client is refused.</param>
    public void AskClients(SslServerAuthenticationOptions options, bool isRequired, Action<string> refused)
    {
        // A resumed session has only the client's own certificate, so a chain with an intermediate CA could not be checked again.
        (options.ClientCertificateRequired, options.AllowTlsResume, options.CertificateChainPolicy) = (true, false, CreatePolicy());
        options.RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
        {
            string? fault = certificate is null && !isRequired ? null : FindFault(certificate, chain, errors);
            if (fault is not null)
            {
                refused(fault);
            }
            return fault is null;
        };
    }

    private static string Describe(X509Certificate2 certificate, X509ChainStatus fault) =>
        fault.Status switch
        {
            X509ChainStatusFlags.NotTimeValid =>
                $"is only valid from {certificate.NotBefore.ToUniversalTime():u} to {certificate.NotAfter.ToUniversalTime():u}",
            X509ChainStatusFlags.NotValidForUsage => "has a key usage that excludes this side of a TLS connection",
            _ => $"is invalid: {fault.StatusInformation.Trim().TrimEnd('.')}",
        };

    private X509ChainPolicy CreatePolicy()
    {
#pragma warning disable RS0030 // This is the replacement that the ban names.
        var policy = new X509ChainPolicy { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = !DownloadsIssuers };
#pragma warning restore RS0030
        if (trusted is not null)
        {
            policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            policy.CustomTrustStore.AddRange(trusted);
        }
        return policy;
    }

    // The platform has checked each element's signature, dates and constraints, also in a chain that reaches no trusted root.
    private string? FindFault(X509Certificate? shown, X509Chain? chain, SslPolicyErrors errors)
    {
        if (shown is null)
        {
            return "No certificate was sent.";
        }
        if (!errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors))
        {
            return null;
        }
        string issuer = shown.Issuer;
        foreach ((int depth, X509ChainElement element) in chain?.ChainElements.Index() ?? [])
        {
            X509Certificate2 certificate = element.Certificate;
            if (Array.FindAll(element.ChainElementStatus, each => (each.Status & ~Unrooted) != 0) is [var fault, ..])
            {
                string whose = depth == 0 ? "" : $"comes from {certificate.Subject}, which ";
                return $"The certificate {shown.Subject} {whose}{Describe(certificate, fault)}.";
            }
            // Not Equals, which compares only the issuer and the serial number.
            if (trusted?.Any(each => each.RawDataMemory.Span.SequenceEqual(certificate.RawDataMemory.Span)) == true)
            {
                return null;
            }
            issuer = certificate.Issuer;
        }
        return $"The certificate {shown.Subject} comes from {issuer}, which is not trusted.";
    }
}
