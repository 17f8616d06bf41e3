using StreamCoord.Simulator.Kafka;
using StreamCoord.Simulator.ZooKeeper;
using StreamCoord.TestSupport.Histories;
using StreamCoord.ZNodes;

namespace StreamCoord.Simulator.Workloads;

/// <summary>Starts random calls without awaiting them. Meanwhile it may reconnect, close its session or be killed.</summary>
internal sealed class ZNodeUser(Cluster cluster, string name, List<SessionHistory> histories)
    : ZooKeeperWorkload(cluster, name, histories, pauseMs: 400)
{
    private const string Flag = "/app/flag";

    private readonly Dictionary<string, int> _versions = [];

    public override IEnumerable<(string Name, int Count)> Activity => [("bursts of znode calls", RoundCount)];

    private string Member => $"{Members}/{Name}";

    protected override async Task RunRoundAsync()
    {
        if (await MaybeMoveAwayAsync(new Route.Leader(IZNodeTreeGrain.TreeName, 0)) is { } moveBack && World.Chance(50))
        {
            World.Spawn(moveBack);
        }
        ZooKeeperSession session = await ConnectAsync();
        Client.LastAttempt = "a burst of calls";
        List<Task<Reply?>> calls = [];
        for (int left = World.Random.Next(1, World.Pick(4, 12)); left > 0; left--)
        {
            calls.Add(session.CallAsync(DrawCall()));
            await World.DelayAsync(World.Between(0, World.Pick(0, 3, 100)));
        }
        if (World.Chance(8))
        {
            World.Pick<Action>(session.Reconnect, session.Reconnect, session.Abandon, () => World.Spawn(session.CloseAsync))();
        }
        foreach (Reply reply in (await Task.WhenAll(calls)).OfType<Reply>())
        {
            if (reply.Results is [{ Stat: { } stat }, ..])
            {
                _versions[reply.Call.Steps[0].Path] = stat.Version;
            }
        }
        // A round counts as progress, so it must include a call that the leader has answered.
        await AskAsync(() => World.Chance(50) ? Append() : new Step(StepKind.Sync, "/"));
    }

    private Step Append() => Create($"{Journal}/entry-") with { IsSequential = true };

    private Step Set(string path) =>
        new(StepKind.SetData, path, NewValue()) { Version = World.Chance(30) ? _versions.GetValueOrDefault(path) : Step.AnyVersion };

    private Step Read(StepKind kind, params string[] paths) => new(kind, World.Pick(paths)) { Watches = World.Chance(60) };

    private Step[] DrawCall()
    {
        string register = World.Pick(Registers);
        return World.Random.Next(100) switch
        {
            < 25 => [Append()],
            < 35 => [Set(World.Pick(register, register, Flag))],
            < 42 => [Set(Registers[0]), Append(), Set(Registers[1])],
            < 45 => [Append(), new(StepKind.Check, register) { Version = _versions.GetValueOrDefault(register) }],
            < 49 => [Create(Flag)],
            < 53 => [Create(Member) with { IsEphemeral = true }],
            < 58 => [new(StepKind.Delete, World.Pick(Flag, Flag, Member))],
            < 76 => [Read(StepKind.GetData, register, register, Flag)],
            < 86 => [Read(StepKind.Exists, register, Flag, Member, Journal)],
            < 94 => [Read(StepKind.GetChildren, "/app", Members, Flag)],
            < 98 => [new(StepKind.Sync, "/")],
            _ =>
            [
                World.Chance(50)
                    ? new(StepKind.AddWatch, World.Pick(register, Flag, Members))
                    : new(StepKind.AddWatch, "/app") { IsRecursive = true },
            ],
        };
    }
}
