using Microsoft.Extensions.Logging;
using StreamCoord.Clocks;
using StreamCoord.Figures;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Topics;

namespace StreamCoord.Grains.Figures;

/// <summary>
/// On the node that leads the first partition of the figures topic, ends each sampling step and stores what has changed. Rounds do not
/// overlap.
/// </summary>
internal sealed partial class FigureSampler(
    IGrainFactory grains,
    ReplicaRegistry replicas,
    ClusterSurvey survey,
    ClusterFigures figures,
    Gauges gauges,
    TopicImages images,
    InternalTopics internalTopics,
    FigureOptions options,
    TimeProvider time,
    ILogger<FigureSampler> logger
) : BackgroundJob(new JobSchedule(SampleFrame.FineStepMs), time, logger)
{
    private static readonly Dictionary<string, QueueLevels> NoQueues = [];

    // The topics that were used since the last complete sample.
    private readonly HashSet<TopicId> _used = [];

    // Null until there is something to write, and after a failure or a leader change.
    private (SampleStore Store, SampleLedger Ledger)? _loaded;
    private long _stepMs;

    // The share groups at the last sample, for their rates.
    private IReadOnlyDictionary<string, QueueLevels> _queues = NoQueues;

    // The gauges at the last stored sample, without their rates.
    private Sample[] _gauges = [];

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        bool isStartup = _stepMs == 0;

        // Counts steps while they agree with the clock, so that a timer that fires near a boundary neither skips nor repeats one.
        long nowMs = Time.Read().NowMs;
        _stepMs += SampleFrame.FineStepMs;
        _stepMs = nowMs - _stepMs is > -SeriesWindow.SlackMs and < SampleFrame.FineStepMs + SeriesWindow.SlackMs
            ? _stepMs
            : nowMs - (nowMs % SampleFrame.FineStepMs);
        if (!isStartup && images.Ready.IsCompleted)
        {
            figures.Trim();
            await SampleAsync();
        }
    }

    private async Task SampleAsync()
    {
        if (await replicas.FindAsync(SampleStore.TopicId, 0) is not { MayLead: true })
        {
            (_loaded, _queues, _gauges) = (null, NoQueues, []);
            return;
        }
        Dictionary<TopicId, Throughput> rates = await survey.EndStepAsync();
        if (!options.KeepsHistory)
        {
            return;
        }
        _used.UnionWith(rates.Keys.Where(id => IsOfClients(id) || (id == GroupHosting.ConsumerOffsetsId && rates[id].RecordsIn > 0)));
        Sample[] measured = [.. (await gauges.MeasureAsync()).Select(gauge => SampleOf(gauge, rates))];
        Sample[] levels = [.. measured.Select(sample => sample.Idle)];
        try
        {
            if (_used.Count > 0 || !levels.SequenceEqual(_gauges) || _loaded?.Ledger.FindCoarse(_stepMs) is not null)
            {
                await WriteAsync(rates, measured.UnionBy(_gauges.Select(gone => new Sample(gone.Key, 0)), sample => sample.Key));
                _gauges = levels;
            }
        }
        catch (IOException failure)
        {
            _loaded = null;
            LogNotStored(logger, failure.Message);
        }
    }

    private bool IsOfClients(TopicId topic) => internalTopics.Find(topic) is null;

    private Sample SampleOf(Gauge gauge, Dictionary<TopicId, Throughput> rates) =>
        Sample.OfGauge(
            gauge.Name,
            gauge.Level,
            Throughput.Sum(rates.IntersectBy(gauge.Topics, topic => images.FindName(topic.Key)).Select(topic => topic.Value))
        );

    private async Task WriteAsync(Dictionary<TopicId, Throughput> rates, IEnumerable<Sample> ofGauges)
    {
        (SampleStore store, SampleLedger ledger) = _loaded ??= (new SampleStore(grains), new SampleLedger());
        await store.CatchUpAsync(ledger.Apply);
        if (ledger.FindCoarse(_stepMs) is { } coarse)
        {
            await store.AppendAsync(coarse, isCoarse: true);
        }
        (ClusterSnapshot now, bool isComplete) = await survey.TakeAsync(_used.Where(IsOfClients).Select(images.FindName).OfType<string>());
        GroupFigures[] known = [.. now.Groups.Values.Where(group => group.Positions.All(lag => lag.Log is not null))];
        Sample[] queues =
        [
            .. now
                .Queues.Where(queue => queue.Value.Depth is not null)
                .Select(queue => Sample.OfQueue(queue.Key, queue.Value, _queues.GetValueOrDefault(queue.Key))),
        ];
        _queues = now.Queues;
        Sample[] changes = ledger.FindChanges(
            [.. _used.Where(IsOfClients).Select(id => (Sample.KeyOf(id), SizeOf(id, now), rates.GetValueOrDefault(id)))],
            known.Select(group => Sample.OfGroup(group.Name, group.Positions)).Concat(queues).Concat(ofGauges),
            isComplete && known.Length == now.Groups.Count && queues.Length == now.Queues.Count
        );
        if (changes.Length > 0)
        {
            await store.AppendAsync(new SampleFrame(_stepMs, changes), isCoarse: false);
        }
        await store.CatchUpAsync(ledger.Apply);
        if (isComplete)
        {
            _used.Clear();
        }
    }

    // 0 for a deleted topic, and null if a partition is not measured.
    private long? SizeOf(TopicId id, ClusterSnapshot now) =>
        images.FindName(id) is not { } name ? 0
        : now.Topics.TryGetValue(name, out TopicFigures? topic) && !topic.Logs.Contains(null) ? topic.SizeBytes
        : null;

    [LoggerMessage(7201, LogLevel.Information, "The rates of one sampling step were not stored: {Reason}")]
    private static partial void LogNotStored(ILogger logger, string reason);
}
