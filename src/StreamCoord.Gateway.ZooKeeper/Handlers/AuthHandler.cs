using StreamCoord.Gateway.ZooKeeper.Connections;
using StreamCoord.Gateway.ZooKeeper.Dispatch;
using StreamCoord.Protocol.ZooKeeper;
using StreamCoord.Protocol.ZooKeeper.Messages;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.ZooKeeper.Handlers;

/// <summary>auth: authenticates the client for subsequent requests. On failure, replies with an error and closes the connection.</summary>
internal sealed class AuthHandler(UserLogins? logins = null) : BareHandler
{
    /// <inheritdoc/>
    public override OpCode OpCode => OpCode.Auth;

    /// <inheritdoc/>
    public override void Begin(ref JuteReader body, in RequestTicket ticket, RequestDispatcher line)
    {
        var packet = AuthPacket.Read(ref body);
        ZNodeError error = packet is { Scheme: { } scheme, Auth: { } auth } ? line.Prove(scheme, auth) : ZNodeError.AuthFailed;
        if (
            error == ZNodeError.Ok
            && logins is not null
            && packet is { Scheme: "digest", Auth: { } credentials }
            && !UserLogins.HasLogin(line.Caller)
        )
        {
            line.Unsubmitted = PassAsync(logins.LogInAsync(credentials, line), ticket, line);
        }
        else if (error == ZNodeError.Ok)
        {
            line.Pass(ticket);
        }
        else
        {
            line.RefuseAndEnd(ticket, error);
        }
    }

    /// <summary>Always 0, because the reply reflects no tree state.</summary>
    public override Zxid ZxidOf(ZNodeReply reply) => Zxid.Zero;

    private static async Task PassAsync(Task login, RequestTicket ticket, RequestDispatcher line)
    {
        await login;
        line.Pass(ticket);
    }
}
