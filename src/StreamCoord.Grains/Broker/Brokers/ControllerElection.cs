using System.Globalization;
using System.Text;
using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Brokers;

/// <summary>
/// Elects the controller. The silo that creates the ephemeral /controller wins, and increments /controller_epoch in the same transaction.
/// Not thread-safe.
/// </summary>
internal sealed partial class ControllerElection(
    ServiceTree tree,
    Controller controller,
    ClusterIdentity identity,
    TimeProvider time,
    ILogger<ControllerElection> logger
)
{
    private const int AttemptsMax = 5;

    private readonly ZNodeDamage _damage = new();

    // The transaction in which this silo created /controller; zero if it is not the controller.
    private Zxid _won;

    /// <summary>
    /// Resigns if this silo has lost /controller, and runs for election if there is no controller. Completes when the election is decided.
    /// </summary>
    /// <param name="caller">The service, with this silo's session.</param>
    public async Task StandAsync(ZNodeCaller caller)
    {
        for (int attempt = 0; attempt < AttemptsMax; attempt++)
        {
            ZNodeReply present = await tree.RequestAsync(ZNodeCaller.Service, new ExistsOperation(BrokerPaths.Controller));
            if (present.IsOk && present.Stat!.Value.Czxid == _won)
            {
                return;
            }
            Resign();
            if (present.IsOk && present.Stat!.Value.EphemeralOwner == caller.Session)
            {
                await ResumeAsync(present.Stat.Value.Czxid);
            }
            if (present.IsOk || await TryWinAsync(caller))
            {
                return;
            }
        }
    }

    /// <summary>Stops acting as the controller. /controller is deleted when the session ends.</summary>
    public void Resign()
    {
        controller.End();
        _won = Zxid.Zero;
    }

    private async Task<bool> TryWinAsync(ZNodeCaller caller)
    {
        ZNodeReply before = await tree.RequestAsync(ZNodeCaller.Service, new GetDataOperation(BrokerPaths.ControllerEpoch));
        int epoch = 1 + (before.IsOk ? ReadEpoch(before) : 0);
        byte[] text = Encoding.ASCII.GetBytes(epoch.ToString(CultureInfo.InvariantCulture));
        ZNodeReply reply = await tree.RequestAsync(
            caller,
            new MultiOperation([
                new CreateOperation(
                    BrokerPaths.Controller,
                    ControllerNode.Write(identity.NodeId, time.GetUtcNow().ToUnixTimeMilliseconds()),
                    AclEntry.ReadOnly,
                    CreateMode.Ephemeral
                ),
                before.IsOk
                    ? new SetDataOperation(BrokerPaths.ControllerEpoch, text, before.Stat!.Value.Version)
                    : new CreateOperation(BrokerPaths.ControllerEpoch, text, AclEntry.ReadOnly),
            ])
        );
        if (reply.Error is ZNodeError.NodeExists or ZNodeError.BadVersion or ZNodeError.NoNode)
        {
            return false;
        }
        if (!reply.IsOk)
        {
            throw new TreeRefusedException($"The controller could not be elected: {reply.Error}: {reply.Message}");
        }
        Begin(reply.Zxid, new ControllerTerm(epoch, before.IsOk ? before.Stat!.Value.Version + 1 : 0));
        return true;
    }

    // This silo has won with a write that got no response. No other can win while its session lasts.
    private async Task ResumeAsync(Zxid won)
    {
        ZNodeReply epoch = await tree.RequestAsync(ZNodeCaller.Service, new GetDataOperation(BrokerPaths.ControllerEpoch));
        if (epoch.Stat is { } stat && stat.Mzxid == won)
        {
            Begin(won, new ControllerTerm(ReadEpoch(epoch), stat.Version));
        }
    }

    private void Begin(Zxid won, ControllerTerm term)
    {
        _won = won;
        LogWon(logger, identity.NodeId, term.Epoch);
        controller.Begin(term);
    }

    private int ReadEpoch(ZNodeReply node)
    {
        if (
            int.TryParse(
                Encoding.ASCII.GetString((node.Data ?? default).Span),
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out int epoch
            )
            && epoch < int.MaxValue
        )
        {
            return epoch;
        }
        if (_damage.IsNew(BrokerPaths.ControllerEpoch, node.Stat!.Value.Mzxid))
        {
            LogDamaged(logger, BrokerPaths.ControllerEpoch);
        }
        return 0;
    }

    [LoggerMessage(
        2532,
        LogLevel.Warning,
        "The znode {Path} contains invalid data and will be overwritten. The controller epoch restarts at 1."
    )]
    private static partial void LogDamaged(ILogger logger, string path);

    [LoggerMessage(2531, LogLevel.Information, "Node {Node} is the controller, with epoch {Epoch}.")]
    private static partial void LogWon(ILogger logger, NodeId node, int epoch);
}
