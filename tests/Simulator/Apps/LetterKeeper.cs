using StreamCoord.Client;

namespace StreamCoord.Simulator.Apps;

/// <summary>Creates a queue, rejects each job once, and puts back or purges the dead letters. A call puts a letter back once.</summary>
internal sealed class LetterKeeper(Cluster cluster) : AppWorkload(cluster, "letters", pauseMs: 500)
{
    private readonly HashSet<string> _rejected = [];

    // How often a call was to put back a letter of each job.
    private readonly Dictionary<string, int> _selected = [];
    private long _redrivenCount;
    private long _purgedCount;

    public override IEnumerable<(string Name, int Count)> Activity =>
        [("redriven letters", (int)_redrivenCount), ("purged letters", (int)_purgedCount)];

    // Later than the others, so that the faults and copies meet the creation too.
    protected override async Task RunRoundAsync()
    {
        if (RoundCount == 0)
        {
            return;
        }
        await RepeatAsync(app => app.Client.Queue(Name).CreateAsync(Name, new() { Partitions = 1, ReplicationFactor = 3 }));
        await TryAsync(WorkAsync);
        await TryAsync(app => ChangeAsync(app.Client.Queue(Name).DeadLettersOf(Name)));
    }

    protected override async Task CheckAsync()
    {
        await RepeatAsync(app => app.Client.Queue(Name).CreateAsync(Name, new() { Partitions = 1, ReplicationFactor = 3 }));
        await RepeatAsync(ProduceAsync);
        List<string> stored = await ReadAsync(Name, record => record.ValueText!);
        Require(
            from each in stored.CountBy(value => value)
            let selected = _selected.GetValueOrDefault(each.Key)
            where each.Value > 1 + selected
            select $"The job '{each.Key}' is stored {each.Value} times, after {selected} calls to put it back."
        );
        long again = stored.Count - stored.Distinct().Count();
        Client.Require(again >= _redrivenCount, $"{_redrivenCount} letters were reported as put back, but only {again} are jobs again.");
    }

    private async Task<string> ProduceAsync(App app)
    {
        string value = NewValue();
        await using Producer producer = app.Client.CreateProducer(new() { CreatesTopics = false, DeliveryTimeoutMs = 10_000 });
        await producer.ProduceAsync(Name, OutgoingRecord.Of(null, value));
        return value;
    }

    private async Task WorkAsync(App app)
    {
        string newest = await ProduceAsync(app);
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(5), app.Process);
        await foreach (QueueJob job in app.Client.Queue(Name).ConsumeAsync(Name, cancellationToken: limit.Token))
        {
            string value = job.Record.ValueText!;
            await (_rejected.Add(value) ? job.RejectAsync() : job.CompleteAsync());
            if (value == newest)
            {
                break;
            }
        }
    }

    private async Task ChangeAsync(DeadLetters letters)
    {
        if (World.Chance(30))
        {
            _purgedCount += (await letters.PurgeAsync(_ => true)).Count;
            return;
        }
        DeadLetterReport report = await letters.RedriveAsync(letter =>
        {
            string value = letter.Record.ValueText!;
            _selected[value] = _selected.GetValueOrDefault(value) + 1;
            return true;
        });
        _redrivenCount += report.Count;
    }
}
