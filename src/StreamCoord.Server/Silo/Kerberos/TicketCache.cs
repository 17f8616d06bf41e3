using System.Runtime.InteropServices;
using StreamCoord.Security;

namespace StreamCoord.Silo.Kerberos;

/// <summary>
/// A ticket cache in the memory of MIT's library. GSSAPI can fill one but not destroy it, so this owns it. Not thread-safe. Disposing it
/// does not block.
/// </summary>
internal sealed partial class TicketCache : SafeHandle
{
    private const string Library = "libkrb5.so.3";

    // The library's state, without which the cache cannot be destroyed.
    private readonly nint _context;

    private TicketCache(string name, nint context, nint cache)
        : base(0, ownsHandle: true)
    {
        (Name, _context) = (name, context);
        SetHandle(cache);
    }

    /// <summary>Identifies the cache in this process.</summary>
    public string Name { get; }

    public override bool IsInvalid => handle == 0;

    /// <summary>Blocks, because the library reads its configuration.</summary>
    /// <exception cref="SaslException">The configuration is invalid.</exception>
    public static TicketCache Create()
    {
        string name = $"MEMORY:streamcoord-{Guid.NewGuid():n}";
        int error = CreateContext(out nint context);
        if (error == 0)
        {
            if ((error = Resolve(context, name, out nint cache)) == 0)
            {
                return new TicketCache(name, context, cache);
            }
            FreeContext(context);
        }
        throw new SaslException($"The Kerberos library failed to start, with error {error}. Check the silo's krb5.conf.");
    }

    protected override bool ReleaseHandle()
    {
        int error = Destroy(_context, handle);
        FreeContext(_context);
        return error == 0;
    }

    [LibraryImport(Library, EntryPoint = "krb5_init_context")]
    private static partial int CreateContext(out nint context);

    [LibraryImport(Library, EntryPoint = "krb5_free_context")]
    private static partial void FreeContext(nint context);

    [LibraryImport(Library, EntryPoint = "krb5_cc_resolve", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Resolve(nint context, string name, out nint cache);

    [LibraryImport(Library, EntryPoint = "krb5_cc_destroy")]
    private static partial int Destroy(nint context, nint cache);
}
