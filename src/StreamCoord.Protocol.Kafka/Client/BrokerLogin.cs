using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using StreamCoord.Mirrors;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;

namespace StreamCoord.Protocol.Kafka.Client;

/// <summary>Opens connections to the brokers of one cluster, with its TLS and SASL settings. Immutable.</summary>
internal sealed class BrokerLogin
{
    private readonly MirrorSource _source;
    private readonly ClusterRole _role;
    private readonly TimeProvider _time;
    private readonly SaslMechanism? _mechanism;
    private readonly X509ChainPolicy? _trust;
    private readonly SslStreamCertificateContext? _certificate;

    public BrokerLogin(MirrorSource source, ClusterRole role, TimeProvider time)
    {
        (_source, _role, _time) = (source, role, time);
        if ((source.Mechanism ?? source.User ?? source.Password) is not null)
        {
            _mechanism = SaslMechanisms.Find(source.Mechanism?.ToUpperInvariant() ?? "");
            if (_mechanism is null or SaslMechanism.OAuthBearer or SaslMechanism.Gssapi || source.User is null || source.Password is null)
            {
                throw Invalid("A login needs a user, a password, and the mechanism PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512.");
            }
        }
        try
        {
            if (source.Authority is { } authority)
            {
                _trust = new()
                {
                    TrustMode = X509ChainTrustMode.CustomRootTrust,
                    RevocationMode = X509RevocationMode.NoCheck,
                    DisableCertificateDownloads = true,
                };
                _trust.CustomTrustStore.AddRange(ReadCertificates(authority));
            }
            if ((source.Certificate ?? source.Key) is not null)
            {
                // Windows cannot use a key that was read from PEM until it has been through PKCS #12.
                using var leaf = X509Certificate2.CreateFromPem(source.Certificate, source.Key ?? source.Certificate);
                X509Certificate2 usable = X509CertificateLoader.LoadPkcs12(leaf.Export(X509ContentType.Pkcs12), null);
                _certificate = SslStreamCertificateContext.Create(usable, ReadCertificates(source.Certificate!), offline: true);
            }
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
        SslStream? tls = _source.UsesTls || _trust is not null || _certificate is not null ? new SslStream(stream) : null;
        var connection = new BrokerConnection(tls ?? stream, _role, _time);
        try
        {
            var options = new SslClientAuthenticationOptions
            {
                TargetHost = broker.Host,
                CertificateChainPolicy = _trust?.Clone(),
                ClientCertificateContext = _certificate,
            };
            await (tls?.AuthenticateAsClientAsync(options, stop) ?? Task.CompletedTask);
            await connection.NegotiateAsync(stop);
            if (connection.IsController)
            {
                throw Invalid(
                    $"The {_role}'s address {broker.Host}:{broker.Port} is the port of a KRaft controller. "
                        + "Give a broker's listener instead, as in a client's bootstrap.servers."
                );
            }
            await (_mechanism is { } mechanism ? LogInAsync(connection, mechanism, stop) : Task.CompletedTask);
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    private static X509Certificate2Collection ReadCertificates(string pem)
    {
        X509Certificate2Collection certificates = [];
        certificates.ImportFromPem(pem);
        return certificates.Count > 0 ? certificates : throw new CryptographicException("The text has no certificate.");
    }

    private static KafkaClientException Invalid(string message) => new(ErrorCode.InvalidRequest, message);

    private async Task LogInAsync(BrokerConnection connection, SaslMechanism mechanism, CancellationToken stop)
    {
        var offer = await connection.AskAsync<SaslHandshakeRequest, SaslHandshakeResponse>(
            new() { Mechanism = mechanism.Name() },
            (1, 1),
            stop
        );
        if (offer.ErrorCode != 0)
        {
            throw Refused(
                $"The {_role}'s listener does not offer {mechanism.Name()}. "
                    + $"Choose from: {string.Join(", ", offer.Mechanisms.DefaultIfEmpty("no login"))}."
            );
        }
        if (mechanism == SaslMechanism.Plain)
        {
            await StepAsync(Encoding.UTF8.GetBytes($"\0{_source.User}\0{_source.Password}"));
            return;
        }
        var scram = new ScramClient(mechanism, _source.User!, _source.Password!, RandomNumberGenerator.GetHexString(32));
        ReadOnlyMemory<byte> challenge = await StepAsync(scram.First());
        if (!scram.Verify((await StepAsync(scram.Final(challenge.Span))).Span))
        {
            throw Refused($"The {_role} did not prove that it knows the password. Check its address.");
        }

        // The broker's message is dropped, because it could quote the credentials.
        async Task<ReadOnlyMemory<byte>> StepAsync(byte[] token)
        {
            var response = await connection.AskAsync<SaslAuthenticateRequest, SaslAuthenticateResponse>(
                new() { AuthBytes = token },
                (0, 2),
                stop
            );
            connection.SessionLifetimeMs = response.SessionLifetimeMs;
            return response.ErrorCode == 0
                ? response.AuthBytes
                : throw Refused($"The {_role} refused the login. Check the user, the password and the mechanism.");
        }

        static KafkaClientException Refused(string message) => new(ErrorCode.SaslAuthenticationFailed, message);
    }
}
