using StreamCoord.Client;
using StreamCoord.Events;
using StreamCoord.Simulator.Kafka;
using StreamCoord.TestSupport.Histories;
using StreamCoord.Topics;
using StreamCoord.Undo;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Simulator.Apps;

/// <summary>Changes a subtree and undoes deletions in it, which a change topic and the watch of another app follow.</summary>
internal sealed class ChangeFollower(Cluster cluster) : AppWorkload(cluster, "changes", pauseMs: 100)
{
    private const string Root = "/changes";

    private readonly List<Change> _done = [];

    // The events of each session's watch, which owes the changes after its zxid.
    private readonly List<(Zxid After, List<Change> Events)> _watches = [];
    private int _returnedCount;

    public override IEnumerable<(string Name, int Count)> Activity =>
        [("followed changes", _watches.Sum(watch => watch.Events.Count)), ("returned subtrees", _returnedCount)];

    protected override async Task PrepareAsync()
    {
        await RepeatAsync(async app => await (await OpenSessionAsync(app)).EnsurePathAsync(Root));
        await Client.CreateTopicAsync(Name, partitionCount: 1, (TopicConfigs.ZNodesPath, Root));
        // Changes before the first record would be part of the subtree's content.
        while (await Client.FindEndAsync(new(Name, 0)) == 0)
        {
            await World.DelayAsync(200);
        }
        World.Spawn(WatchAsync);
    }

    protected override async Task RunRoundAsync()
    {
        if (await MaybeMoveAwayAsync(new(World.Pick(Name, IZNodeTreeGrain.TreeName), 0)) is { } moveBack)
        {
            World.Spawn(moveBack);
        }
        await RepeatAsync(async app =>
        {
            ZNodeSession session = await OpenSessionAsync(app);
            await Task.WhenAll(Enumerable.Range(0, World.Random.Next(1, 4)).Select(_ => ChangeAsync(session)));
        });
        if (World.Chance(5))
        {
            await TryAsync(DeleteAndUndoAsync);
        }
    }

    protected override async Task CheckAsync()
    {
        IReadOnlyList<string> present = [];
        await RepeatAsync(async app =>
        {
            ZNodeSession session = await OpenSessionAsync(app);
            present = await session.FindBelowAsync(Root, CancellationToken.None);
            await ChangeAsync(session);
        });
        Zxid last = _done.Max(change => change.Zxid);
        List<Change> stored;
        while (!(stored = [.. (await ReadAsync(Name, ParseChange)).OfType<Change>()]).Exists(change => change.Zxid >= last))
        {
            await World.DelayAsync(1_000);
        }
        Require(FeedCheck.Run("The change topic", stored, _done));
        Require(FeedCheck.FindAbsent("The change topic", stored, present.Where(path => path != Root)));
        foreach ((Zxid after, List<Change> events) in _watches.Where(watch => watch.Events is not []))
        {
            Require(FeedCheck.Run("A watch", events, _done.Where(change => change.Zxid > after && change.Zxid < events[^1].Zxid)));
        }
    }

    private static Change? ParseChange(ConsumedRecord record) =>
        Enum.TryParse(record.HeaderText("type"), out WatchEventType type) && Zxid.TryParse(record.HeaderText("zxid"), out Zxid zxid)
            ? new Change(record.KeyText!, type, zxid)
            : null;

    private async Task ChangeAsync(ZNodeSession session)
    {
        if (World.Chance(50))
        {
            _done.Add(new Change(Root, WatchEventType.DataChanged, (await session.SetAsync(Root, NewValue())).Mzxid));
            return;
        }
        (string path, ZNodeStat stat) = await session.CreateAsync($"{Root}/child-", mode: CreateMode.PersistentSequential);
        _done.Add(new Change(path, WatchEventType.Created, stat.Czxid));
    }

    private async Task DeleteAndUndoAsync(App app)
    {
        (ZNodeSession session, string top) = (await OpenSessionAsync(app), $"{Root}/{NewValue()}");
        await session.EnsurePathAsync($"{top}/leaf");
        await session.MultiAsync([new DeleteOperation($"{top}/leaf"), new DeleteOperation(top)]);
        _returnedCount += await Client.TryCallAsync(
            async (IEnumerable<IUndoer> undoers) =>
            {
                IUndoer undoer = undoers.Single(each => each.Kind == SubjectKinds.ZNode);
                try
                {
                    Mistake[] found = [.. (await undoer.ListAsync(ZNodeCaller.Service, default)).Where(each => each.Name == top)];
                    foreach (Mistake mistake in found)
                    {
                        await (await undoer.PrepareAsync(mistake, newName: null, ZNodeCaller.Service, default)).RunAsync();
                    }
                    return found.Length;
                }
                catch (Exception failure) when (failure is OperationRefusedException or CopyRefusedException)
                {
                    return 0;
                }
            }
        );
    }

    private async Task WatchAsync()
    {
        var app = new App(Client.Cluster);
        while (!HasEnded)
        {
            try
            {
                await using ZNodeSession session = await app.Client.OpenSessionAsync();
                await using ZNodeWatch watch = await session.WatchAsync(Root, isRecursive: true);
                List<Change> events = [];
                _watches.Add((await session.SyncAsync(), events));
                await foreach (WatchEvent each in watch.ReadAsync())
                {
                    events.Add(new Change(each.Path, each.Type, each.Zxid));
                }
            }
            catch (ZNodeException failure)
            {
                World.Trace($"the watch has ended: {failure.Message}");
            }
            await app.DelayAsync(500);
        }
    }
}
