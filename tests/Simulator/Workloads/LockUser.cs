using StreamCoord.Simulator.ZooKeeper;
using StreamCoord.TestSupport.Histories;
using StreamCoord.ZNodes;

namespace StreamCoord.Simulator.Workloads;

/// <summary>
/// Follows ZooKeeper's recipe for locks and elections. A lost event, or a create that takes effect after the client has looked for it,
/// would block the lock for good.
/// </summary>
internal sealed class LockUser(Cluster cluster, string name, List<SessionHistory> histories)
    : ZooKeeperWorkload(cluster, name, histories, pauseMs: 300)
{
    private const int SequenceDigits = 10;

    public override IEnumerable<(string Name, int Count)> Activity => [("locks", RoundCount)];

    protected override async Task RunRoundAsync()
    {
        ZooKeeperSession session;
        (string Path, Zxid Token)? own;
        string prefix = $"{NewValue()}-";
        do
        {
            session = await ConnectAsync();
            Client.LastAttempt = $"taking the lock as '{prefix}'";
            own = await TryAcquireAsync(session, prefix);
        } while (own is null || session.Connected is null);

        var hold = new Period(World.NowMs);
        session.History!.Locks.Add(new HeldLock(Lock, own.Value.Token, hold));
        await World.DelayAsync(World.Between(0, World.Pick(100, 1_000, 15_000)));
        hold.UntilMs = Math.Min(hold.UntilMs, World.NowMs);
        if (World.Chance(3))
        {
            session.Abandon();
        }
        while (await session.AwaitConnectedAsync() && await session.CallAsync(new Step(StepKind.Delete, own.Value.Path)) is null) { }
    }

    // Returns null if the connection was lost. The next attempt finds the znode by its prefix.
    private async Task<(string Path, Zxid Token)?> TryAcquireAsync(ZooKeeperSession session, string prefix)
    {
        while (await session.CallAsync(new Step(StepKind.GetChildren, Lock)) is { Results: [{ Children: { } children }] })
        {
            string[] line = [.. children.OrderBy(child => child[^SequenceDigits..], StringComparer.Ordinal)];
            int place = Array.FindIndex(line, child => child.StartsWith(prefix, StringComparison.Ordinal));
            string watched = place < 0 ? "" : $"{Lock}/{line[Math.Max(0, place - 1)]}";
            Reply? reply = await session.CallAsync(
                place < 0
                    ? Create($"{Lock}/{prefix}") with
                    {
                        IsEphemeral = true,
                        IsSequential = true,
                    }
                    : new Step(StepKind.GetData, watched) { Watches = place > 0 }
            );
            if (reply is null or { Error: ZNodeError.SessionExpired })
            {
                return null;
            }
            if (place == 0 && reply.Results is [{ Stat: { } stat }])
            {
                return (watched, stat.Czxid);
            }
            while (session.Watches.AwaitsChangeOf(watched) && !session.HasEnded)
            {
                await World.DelayAsync(20);
            }
        }
        return null;
    }
}
