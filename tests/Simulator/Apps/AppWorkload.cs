using StreamCoord.Client;
using StreamCoord.Simulator.Workloads;

namespace StreamCoord.Simulator.Apps;

/// <summary>A program with the real C# client. While faults strike, it is sometimes killed in the middle of a step.</summary>
internal abstract class AppWorkload(Cluster cluster, string name, int pauseMs) : Workload(cluster, name, pauseMs)
{
    private App? _app;
    private (App App, ZNodeSession Session)? _open;
    private int _valueCount;

    protected string NewValue() => $"{Name}-{++_valueCount}";

    /// <summary>Repeats a step until it ends without one of the exceptions that the client documents for faults.</summary>
    protected async Task RepeatAsync(Func<App, Task> step)
    {
        while (!await TryAsync(step))
        {
            await World.DelayAsync(World.Between(50, 500));
        }
    }

    protected async Task<bool> TryAsync(Func<App, Task> step)
    {
        App app = _app = _app is { Process.IsAlive: true } ? _app : new App(Client.Cluster);
        if (MayFail && World.Chance(4))
        {
            World.After(World.Between(0, World.Pick(20, 300)), app.Process.End);
        }
        try
        {
            Client.LastAttempt = $"round {RoundCount}";
            await await Task.WhenAny(step(app), app.Ended);
            return app.Process.IsAlive;
        }
        catch (Exception failure) when (IsDocumented(failure))
        {
            Client.LastAttempt = failure.Message;
            World.Trace($"{Name}: {failure.Message}");
            return false;
        }
    }

    protected virtual bool IsDocumented(Exception failure) =>
        failure is StreamCoordException or ZNodeException or OperationCanceledException;

    protected async Task<ZNodeSession> OpenSessionAsync(App app)
    {
        if (_open is { } open && open.App == app)
        {
            if (!open.Session.Lost.IsCancellationRequested)
            {
                return open.Session;
            }
            open.Session.DisposeAsync().AsTask().Ignore();
        }
        ZNodeSession session = await app.Client.OpenSessionAsync(new() { TimeoutMs = World.Pick(4_000, 10_000, 10_000) });
        _open = (app, session);
        return session;
    }

    /// <summary>
    /// Reads the committed records of a partition that ends with one. The client is inside a silo, where it gets the log's own buffers. The
    /// records are used only after the consumer is closed, and after another has read them again.
    /// </summary>
    protected async Task<List<T>> ReadAsync<T>(string topic, Func<ConsumedRecord, T> use, int partition = 0)
    {
        // A silo that was declared dead ends as soon as it learns that, and the client would end with it.
        SimulatedSilo silo = World.Pick([.. Client.Cluster.Serving.Where(each => !Client.Cluster.Members.IsDead(each))]);
        var embedded = new StreamCoordClient(silo.Get<IGrainFactory>(), options: null, null, silo.Process, server: null, World.NewGuid);
        Client.LastAttempt = $"reading {topic}";
        var source = new TopicPartition(topic, partition);
        Offset end = (await embedded.Topics.DescribeAsync(source)).HighWatermark;
        List<ConsumedRecord> kept = await ReadFromAsync(Offset.Zero);
        await ReadFromAsync(new Offset(end.Value / 4));
        return kept.ConvertAll(record => use(record));

        async Task<List<ConsumedRecord>> ReadFromAsync(Offset from)
        {
            List<ConsumedRecord> records = [];
            await using Consumer consumer = embedded.CreateConsumer(
                new()
                {
                    Partitions = [source],
                    Starts = new Dictionary<TopicPartition, Offset> { [source] = from },
                    Isolation = IsolationLevel.ReadCommitted,
                }
            );
            await foreach (ConsumedRecord record in consumer.ReadAsync())
            {
                records.Add(record);
                if (record.Offset + 1 >= end)
                {
                    break;
                }
            }
            return records;
        }
    }

    protected void Require(IEnumerable<string> violations)
    {
        string? first = violations.FirstOrDefault();
        Client.Require(first is null, first!);
    }
}
