using StreamCoord.Simulator.ZooKeeper;
using StreamCoord.TestSupport.Histories;
using StreamCoord.ZNodes;

namespace StreamCoord.Simulator.Workloads;

/// <summary>A ZooKeeper client, which opens a new session whenever it has none.</summary>
internal abstract class ZooKeeperWorkload(Cluster cluster, string name, List<SessionHistory> histories, int pauseMs)
    : Workload(cluster, name, pauseMs)
{
    /// <summary>Its children are sequential, and never change.</summary>
    protected const string Journal = "/app/journal";

    /// <summary>The parents of ephemeral znodes.</summary>
    protected const string Members = "/app/members",
        Lock = "/app/lock";

    protected static readonly string[] Registers = ["/app/a", "/app/b", "/app/c"];

    private ZooKeeperSession? _session;
    private int _valueCount;

    protected override async Task PrepareAsync()
    {
        foreach (string path in (string[])["/app", Journal, Members, Lock, .. Registers])
        {
            await AskAsync(() => Create(path), ZNodeError.NodeExists);
        }
    }

    protected override Task CheckAsync() => _session?.CloseAsync() ?? Task.CompletedTask;

    protected Step Create(string path) => new(StepKind.Create, path, NewValue());

    protected string NewValue() => $"{Name} {++_valueCount}";

    /// <summary>Returns a session that is connected.</summary>
    protected async Task<ZooKeeperSession> ConnectAsync()
    {
        Client.LastAttempt = "connecting";
        while (_session is null || !await _session.AwaitConnectedAsync())
        {
            _session = new ZooKeeperSession(Client.Cluster, Name, histories);
        }
        return _session;
    }

    /// <summary>Retries, in any session, until the operation succeeds or fails with the expected error.</summary>
    protected async Task<Reply> AskAsync(Func<Step> step, ZNodeError expected = ZNodeError.Ok)
    {
        while (true)
        {
            Reply? reply = await (await ConnectAsync()).CallAsync(step());
            if (reply is { Error: not ZNodeError.SessionExpired })
            {
                Client.Require(reply.IsOk || reply.Error == expected, $"{reply}.");
                return reply;
            }
        }
    }
}
