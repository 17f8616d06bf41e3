using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Runtime.InteropServices;
using StreamCoord.Figures;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Topics;
using StreamCoord.Log;
using StreamCoord.Security;

namespace StreamCoord.Grains.Figures;

/// <summary>
/// Measures this silo's part of the metrics by topic, group and user, and offers them as instruments. It reads only memory, and so opens no
/// log and asks no other silo. Thread-safe.
/// </summary>
internal sealed class UsageMetrics : IDisposable
{
    public const string MeterName = "StreamCoord.Usage";

    private readonly ReplicaRegistry _replicas;
    private readonly LeadershipCache _rows;
    private readonly LogManager _logs;
    private readonly TopicImages _images;
    private readonly OffsetsPartitions _offsets;
    private readonly UserTraffic _users;

    // The lags of the groups that this silo coordinated at the last survey.
    private volatile GroupLag[] _lags = [];

    public UsageMetrics(
        ReplicaRegistry replicas,
        LeadershipCache rows,
        LogManager logs,
        TopicImages images,
        OffsetsPartitions offsets,
        UserTraffic users
    )
    {
        (_replicas, _rows, _logs, _images, _offsets, _users) = (replicas, rows, logs, images, offsets, users);
        foreach (UsageMetric metric in UsageMetric.All)
        {
            Func<IEnumerable<Measurement<double>>> observe = () => metric.Select(Measure()).Select(MeasurementOf);
            _ = metric.IsCounter
                ? (Instrument)Meter.CreateObservableCounter(metric.Name, observe, metric.Unit, metric.Description)
                : Meter.CreateObservableGauge(metric.Name, observe, metric.Unit, metric.Description);
        }
    }

    /// <summary>The meter, so that a listener can select one of several silos.</summary>
    public Meter Meter { get; } = new(MeterName);

    public UsageReport Measure() =>
        UsageReport.Bound(
            MeasureTopics(),
            Array.FindAll(_lags, lag => Coordinates(lag.Group) && _images.FindId(lag.Topic) is not null),
            _users.Collect()
        );

    /// <summary>Replaces the lags with those of a survey. Without one, they are unknown.</summary>
    public void Publish(ClusterSnapshot? snapshot) =>
        _lags = snapshot is null
            ? []
            : [.. snapshot.Groups.Values.Where(group => Coordinates(group.Name)).SelectMany(group => GroupLag.ListAll(group, snapshot))];

    public void Dispose() => Meter.Dispose();

    private static Measurement<double> MeasurementOf(UsageSeries series)
    {
        var tags = new TagList();
        Add("group", series.Group);
        Add("topic", series.Topic);
        Add("user", series.User);
        return new(series.Value, tags);

        void Add(string label, string? value)
        {
            if (value is not null)
            {
                tags.Add(label, value);
            }
        }
    }

    // Only one silo holds the lease, so two never report the same group.
    private bool Coordinates(string group) => _offsets.Of(group).Loaded is { HoldsLease: true } term && term.Has(group);

    // A topic has series on each silo with one of its replicas, from before its first record, so that monitoring sees that increase.
    private List<TopicUse> MeasureTopics()
    {
        Dictionary<TopicId, (long? SizeBytes, bool IsUnknown)> hosted = [];
        foreach (LeadershipRow row in _rows.All.Where(row => row.Replicas.Contains(_replicas.Self)))
        {
            ref (long? SizeBytes, bool IsUnknown) topic = ref CollectionsMarshal.GetValueRefOrAddDefault(hosted, row.TopicId, out _);
            if (LedLogs.IsLedBy(_replicas.Self, row))
            {
                LogFigures? log = LedLogs.Measure(_replicas.TryFind(row.TopicId, row.Partition));
                topic = ((topic.SizeBytes ?? 0) + (log?.SizeBytes ?? 0), topic.IsUnknown || log is null);
            }
        }
        List<TopicUse> topics = new(hosted.Count);
        foreach ((TopicId id, (long? sizeBytes, bool isUnknown)) in hosted)
        {
            if (_images.FindName(id) is { } name)
            {
                topics.Add(new(name, _logs.Traffic.Of(id), isUnknown ? null : sizeBytes));
            }
        }
        return topics;
    }
}
