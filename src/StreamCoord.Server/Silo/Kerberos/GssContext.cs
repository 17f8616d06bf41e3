using System.Text;
using StreamCoord.Security;

namespace StreamCoord.Silo.Kerberos;

/// <summary>The files that the library needs to check a ticket.</summary>
internal sealed record GssFiles(string Keytab, string ReplayCache)
{
    public const string ReplayCacheName = "kerberos-replays";
}

/// <summary>A ticket that the system's GSSAPI has accepted. Owns the native context.</summary>
internal sealed unsafe class GssContext : GssKey, IKerberosContext
{
    private GssContext(nint context)
        : base(context) { }

    public string Client { get; private set; } = "";

    public string Service { get; private set; } = "";

    public ReadOnlyMemory<byte> Reply { get; private set; }

    // 1.3.6.1.5.5.2.
    private static ReadOnlySpan<byte> SpnegoOid => [0x2b, 0x06, 0x01, 0x05, 0x05, 0x02];

    /// <summary>Reads the keytab. Blocks.</summary>
    /// <exception cref="IOException">It is missing, unreadable or empty.</exception>
    public static void Check(GssFiles files)
    {
        nint credential = Acquire(files, isNegotiated: false);
        _ = Gss.ReleaseCredential(out _, ref credential);
    }

    /// <summary>Checks a client's first token with the keys that the keytab has now. Blocks.</summary>
    /// <exception cref="IOException">The keytab is missing, unreadable or empty.</exception>
    /// <exception cref="SaslException">The ticket is refused.</exception>
    public static GssContext Accept(GssFiles files, ReadOnlySpan<byte> token, bool isNegotiated, string? service = null)
    {
        SaslException? refusal = null;
        // Without a name, the library reports the first entry whose key fits. Active Directory gives all names of an account one key.
        if (service is not null && Gss.Import(service, Gss.ServiceOid, out _, out nint name) == Gss.Complete)
        {
            try
            {
                return Accept(Acquire(files, isNegotiated, name), token);
            }
            catch (Exception failure) when (failure is IOException or SaslException)
            {
                // The other keys tell which service the ticket is for, and serve a principal without a host.
                refusal = failure as SaslException;
            }
            finally
            {
                _ = Gss.ReleaseName(out _, ref name);
            }
        }
        try
        {
            return Accept(Acquire(files, isNegotiated), token);
        }
        catch (SaslException) when (refusal is not null)
        {
            // The second attempt may only have been refused as a replay of the first.
            throw refusal;
        }
    }

    // Releases the credential.
    private static GssContext Accept(nint credential, ReadOnlySpan<byte> token)
    {
        (nint native, uint major, uint minor, uint flags, Gss.Buffer reply) = (0, 0, 0, 0, default);
        fixed (byte* bytes = token)
        {
            major = Gss.Accept(
                out minor,
                ref native,
                credential,
                new(bytes, token.Length),
                null,
                null,
                null,
                out reply,
                out flags,
                null,
                null
            );
        }
        // Kerberos needs one step. A client that wants more has proposed another mechanism.
        string? refusal =
            major != Gss.Complete ? Gss.Explain(major, minor)
            : (flags & Gss.AnonymousFlag) != 0 ? "The ticket is anonymous."
            : null;
        _ = Gss.ReleaseCredential(out _, ref credential);
        var context = new GssContext(native) { Reply = Gss.Take(reply) };
        try
        {
            if (refusal is not null)
            {
                throw Refuse(refusal);
            }
            Require(Gss.Inquire(out minor, context, out nint client, out nint service, null, null, null, null, null), minor);
            (context.Client, context.Service) = (Gss.TakeName(client), Gss.TakeName(service));
            return context;
        }
        catch (SaslException)
        {
            context.Dispose();
            throw;
        }
    }

    // Without a name, the credential has every key of the keytab.
    private static nint Acquire(GssFiles files, bool isNegotiated, nint name = 0)
    {
        fixed (
            byte* kerberos = Gss.KerberosOid,
                spnego = SpnegoOid,
                keytabKey = "keytab\0"u8,
                keytab = Encoding.UTF8.GetBytes($"FILE:{files.Keytab}\0"),
                cacheKey = "rcache\0"u8,
                cache = Encoding.UTF8.GetBytes($"file2:{files.ReplayCache}\0")
        )
        {
            Gss.Oid* mechanisms = stackalloc Gss.Oid[] { new(kerberos, Gss.KerberosOid.Length), new(spnego, SpnegoOid.Length) };
            byte** pairs = stackalloc byte*[] { keytabKey, keytab, cacheKey, cache };
            uint major = Gss.AcquireCredential(
                out uint minor,
                name,
                uint.MaxValue,
                new(mechanisms, isNegotiated ? 2 : 1),
                Gss.AcceptOnly,
                new(pairs, 2),
                out nint credential,
                null,
                null
            );
            if (major == Gss.Complete && isNegotiated)
            {
                major = Gss.SetNegotiable(out minor, credential, new(mechanisms, 1));
            }
            if (major == Gss.Complete)
            {
                return credential;
            }
            string cause = Gss.Explain(major, minor);
            _ = Gss.ReleaseCredential(out _, ref credential);
            throw new IOException(cause);
        }
    }
}
