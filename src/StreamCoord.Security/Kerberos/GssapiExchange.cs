namespace StreamCoord.Security;

/// <summary>The server side of the SASL mechanism GSSAPI (RFC 4752), without a security layer. One step at a time.</summary>
/// <remarks>
/// Invariant: <see cref="User"/> is set only after the client has signed a message with the ticket's session key. If the client leaves
/// before that, the garbage collector frees the ticket.
/// </remarks>
public sealed class GssapiExchange(KerberosLogins logins, KerberosProtocol protocol)
{
    private const byte NoSecurityLayer = 1;
    private const int ChoiceBytes = 4;

    private (KerberosUser User, IKerberosContext Context)? _accepted;
    private bool _hasOffered;
    private bool _hasEnded;

    /// <summary>The authenticated client; null until the last step has succeeded.</summary>
    public KerberosUser? User { get; private set; }

    /// <summary>Processes a client's token and returns the response, which is null after the last step.</summary>
    /// <exception cref="SaslException">Authentication failed.</exception>
    public async Task<byte[]?> StepAsync(ReadOnlyMemory<byte> token)
    {
        if (_hasEnded)
        {
            throw new SaslException("The exchange has ended.");
        }
        if (_accepted is not (var user, var context))
        {
            _accepted = (user, context) = await logins.AcceptAsync(protocol, token);
            // The client acknowledges the reply with an empty token. Java's clients ask for no reply.
            return context.Reply.IsEmpty ? Offer(context) : context.Reply.ToArray();
        }
        if (!_hasOffered)
        {
            return Offer(context);
        }
        _hasEnded = true;
        using (context)
        {
            // An authorization id may follow. Clients disagree on it, and it never changes who the user is.
            User =
                token.Length <= KerberosLogins.TokenBytesMax
                && context.Unwrap(token.Span) is [NoSecurityLayer, ..] and { Length: >= ChoiceBytes }
                    ? user
                    : throw new SaslException(
                        "The client wants a SASL security layer. Set its quality of protection to auth, and use TLS."
                    );
        }
        return null;
    }

    // The offered layers, and three bytes for the largest message of such a layer.
    private byte[] Offer(IKerberosContext context)
    {
        _hasOffered = true;
        return context.Wrap([NoSecurityLayer, 0, 0, 0]);
    }
}
