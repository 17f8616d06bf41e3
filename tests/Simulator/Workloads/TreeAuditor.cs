using StreamCoord.TestSupport.Histories;

namespace StreamCoord.Simulator.Workloads;

/// <summary>Ends a history of ZooKeeper's clients, and has it checked. Run it after the others have ended.</summary>
internal sealed class TreeAuditor : ZooKeeperWorkload
{
    private readonly List<SessionHistory> _histories;

    public TreeAuditor(Cluster cluster, List<SessionHistory> histories)
        : base(cluster, "the auditor", histories, pauseMs: 0) => _histories = histories;

    public override IEnumerable<(string Name, int Count)> Activity =>
        [
            ("sessions", _histories.Count),
            ("resumed sessions", _histories.Sum(session => session.Connections.Count - 1)),
            ("znode calls", _histories.Sum(session => session.Calls.Count)),
            ("unknown outcomes", _histories.Sum(session => session.Calls.Count(call => call is { IsWrite: true, Reply: null }))),
            ("events", _histories.Sum(session => session.Received.OfType<Notification>().Count())),
        ];

    protected override Task PrepareAsync() => Task.CompletedTask;

    protected override Task RunRoundAsync() => Task.CompletedTask;

    protected override async Task CheckAsync()
    {
        foreach (string parent in (string[])[Members, Lock])
        {
            while ((await ListAsync(parent)).Count > 0)
            {
                Client.LastAttempt = $"waiting for the sessions that own the children of {parent} to expire";
                await World.DelayAsync(1_000);
            }
        }
        foreach (string parent in (string[])["/app", Journal])
        {
            await Task.WhenAll((await ListAsync(parent)).Select(child => AskAsync(() => new Step(StepKind.GetData, $"{parent}/{child}"))));
        }
        await base.CheckAsync();
        // The first violation that each checker finds.
        string[] violations = [.. ZooKeeperChecks.FindViolations(_histories).DistinctBy(violation => violation.Split(':')[0])];
        if (violations is not [])
        {
            World.Fail(string.Join('\n', violations));
        }
    }

    // A session that has synced sees everything. Another one may have replaced it since, which is why the two are compared.
    private async Task<IReadOnlyList<string>> ListAsync(string path)
    {
        while (true)
        {
            Reply synced = await AskAsync(() => new Step(StepKind.Sync, "/"));
            Reply listed = await AskAsync(() => new Step(StepKind.GetChildren, path));
            if (listed.Call.Session == synced.Call.Session)
            {
                return listed.Results[0].Children!;
            }
        }
    }
}
