using System.Buffers;
using System.Net.Security;
using StreamCoord.Protocol.ZooKeeper;
using StreamCoord.Protocol.ZooKeeper.Client;
using StreamCoord.Protocol.ZooKeeper.Messages;
using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Cli.ZooKeeper;

/// <summary>Logs in to a ZooKeeper with the user's own ticket. Unlike a silo's Kerberos, this is not bound to MIT's library.</summary>
internal static class ZooKeeperKerberos
{
    /// <exception cref="ZooKeeperClientException">The login failed.</exception>
    public static async Task LogInAsync(ZooKeeperConnection connection, string service, CancellationToken stop)
    {
        string target = $"{service}/{connection.Server.Host}";
        try
        {
            using var login = new SystemLogin(target);
            byte[] offer = await SendAsync(connection, login.Begin(), stop);
            await SendAsync(connection, GssapiClient.Choose(login, offer), stop);
        }
        catch (SaslException failure)
        {
            throw new ZooKeeperClientException(
                isUnreachable: false,
                $"The Kerberos login at {target}, for {connection.Server}, failed. {failure.Message}"
            );
        }
    }

    private static async Task<byte[]> SendAsync(ZooKeeperConnection connection, byte[] token, CancellationToken stop) =>
        await connection.AskAsync<SaslRequest, SaslResponse>(OpCode.Sasl, [new(token)], stop) is [{ Error: ZNodeError.Ok } response]
            ? response.Record.Token.GetValueOrDefault().ToArray()
            : throw new SaslException("The server refused the ticket, and its log says why. Check that it has a keytab with that key.");

    private sealed class SystemLogin(string target) : IKerberosKey
    {
        private readonly NegotiateAuthentication _login = new(
            new NegotiateAuthenticationClientOptions
            {
                Package = "Kerberos",
                TargetName = target,
                RequiredProtectionLevel = ProtectionLevel.Sign,
            }
        );

        public byte[] Begin() =>
            _login.GetOutgoingBlob(ReadOnlySpan<byte>.Empty, out NegotiateAuthenticationStatusCode status) is { Length: > 0 } token
                ? token
                : throw new SaslException($"There is no ticket ({status}). Run kinit, and give the host name of the server's principal.");

        public byte[] Wrap(ReadOnlySpan<byte> message)
        {
            var token = new ArrayBufferWriter<byte>();
            return Require(_login.Wrap(message, token, requestEncryption: false, out _), token);
        }

        public byte[] Unwrap(ReadOnlySpan<byte> token)
        {
            var message = new ArrayBufferWriter<byte>();
            return Require(_login.Unwrap(token, message, out _), message);
        }

        public void Dispose() => _login.Dispose();

        private static byte[] Require(NegotiateAuthenticationStatusCode status, ArrayBufferWriter<byte> output) =>
            status == NegotiateAuthenticationStatusCode.Completed
                ? output.WrittenSpan.ToArray()
                : throw new SaslException($"The ticket cannot be used ({status}). Run kinit.");
    }
}
