using System.Text;
using StreamCoord.Security;

namespace StreamCoord.Silo.Kerberos;

/// <summary>Begins a login through the system's GSSAPI.</summary>
internal static unsafe class GssClient
{
    // 1.2.840.113554.1.2.2.1, for name@REALM.
    private static ReadOnlySpan<byte> PrincipalOid => [0x2a, 0x86, 0x48, 0x86, 0xf7, 0x12, 0x01, 0x02, 0x02, 0x01];

    /// <summary>
    /// Returns the first token. Blocks while the library requests the tickets that the cache lacks, or that are due for renewal. The keytab
    /// and the cache are always named, so the library never falls back on those of the process.
    /// </summary>
    /// <exception cref="SaslException">There is no ticket.</exception>
    public static (byte[] Token, IKerberosKey Key) Initiate(string principal, string keytabPath, string cacheName, string service)
    {
        (nint client, nint server, nint credential) = (0, 0, 0);
        try
        {
            client = Import(principal, PrincipalOid);
            server = Import(service, Gss.ServiceOid);
            credential = Acquire(client, keytabPath, cacheName);
            return Initiate(credential, server);
        }
        finally
        {
            _ = Gss.ReleaseCredential(out _, ref credential);
            _ = Gss.ReleaseName(out _, ref server);
            _ = Gss.ReleaseName(out _, ref client);
        }
    }

    private static nint Import(string text, ReadOnlySpan<byte> kind)
    {
        uint major = Gss.Import(text, kind, out uint minor, out nint name);
        return major == Gss.Complete ? name : throw Failed(major, minor, "Check the names, and the silo's krb5.conf.");
    }

    private static nint Acquire(nint client, string keytabPath, string cacheName)
    {
        fixed (
            byte* kerberos = Gss.KerberosOid,
                keytabKey = "client_keytab\0"u8,
                keytab = Encoding.UTF8.GetBytes($"FILE:{keytabPath}\0"),
                cacheKey = "ccache\0"u8,
                cache = Encoding.UTF8.GetBytes($"{cacheName}\0")
        )
        {
            var mechanism = new Gss.Oid(kerberos, Gss.KerberosOid.Length);
            byte** pairs = stackalloc byte*[] { keytabKey, keytab, cacheKey, cache };
            uint major = Gss.AcquireCredential(
                out uint minor,
                client,
                uint.MaxValue,
                new(&mechanism, 1),
                Gss.InitiateOnly,
                new(pairs, 2),
                out nint credential,
                null,
                null
            );
            return major == Gss.Complete
                ? credential
                : throw Failed(major, minor, "Check that the keytab has the current keys, and that each silo's krb5.conf names the KDC.");
        }
    }

    private static (byte[] Token, IKerberosKey Key) Initiate(nint credential, nint server)
    {
        fixed (byte* kerberos = Gss.KerberosOid)
        {
            nint native = 0;
            uint major = Gss.Initiate(
                out uint minor,
                credential,
                ref native,
                server,
                new(kerberos, Gss.KerberosOid.Length),
                Gss.IntegrityFlag,
                seconds: 0,
                null,
                null,
                null,
                out Gss.Buffer token,
                null,
                null
            );
            SaslException? failure =
                major == Gss.Complete ? null : Failed(major, minor, "Check the service name, and the host names of the brokers.");
            (byte[] first, var key) = (Gss.Take(token), new GssKey(native));
            if (failure is not null)
            {
                key.Dispose();
                throw failure;
            }
            return (first, key);
        }
    }

    private static SaslException Failed(uint major, uint minor, string remedy) =>
        new($"There is no ticket: {Gss.Explain(major, minor).TrimEnd('.')}. {remedy}");
}
