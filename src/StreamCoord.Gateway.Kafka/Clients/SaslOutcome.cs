namespace StreamCoord.Gateway.Kafka.Clients;

/// <summary>The result of processing a SASL token. Immutable.</summary>
/// <param name="Error"><see cref="ErrorCode.None"/> if the exchange continues or has succeeded.</param>
/// <param name="Message">The error message, or null.</param>
/// <param name="Token">The token to send to the client.</param>
internal sealed record SaslOutcome(ErrorCode Error, string? Message, byte[] Token)
{
    /// <summary>Whether a client without headers is sent a frame. It expects none after a failure, or after GSSAPI's last step.</summary>
    public bool HasToken { get; init; }
}
