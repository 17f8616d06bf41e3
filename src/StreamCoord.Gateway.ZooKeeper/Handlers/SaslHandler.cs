using System.Buffers;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using StreamCoord.Gateway.ZooKeeper.Connections;
using StreamCoord.Gateway.ZooKeeper.Dispatch;
using StreamCoord.Protocol.ZooKeeper;
using StreamCoord.Protocol.ZooKeeper.Messages;
using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.ZooKeeper.Handlers;

/// <summary>
/// sasl: one step of DIGEST-MD5 or GSSAPI. ACLs refer to the authenticated user as <c>sasl:user</c>. On failure, replies with an error and
/// closes the connection.
/// </summary>
internal sealed partial class SaslHandler(ZooKeeperGatewayOptions options, ILogger<SaslHandler> logger, KerberosLogins? kerberos = null)
    : OperationHandler<SaslResponse>
{
    /// <summary>The SASL service name that ZooKeeper clients expect.</summary>
    private const string Service = "zookeeper";
    private const string Realm = "zk-sasl-md5";
    private const string Scheme = "sasl";
    private const int NonceBytes = 24;

    /// <inheritdoc/>
    public override OpCode OpCode => OpCode.Sasl;

    /// <inheritdoc/>
    public override void Begin(ref JuteReader body, in RequestTicket ticket, RequestDispatcher line)
    {
        var request = SaslRequest.Read(ref body);
        ReadOnlyMemory<byte> token = request.Token.GetValueOrDefault();

        // The client does not name its mechanism.
        if (line.Gssapi is not null || (line.Sasl is null && KerberosLogins.IsFirstToken(token.Span)))
        {
            line.Unsubmitted = StepGssapiAsync(token.ToArray(), ticket, line);
            return;
        }
        if (options.SaslUsers.Count == 0)
        {
            line.RefuseAndEnd(ticket, ZNodeError.AuthFailed);
            return;
        }
        try
        {
            line.Sasl ??= new DigestMd5Exchange(
                Service,
                Realm,
                Convert.ToBase64String(RandomNumberGenerator.GetBytes(NonceBytes)),
                options.SaslUsers
            );
            byte[] answer = line.Sasl.Step(token.Span);
            if (line.Sasl.AuthorizationId is { } user)
            {
                line.Add(options.Recognise([new AuthIdentity(Scheme, user)]));
                line.Sasl = null;
            }
            line.Pass(ticket, answer);
        }
        catch (SaslException failure)
        {
            LogFailed(logger, line.Caller.Session, failure.Message);
            line.RefuseAndEnd(ticket, ZNodeError.AuthFailed);
        }
    }

    /// <summary>Always 0, because the reply reflects no tree state.</summary>
    public override Zxid ZxidOf(ZNodeReply reply) => Zxid.Zero;

    /// <summary>Includes a null token: the Java client reads one even after an error, and disconnects if it is missing.</summary>
    public override int WriteRefusal(IBufferWriter<byte> output, in ReplyHeader header) =>
        JuteFrame.Write(output, header, new SaslResponse(null));

    /// <inheritdoc/>
    protected override SaslResponse Answer(ZNodeReply reply, object? note) => note is byte[] token ? new(token) : new(null);

    // The last token must be null. After an empty one, Java's client reports success and then sends nothing.
    private async Task StepGssapiAsync(byte[] token, RequestTicket ticket, RequestDispatcher line)
    {
        try
        {
            line.Gssapi ??= new GssapiExchange(
                kerberos ?? throw new SaslException("The client uses Kerberos, but the silo has no keytab. Set Kerberos:KeytabPath."),
                KerberosProtocol.ZooKeeper
            );
            byte[]? answer = await line.Gssapi.StepAsync(token);
            if (line.Gssapi.User is { } user)
            {
                line.Add(
                    options.Recognise([
                        new AuthIdentity(Scheme, user.ZNodeId!),
                        ZNodePrincipals.IdentityOf(user.Name ?? Principal.Anonymous.Name),
                    ])
                );
                line.Gssapi = null;
            }
            line.Pass(ticket, answer);
        }
        catch (SaslException failure)
        {
            LogFailed(logger, line.Caller.Session, failure.ForLog);
            line.RefuseAndEnd(ticket, ZNodeError.AuthFailed);
        }
    }

    [LoggerMessage(6115, LogLevel.Warning, "The client of session {Session} failed SASL authentication and was disconnected: {Reason}")]
    private static partial void LogFailed(ILogger logger, SessionId session, string reason);
}
