using Orleans.Concurrency;
using StreamCoord.Client;
using StreamCoord.Grains.Cluster;
using StreamCoord.Memory;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Apps;

/// <summary>Runs apps' multis and sessions on this silo. A session lives in the tree, and belongs to no silo.</summary>
[Reentrant, SiloLocalPlacement, GrainType("app-tree")]
internal sealed class AppTreeGrain(AppZNodes znodes, ClusterIdentity identity, ClientLimits? limits = null) : AppGrain(limits), IZNodeTree
{
    public Task<IReadOnlyList<ZNodeReply>> Multi(
        IReadOnlyList<WriteOperation> operations,
        SessionTicket? session,
        CancellationToken cancellationToken
    ) =>
        RunAsync(
            async () =>
            {
                WriteOperation[] parts = [.. operations ?? throw AppZNodes.Invalid("The list of operations is null.")];
                Array.ForEach(parts, part => OperationCheck.Require(part, session));
                ZNodeCaller caller = await znodes.EnterAsync(session, cancellationToken);
                return AppZNodes.Require(await znodes.WriteAsync(caller, new MultiOperation(parts), cancellationToken)).Results ?? [];
            },
            cancellationToken
        );

    public Task<SessionTicket> OpenSession(TimeSpan timeout, CancellationToken cancellationToken) =>
        RunAsync(
            async () =>
            {
                var open = new OpenSessionOperation((int)Math.Clamp(timeout.TotalMilliseconds, 1, int.MaxValue), identity.NodeId);
                SessionGrant grant = AppZNodes.Require(await znodes.WriteAsync(AppZNodes.Caller, open, cancellationToken)).Session!;
                return new SessionTicket(grant.Session.Value, grant.Password.ToArray(), TimeSpan.FromMilliseconds(grant.TimeoutMs));
            },
            cancellationToken
        );

    public Task RenewOnce(SessionTicket session, CancellationToken cancellationToken) =>
        RunAsync(() => EnterAsync(session, cancellationToken), cancellationToken);

    public async Task CloseSession(SessionTicket session, CancellationToken cancellationToken)
    {
        try
        {
            await RunAsync(
                async () =>
                {
                    ZNodeCaller caller = await EnterAsync(session, cancellationToken);
                    return AppZNodes.Require(await znodes.WriteAsync(caller, new CloseSessionOperation(caller.Session), cancellationToken));
                },
                cancellationToken
            );
        }
        catch (ZNodeException refusal) when (refusal.Error == ZNodeError.SessionExpired)
        {
            // It has ended already.
        }
    }

    protected override Exception Unavailable(string message) => new ZNodeException(ZNodeError.ConnectionLoss, message);

    private Task<ZNodeCaller> EnterAsync(SessionTicket? session, CancellationToken cancelled) =>
        znodes.EnterAsync(session ?? throw AppZNodes.Invalid("The session is null."), cancelled);
}
