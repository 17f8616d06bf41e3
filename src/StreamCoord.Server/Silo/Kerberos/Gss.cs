using System.Runtime.InteropServices;
using System.Text;

namespace StreamCoord.Silo.Kerberos;

/// <summary>The functions of MIT's GSSAPI library (RFC 2744). The library is loaded by the first call.</summary>
internal static unsafe partial class Gss
{
    public const string Library = "libgssapi_krb5.so.2";
    public const string Missing = $"Kerberos needs Linux with MIT's {Library}. Install the package libgssapi-krb5-2 or krb5-libs";
    public const uint Complete = 0;
    public const int InitiateOnly = 1;
    public const int AcceptOnly = 2;
    public const uint IntegrityFlag = 32;
    public const uint AnonymousFlag = 64;

    private const int MajorStatus = 1;
    private const int MechanismStatus = 2;
    private const int MessageLengthMax = 400;

    /// <summary>1.2.840.113554.1.2.2. Naming it keeps out NTLM, and IAKERB, which would relay a client's messages to a KDC.</summary>
    public static ReadOnlySpan<byte> KerberosOid => [0x2a, 0x86, 0x48, 0x86, 0xf7, 0x12, 0x01, 0x02, 0x02];

    /// <summary>1.2.840.113554.1.2.1.4, for service@host, or for a service on any host.</summary>
    public static ReadOnlySpan<byte> ServiceOid => [0x2a, 0x86, 0x48, 0x86, 0xf7, 0x12, 0x01, 0x02, 0x01, 0x04];

    public static uint Import(string text, ReadOnlySpan<byte> kind, out uint minor, out nint name)
    {
        byte[] encoded = Encoding.UTF8.GetBytes(text);
        fixed (
            byte* bytes = encoded,
                oid = kind
        )
        {
            return ImportName(out minor, new(bytes, encoded.Length), new(oid, kind.Length), out name);
        }
    }

    /// <summary>Explains a failure. Call it on the thread that has failed, where the library keeps the details.</summary>
    public static string Explain(uint major, uint minor)
    {
        uint more = 0;
        _ = DisplayStatus(out _, minor == 0 ? major : minor, minor == 0 ? MajorStatus : MechanismStatus, null, ref more, out Buffer text);

        // The text can quote a name from an unverified ticket.
        return string.Concat(Encoding.UTF8.GetString(Take(text)).Take(MessageLengthMax).Where(each => !char.IsControl(each)));
    }

    /// <summary>Copies and frees a buffer that the library has filled.</summary>
    public static byte[] Take(Buffer buffer)
    {
        byte[] bytes = new ReadOnlySpan<byte>(buffer.Value, (int)buffer.Length).ToArray();
        _ = ReleaseBuffer(out _, ref buffer);
        return bytes;
    }

    /// <summary>Reads and frees a name.</summary>
    public static string TakeName(nint name)
    {
        _ = DisplayName(out _, name, out Buffer text, null);
        _ = ReleaseName(out _, ref name);
        return Encoding.UTF8.GetString(Take(text));
    }

    [LibraryImport(Library, EntryPoint = "gss_acquire_cred_from")]
    public static partial uint AcquireCredential(
        out uint minor,
        nint name,
        uint seconds,
        in OidSet mechanisms,
        int usage,
        in Store store,
        out nint credential,
        void* actualMechanisms,
        void* actualSeconds
    );

    [LibraryImport(Library, EntryPoint = "gss_set_neg_mechs")]
    public static partial uint SetNegotiable(out uint minor, nint credential, in OidSet mechanisms);

    [LibraryImport(Library, EntryPoint = "gss_release_cred")]
    public static partial uint ReleaseCredential(out uint minor, ref nint credential);

    [LibraryImport(Library, EntryPoint = "gss_accept_sec_context")]
    public static partial uint Accept(
        out uint minor,
        ref nint context,
        nint credential,
        in Buffer token,
        void* bindings,
        void* client,
        void* mechanism,
        out Buffer reply,
        out uint flags,
        void* seconds,
        void* delegated
    );

    [LibraryImport(Library, EntryPoint = "gss_init_sec_context")]
    public static partial uint Initiate(
        out uint minor,
        nint credential,
        ref nint context,
        nint service,
        in Oid mechanism,
        uint flags,
        uint seconds,
        void* bindings,
        void* reply,
        void* actualMechanism,
        out Buffer token,
        void* actualFlags,
        void* actualSeconds
    );

    [LibraryImport(Library, EntryPoint = "gss_import_name")]
    public static partial uint ImportName(out uint minor, in Buffer text, in Oid kind, out nint name);

    [LibraryImport(Library, EntryPoint = "gss_release_name")]
    public static partial uint ReleaseName(out uint minor, ref nint name);

    [LibraryImport(Library, EntryPoint = "gss_inquire_context")]
    public static partial uint Inquire(
        out uint minor,
        SafeHandle context,
        out nint client,
        out nint service,
        void* seconds,
        void* mechanism,
        void* flags,
        void* isInitiator,
        void* isOpen
    );

    [LibraryImport(Library, EntryPoint = "gss_wrap")]
    public static partial uint Wrap(
        out uint minor,
        SafeHandle context,
        int encrypts,
        uint quality,
        in Buffer message,
        void* isEncrypted,
        out Buffer token
    );

    [LibraryImport(Library, EntryPoint = "gss_unwrap")]
    public static partial uint Unwrap(
        out uint minor,
        SafeHandle context,
        in Buffer token,
        out Buffer message,
        void* isEncrypted,
        void* quality
    );

    [LibraryImport(Library, EntryPoint = "gss_delete_sec_context")]
    public static partial uint DeleteContext(out uint minor, ref nint context, void* token);

    [LibraryImport(Library, EntryPoint = "gss_display_status")]
    private static partial uint DisplayStatus(out uint minor, uint status, int kind, void* mechanism, ref uint more, out Buffer text);

    [LibraryImport(Library, EntryPoint = "gss_display_name")]
    private static partial uint DisplayName(out uint minor, nint name, out Buffer text, void* kind);

    [LibraryImport(Library, EntryPoint = "gss_release_buffer")]
    private static partial uint ReleaseBuffer(out uint minor, ref Buffer buffer);

    public readonly struct Buffer(byte* value, int length)
    {
        public readonly nuint Length = (nuint)length;
        public readonly byte* Value = value;
    }

    public readonly struct Oid(byte* elements, int length)
    {
        public readonly uint Length = (uint)length;
        public readonly byte* Elements = elements;
    }

    public readonly struct OidSet(Oid* elements, int count)
    {
        public readonly nuint Count = (nuint)count;
        public readonly Oid* Elements = elements;
    }

    /// <summary>Where a credential's files are: C strings that alternate between a key and its value.</summary>
    public readonly struct Store(byte** pairs, int count)
    {
        public readonly uint Count = (uint)count;
        public readonly byte** Pairs = pairs;
    }
}
