namespace StreamCoord.Security;

/// <summary>The client side of the SASL mechanism GSSAPI (RFC 4752), without a security layer. Pure.</summary>
/// <remarks>
/// Like Java's clients, it asks for no reply to its ticket. The server then responds with its offer at once, and the offer's signature
/// proves that it has the service's key.
/// </remarks>
public static class GssapiClient
{
    private const byte NoSecurityLayer = 1;

    /// <summary>Returns the client's second and last token, for the server's response to the first.</summary>
    /// <exception cref="SaslException">The server is not the ticket's service, or requires a security layer.</exception>
    public static byte[] Choose(IKerberosKey key, ReadOnlySpan<byte> offer) =>
        Open(key, offer) is [var layers, _, _, _] && (layers & NoSecurityLayer) != 0
            ? key.Wrap([NoSecurityLayer, 0, 0, 0])
            : throw new SaslException("The server requires a SASL security layer. Allow the quality of protection auth there.");

    private static byte[] Open(IKerberosKey key, ReadOnlySpan<byte> offer)
    {
        try
        {
            return key.Unwrap(offer);
        }
        catch (SaslException)
        {
            throw new SaslException("The server did not prove that it has the key of its Kerberos principal. Check its address.");
        }
    }
}
