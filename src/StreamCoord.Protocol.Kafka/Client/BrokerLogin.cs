using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using StreamCoord.Logins;
using StreamCoord.Mirrors;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;

namespace StreamCoord.Protocol.Kafka.Client;

/// <summary>Opens connections to the brokers of one cluster, with its TLS and SASL settings. Thread-safe.</summary>
internal sealed class BrokerLogin
{
    private readonly MirrorSource _source;
    private readonly ClusterRole _role;
    private readonly TimeProvider _time;
    private readonly ISaslLogin? _sasl;
    private readonly CertificateTrust _trust;
    private readonly SslStreamCertificateContext? _certificate;

    public BrokerLogin(MirrorSource source, ClusterRole role, TimeProvider time, KerberosInitiatorFactory? initiators)
    {
        (_source, _role, _time) = (source, role, time);
        try
        {
            _sasl = SaslLogins.Choose(source, role, time, initiators);
            _trust = PemCertificates.Trust(source.Authority);
            if ((source.Certificate ?? source.Key) is not null)
            {
                _certificate = PemCertificates.ReadOwn(source.Certificate, source.Key);
            }
        }
        catch (FormatException failure)
        {
            throw Invalid(failure.Message);
        }
        catch (Exception failure) when (failure is CryptographicException or ArgumentException)
        {
            throw Invalid($"The {role}'s certificates must be in PEM format, and the key unencrypted: {failure.Message}");
        }
    }

    public async Task<BrokerConnection> OpenAsync(Socket socket, DnsEndPoint broker, CancellationToken stop)
    {
        await socket.ConnectAsync(broker, stop).ConfigureAwait(false);
        Stream stream = new NetworkStream(socket, ownsSocket: true);
        SslStream? tls = _source.UsesTls || _source.Authority is not null || _certificate is not null ? new SslStream(stream) : null;
        var connection = new BrokerConnection(tls ?? stream, _role, _time);
        try
        {
            var options = new SslClientAuthenticationOptions { TargetHost = broker.Host, ClientCertificateContext = _certificate };
            await (tls?.AuthenticateAsClientAsync(_trust.Apply(options), stop) ?? Task.CompletedTask);
            await connection.NegotiateAsync(stop);
            if (connection.IsController)
            {
                throw Invalid(
                    $"The {_role}'s address {broker.Host}:{broker.Port} is the port of a KRaft controller. "
                        + "Give a broker's listener instead, as in a client's bootstrap.servers."
                );
            }
            await (_sasl is null ? Task.CompletedTask : LogInAsync(connection, _sasl, broker.Host, stop));
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <inheritdoc cref="ISaslLogin.Release"/>
    public void Release() => _sasl?.Release();

    private static KafkaClientException Invalid(string message) => new(ErrorCode.InvalidRequest, message);

    private async Task LogInAsync(BrokerConnection connection, ISaslLogin login, string host, CancellationToken stop)
    {
        string mechanism = login.Mechanism.Name();
        var offer = await connection.AskAsync<SaslHandshakeRequest, SaslHandshakeResponse>(new() { Mechanism = mechanism }, (1, 1), stop);
        if (offer.ErrorCode != 0)
        {
            throw SaslLogins.Failed(
                $"The {_role}'s listener does not offer {mechanism}. "
                    + $"Choose from: {string.Join(", ", offer.Mechanisms.DefaultIfEmpty("no login"))}."
            );
        }
        await login.RunAsync(host, StepAsync, stop);

        // The broker's message is dropped, because it could quote the credentials.
        async Task<byte[]?> StepAsync(byte[] token)
        {
            var response = await connection.AskAsync<SaslAuthenticateRequest, SaslAuthenticateResponse>(
                new() { AuthBytes = token },
                (0, 2),
                stop
            );
            connection.SessionLifetimeMs = response.SessionLifetimeMs;
            return response.ErrorCode == 0 ? response.AuthBytes.ToArray() : null;
        }
    }
}
