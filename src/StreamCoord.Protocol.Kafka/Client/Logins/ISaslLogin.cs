using StreamCoord.Security;

namespace StreamCoord.Protocol.Kafka.Client;

/// <summary>Sends a SASL token to a broker. Returns its response, or null if it has refused the login.</summary>
internal delegate Task<byte[]?> SaslStep(byte[] token);

/// <summary>Logs in with one mechanism and one set of credentials. Thread-safe.</summary>
internal interface ISaslLogin
{
    SaslMechanism Mechanism { get; }

    /// <summary>Exchanges the tokens on a connection that has agreed on the mechanism.</summary>
    /// <exception cref="KafkaClientException">The login failed.</exception>
    Task RunAsync(string host, SaslStep step, CancellationToken stop);

    /// <summary>Frees what the garbage collector would free late. Logins can continue.</summary>
    void Release() { }
}
