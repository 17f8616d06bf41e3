using StreamCoord.Client;
using StreamCoord.Events;
using StreamCoord.Grains.Cluster;
using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Apps;

/// <summary>Runs znode operations for the app whose call is being served, and throws their errors. One per silo; thread-safe.</summary>
internal sealed class AppZNodes(ICoordination tree, IClusterNodes nodes, Failover failover, TimeProvider time)
{
    private static readonly ZNodeCaller Anonymous = ZNodeCaller.Anonymous.Through(Origin.Grains);

    /// <summary>After this, a barrier asks again, because the sequencer may have moved.</summary>
    private static readonly TimeSpan BarrierWait = TimeSpan.FromSeconds(3);

    /// <summary>The identity of the current call's app.</summary>
    public static ZNodeCaller Caller => IdentityOf(OutsideCall.Current?.Access.Caller);

    public static ZNodeCaller IdentityOf(OutsideCaller? app) => app?.ZNodeCaller.Through(Origin.Grains) ?? Anonymous;

    public static ZNodeReply Require(ZNodeReply reply) => reply.IsOk ? reply : throw ZNodeException.Of(reply);

    public static ZNodeException Invalid(string message) => new(ZNodeError.BadArguments, message);

    /// <summary>
    /// Reads the current state. An app's calls for two znodes can pass through two silos, and a silo's replica can be behind. So in a
    /// cluster, each read first waits for what the sequencer has committed.
    /// </summary>
    public Task<ZNodeReply> ReadAsync(ReadOperation read, CancellationToken cancelled) =>
        nodes is LoneNode ? tree.RequestAsync(Caller, read) : ReadAfterBarrierAsync(read, cancelled);

    /// <summary>Writes once, after any attempts that were not executed. Returns a refusal instead of throwing it.</summary>
    public Task<ZNodeReply> WriteAsync(ZNodeCaller caller, WriteOperation write, CancellationToken cancelled) =>
        failover.ChangeAsync(() => tree.RequestAsync(caller, write), IsNotExecuted, cancelled);

    /// <summary>Returns the caller in a session, which this also renews.</summary>
    public async Task<ZNodeCaller> EnterAsync(SessionTicket? ticket, CancellationToken cancelled)
    {
        if (ticket is null)
        {
            return Caller;
        }
        var session = new SessionId(ticket.Id);
        Require(
            await failover.RepeatAsync(
                () => tree.ResumeSessionAsync(session, ticket.Password, timeoutMs: null).WaitOrAbandonAsync(BarrierWait, time, cancelled),
                reply => IsNotExecuted(reply) || reply.Error == ZNodeError.ConnectionLoss,
                cancelled
            )
        );
        return Caller with { Session = session };
    }

    private static bool IsNotExecuted(ZNodeReply reply) => reply.Error is ZNodeError.RequestTimeout or ZNodeError.ThrottledOp;

    private Task<ZNodeReply> ReadAfterBarrierAsync(ReadOperation read, CancellationToken cancelled) =>
        failover.RepeatAsync(
            async () =>
            {
                await tree.SyncAsync().WaitOrAbandonAsync(BarrierWait, time, cancelled);
                return await tree.RequestAsync(Caller, read);
            },
            _ => false,
            cancelled
        );
}
