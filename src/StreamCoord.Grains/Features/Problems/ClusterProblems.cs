using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using StreamCoord.Clocks;
using StreamCoord.Events;
using StreamCoord.Figures;
using StreamCoord.Grains.Figures;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Topics;
using StreamCoord.Problems;

namespace StreamCoord.Grains.Problems;

/// <summary>
/// Collects the problems of every <see cref="IProblemSource"/>. Its rounds keep their ages, and ask the other silos only while someone
/// reads the metrics. The same survey supplies the groups' lag to <see cref="UsageMetrics"/>. One per silo; thread-safe.
/// </summary>
internal sealed class ClusterProblems(
    IEnumerable<IProblemSource> sources,
    ClusterSurvey survey,
    UsageMetrics usage,
    TopicImages images,
    TimeProvider time,
    ILogger<ClusterProblems> logger
) : BackgroundJob(new JobSchedule(IntervalMs) { RunsAtStartup = false }, time, logger), IClusterProblems
{
    private const int IntervalMs = 10_000;
    private const int RoundsAfterScrape = 30;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2.5);
    private static readonly ProblemKind Unread = new(
        "coordinator-unread",
        SubjectKinds.Cluster,
        "Their problems and figures are missing here."
    );

    // Measures only the topics that groups read, so that it opens no other log.
    private readonly SharedSnapshot _snapshot = new(() => survey.TakeAsync([]), images, time);

    // Guards _ledger.
    private readonly Lock _lock = new();
    private readonly ProblemLedger _ledger = new();
    private Meter? _meter;
    private volatile IReadOnlyList<ClusterProblem>? _surveyed;
    private volatile int _roundsLeft;

    public static ProblemKind Silent { get; } = new("silo-silent", SubjectKinds.Broker, "Its problems and figures are missing here.");

    public IReadOnlyList<ClusterProblem> ListOwn()
    {
        lock (_lock)
        {
            return _ledger.Date([.. sources.SelectMany(source => source.Problems)], Time.Read().SteadyMs);
        }
    }

    public async Task<IReadOnlyList<ClusterProblem>> ListAsync() => (await SurveyAsync()).Problems;

    public IReadOnlyList<ClusterProblem> List(ClusterSnapshot snapshot) =>
        ProblemLedger.Join([
            .. ListOwn(),
            .. snapshot.Nodes.Where(node => node.Key != survey.Self).SelectMany(node => node.Value.Reported),
            .. from node in snapshot.Silent
            select Silent.Of(node, $"Broker {node} does not report its figures. It may be down or overloaded.", "cluster status"),
            .. Unread.OfEach("", [DescribeUnread(snapshot)], "cluster status"),
            .. sources.SelectMany(source => source.FindProblems(snapshot)),
        ]);

    protected override Task StartAsync()
    {
        _meter = new Meter("StreamCoord.Problems");
        _meter.CreateObservableGauge("streamcoord.problems.listed", Measure, "{problem}", "What 'streamcoord problems' lists, by kind.");
        return base.StartAsync();
    }

    protected override Task StopAsync(CancellationToken limit)
    {
        _meter?.Dispose();
        return base.StopAsync(limit);
    }

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        _snapshot.Trim();
        ListOwn();
        _roundsLeft = Math.Max(0, _roundsLeft - 1);
        (_surveyed, ClusterSnapshot? snapshot) = _roundsLeft > 0 ? await SurveyAsync() : default;
        usage.Publish(snapshot);
    }

    private async Task<(IReadOnlyList<ClusterProblem> Problems, ClusterSnapshot? Snapshot)> SurveyAsync()
    {
        // A silo that is starting lists what it waits for.
        if (!images.Ready.IsCompletedSuccessfully)
        {
            return (ListOwn(), null);
        }
        Task<ClusterSnapshot> reading = _snapshot.ReadAsync();
        await ((Task)reading).WaitAsync(Patience, Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return reading.IsCompletedSuccessfully
            ? (List(await reading), await reading)
            : ([.. ListOwn(), Silent.Of("", "Not all silos have reported in time.", "cluster status")], null);
    }

    private static string? DescribeUnread(ClusterSnapshot snapshot) =>
        snapshot.AreGroupsIncomplete ? "Some groups have no coordinator that reports."
        : snapshot.Nodes.Values.Any(node => node.LacksTransactions) ? "Some transactions have no coordinator that reports."
        : null;

    private IEnumerable<Measurement<int>> Measure()
    {
        _roundsLeft = RoundsAfterScrape;
        return from problem in _surveyed ?? ListOwn()
            group problem by problem.Kind into kind
            select new Measurement<int>(
                kind.Count(),
                new("kind", kind.Key.Name),
                new("severity", kind.Key.IsCritical ? "critical" : "warning")
            );
    }
}
