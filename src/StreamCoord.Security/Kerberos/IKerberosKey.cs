namespace StreamCoord.Security;

/// <summary>The session key that the two sides of a login share. Not thread-safe.</summary>
public interface IKerberosKey : IDisposable
{
    /// <summary>Signs a message without encrypting it.</summary>
    /// <exception cref="SaslException">The ticket has expired.</exception>
    byte[] Wrap(ReadOnlySpan<byte> message);

    /// <summary>Returns the message that the other side has signed.</summary>
    /// <exception cref="SaslException">The signature is wrong.</exception>
    byte[] Unwrap(ReadOnlySpan<byte> token);
}
