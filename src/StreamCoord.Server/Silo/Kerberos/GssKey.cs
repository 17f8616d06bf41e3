using System.Runtime.InteropServices;
using StreamCoord.Security;

namespace StreamCoord.Silo.Kerberos;

/// <summary>The session key of an established context of the system's GSSAPI. Owns the native context.</summary>
internal unsafe class GssKey : SafeHandle, IKerberosKey
{
    public GssKey(nint context)
        : base(0, ownsHandle: true) => SetHandle(context);

    public override bool IsInvalid => handle == 0;

    public byte[] Wrap(ReadOnlySpan<byte> message)
    {
        fixed (byte* bytes = message)
        {
            Require(Gss.Wrap(out uint minor, this, encrypts: 0, quality: 0, new(bytes, message.Length), null, out Gss.Buffer token), minor);
            return Gss.Take(token);
        }
    }

    public byte[] Unwrap(ReadOnlySpan<byte> token)
    {
        fixed (byte* bytes = token)
        {
            uint major = Gss.Unwrap(out uint minor, this, new(bytes, token.Length), out Gss.Buffer output, null, null);
            // A token that is out of sequence fails, but still has an output to free.
            byte[] message = Gss.Take(output);
            Require(major, minor);
            return message;
        }
    }

    protected static SaslException Refuse(string cause) =>
        new("The Kerberos ticket was refused. The silo's log says why.") { Cause = cause };

    protected static void Require(uint major, uint minor)
    {
        if (major != Gss.Complete)
        {
            throw Refuse(Gss.Explain(major, minor));
        }
    }

    protected override bool ReleaseHandle() => Gss.DeleteContext(out _, ref handle, null) == Gss.Complete;
}
