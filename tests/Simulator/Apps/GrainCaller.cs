using StreamCoord.Client;
using StreamCoord.Grains;
using StreamCoord.Simulator.Kafka;
using StreamCoord.TestSupport.Histories;
using StreamCoord.ZNodes;

namespace StreamCoord.Simulator.Apps;

/// <summary>
/// Uses only the grain interfaces, as a plain Orleans client does. Each change acts at most once, a read sees every change before it, and
/// another app's observer gets them all.
/// </summary>
internal sealed class GrainCaller(Cluster cluster) : AppWorkload(cluster, "grains", pauseMs: 200), IZNodeWatcher
{
    private const string Root = "/grains";

    private readonly List<Write> _records = [];
    private readonly Dictionary<long, string> _positions = [];
    private readonly List<Write> _creates = [];
    private readonly List<string> _created = [];
    private readonly List<Change> _events = [];

    public override IEnumerable<(string Name, int Count)> Activity =>
        [("records of grain calls", _positions.Count), ("events of observers", _events.Count)];

    public Task OnChange(ZNodeEvent change)
    {
        _events.Add(new(change.Path, (WatchEventType)change.Kind, new Zxid(change.Zxid)));
        return Task.CompletedTask;
    }

    protected override bool IsDocumented(Exception failure) =>
        failure is StreamCoordException or ZNodeException or OrleansException or TimeoutException;

    protected override async Task PrepareAsync()
    {
        await Client.CreateTopicAsync(Name, partitionCount: 1);
        IZNodeWatcher watcher = Client.Cluster.Watchers.Add(new App(Client.Cluster), this);
        await RepeatAsync(app => app.Grains.GetGrain<IZNode>(Root).Watch(watcher, isRecursive: true));
    }

    protected override async Task RunRoundAsync()
    {
        if (await MaybeMoveAwayAsync(new(World.Pick(Name, IZNodeTreeGrain.TreeName), 0)) is { } moveBack)
        {
            World.Spawn(moveBack);
        }
        await RepeatAsync(app => Task.WhenAll(Enumerable.Range(0, World.Random.Next(1, 4)).Select(_ => ProduceAsync(app))));
        await RepeatAsync(CreateAsync);
        await RepeatAsync(async app =>
        {
            (long offset, string value) = _positions.MaxBy(each => each.Key);
            RecordPage page = await app.Grains.GetPartition(Name, 0).Consume(offset, countMax: 1);
            Client.Require(page.Records is [var found] && found.ValueText == value, $"Offset {offset} does not have '{value}'.");
        });
    }

    protected override async Task CheckAsync()
    {
        (List<StoredRecord> stored, IReadOnlyList<string> children) = ([], []);
        await RepeatAsync(async app =>
        {
            IPartition partition = app.Grains.GetPartition(Name, 0);
            long end = await partition.GetEnd();
            stored = await StreamCoordGrains.ConsumePagesAsync(partition, 0, app.Process, default).Take((int)end).ToListAsync();
            await partition.Commit(Name, end);
            Client.Require(await partition.GetCommitted(Name) == end, $"The offset {end} is not committed.");
            children = await app.Grains.GetGrain<IZNode>(Root).GetChildren();
        });
        Require(WriteCheck.Run(_records, stored.ConvertAll(record => record.ValueText!)));
        Require(from each in _positions where stored[(int)each.Key].ValueText != each.Value select $"'{each.Value}' has moved.");
        Require(WriteCheck.Run(_creates, [.. children.Select(child => child.Split('_')[0])]));

        // A last change marks the end of what the observer is owed. It may get an event again, but the first ones are in order.
        await RepeatAsync(CreateAsync);
        while (!_events.Exists(change => change.Path == _created[^1]))
        {
            Client.LastAttempt = "waiting for the observer";
            await World.DelayAsync(500);
        }
        Require(FeedCheck.Run("The observer", [.. _events.Distinct()], []));
        Require(FeedCheck.FindAbsent("The observer", _events, _created));
    }

    private async Task ProduceAsync(App app)
    {
        var write = new Write([.. Enumerable.Range(0, World.Pick(1, 1, 3)).Select(_ => NewValue())]);
        _records.Add(write);
        ITopic topic = app.Grains.GetGrain<ITopic>(Name);
        TopicRecord[] records = [.. write.Values.Select(value => new TopicRecord(null, value))];
        try
        {
            IReadOnlyList<RecordPosition> at = records is [var only] ? [await topic.Produce(only)] : await topic.ProduceAll(records);
            write.Outcome = Outcome.Done;
            foreach ((RecordPosition position, string value) in at.Zip(write.Values))
            {
                Client.Require(_positions.TryAdd(position.Offset, value), $"Two records have got the offset {position.Offset}.");
            }
        }
        catch (DeliveryFailedException refusal) when (!refusal.MayBeWritten)
        {
            write.Outcome = Outcome.Refused;
            throw;
        }
    }

    // The two znodes' calls can pass through different silos.
    private async Task CreateAsync(App app)
    {
        var write = new Write(NewValue());
        _creates.Add(write);
        string path = await app.Grains.GetGrain<IZNode>($"{Root}/{write.Values[0]}_").Create(mode: CreateMode.PersistentSequential);
        write.Outcome = Outcome.Done;
        _created.Add(path);
        Client.Require(await app.Grains.GetGrain<IZNode>(path).Exists(), $"{path} was created, but a later read lacks it.");
    }
}
