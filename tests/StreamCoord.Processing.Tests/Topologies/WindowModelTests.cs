using CsCheck;
using StreamCoord.TestSupport;

namespace StreamCoord.Processing.Tests.Topologies;

/// <summary>Checks windows against batch models, with random records, commits and restarts.</summary>
public sealed class WindowModelTests
{
    /// <summary>A step is a record with one of three keys, a commit (4), or a restart from the changelogs (5).</summary>
    private static readonly Gen<(int What, int TimeMs)[]> Steps = Gen.Select(
        Gen.Frequency((20, Gen.Int[0, 2]), (2, Gen.Const(4)), (1, Gen.Const(5))),
        Gen.Int[0, 100]
    ).Array[1, 60];

    [Fact]
    public void TimeWindows_CountWhatIsInThem_UntilTheyAreClosed() =>
        Gen.Select(Steps, Gen.Int[1, 30], Gen.Int[1, 30], Gen.Int[0, 40], Gen.Int[0, 60])
            .Seeded()
            .Sample(
                (steps, advanceMs, moreMs, graceMs, retentionMs) =>
                {
                    int sizeMs = advanceMs + moreMs - 1;
                    var builder = new TopologyBuilder();
                    builder
                        .Stream<string, string>("in")
                        .GroupByKey()
                        .WindowedBy(TimeWindows.Hopping(Ms(sizeMs), Ms(advanceMs), Ms(graceMs), Ms(retentionMs)))
                        .Count("counts")
                        .To("out");
                    using var driver = new TopologyTestDriver(builder.Build());
                    Run(driver, steps);

                    (int Key, int TimeMs)[] records = RecordsOf(steps);
                    Dictionary<(string, long), long> expected = [];
                    int late = 0;
                    for (int i = 0; i < records.Length; i++)
                    {
                        int nowMs = records[..(i + 1)].Max(record => record.TimeMs);
                        for (int startMs = 0; startMs <= records[i].TimeMs; startMs += advanceMs)
                        {
                            if (startMs + sizeMs <= records[i].TimeMs)
                            {
                                continue;
                            }
                            if (startMs + sizeMs + graceMs <= nowMs)
                            {
                                late++;
                                continue;
                            }
                            (string, long) window = ($"{records[i].Key}", startMs);
                            expected[window] = expected.GetValueOrDefault(window) + 1;
                        }
                    }
                    Dictionary<Windowed<string>, long> found = driver
                        .Read<Windowed<string>, long>("out", Serdes.TimeWindowed(Serdes.Text, Ms(sizeMs)))
                        .ToTable();
                    Assert.Equal(
                        expected.OrderBy(pair => pair.Key),
                        found.Select(pair => KeyValuePair.Create((pair.Key.Key, pair.Key.StartMs), pair.Value)).OrderBy(pair => pair.Key)
                    );
                    Assert.True(driver.LateRecords == late || steps.Any(step => step.What == 5));

                    // The changelog contains only windows that can still be queried.
                    int streamMs = records.Select(record => record.TimeMs).DefaultIfEmpty(-1).Max();
                    long keptMs = Math.Max(sizeMs + graceMs, retentionMs);
                    Assert.Equal(
                        expected.Where(pair => pair.Key.Item2 + keptMs > streamMs).Select(pair => pair.Value).Order(),
                        Kept(driver).Values.Order()
                    );
                }
            );

    [Fact]
    public void Sessions_AreTheRecordsWithoutAGapBetweenThem_HoweverTheyCome() =>
        Gen.Select(Steps, Gen.Int[1, 20])
            .Seeded()
            .Sample(
                (steps, gapMs) =>
                {
                    using TopologyTestDriver driver = Sessions(gapMs, graceMs: 1_000);
                    Run(driver, steps);

                    List<(string, long, long, long)> expected = [];
                    foreach (IGrouping<int, (int Key, int TimeMs)> key in RecordsOf(steps).GroupBy(record => record.Key))
                    {
                        int[] times = [.. key.Select(record => record.TimeMs).Order()];
                        for (int first = 0, next = 1; next <= times.Length; next++)
                        {
                            if (next == times.Length || times[next] - times[next - 1] > gapMs)
                            {
                                expected.Add(($"{key.Key}", times[first], times[next - 1], next - first));
                                first = next;
                            }
                        }
                    }
                    Assert.Equal(expected.Order(), Found(driver));
                }
            );

    [Fact]
    public void ClosedSessions_StayAsTheyAre() =>
        Gen.Select(Steps, Gen.Int[1, 20], Gen.Int[0, 20])
            .Seeded()
            .Sample(
                (steps, gapMs, graceMs) =>
                {
                    using TopologyTestDriver driver = Sessions(gapMs, graceMs);
                    Run(driver, steps);

                    // Sessions as the times of their records.
                    List<(int Key, List<int> Times)> expected = [];
                    int streamMs = -1;
                    foreach ((int key, int timeMs) in RecordsOf(steps))
                    {
                        streamMs = Math.Max(streamMs, timeMs);
                        int closedMs = streamMs - gapMs - graceMs;
                        List<int>[] met =
                        [
                            .. expected
                                .Where(one =>
                                    one.Key == key
                                    && one.Times.Max() >= closedMs
                                    && one.Times.Min() <= timeMs + gapMs
                                    && one.Times.Max() >= timeMs - gapMs
                                )
                                .Select(one => one.Times),
                        ];
                        if (met.Length > 0 || timeMs >= closedMs)
                        {
                            expected.RemoveAll(one => met.Contains(one.Times));
                            expected.Add((key, [.. met.SelectMany(times => times), timeMs]));
                        }
                    }
                    Assert.Equal(
                        expected.Select(one => ($"{one.Key}", (long)one.Times.Min(), (long)one.Times.Max(), (long)one.Times.Count)).Order(),
                        Found(driver)
                    );
                }
            );

    private static TopologyTestDriver Sessions(int gapMs, int graceMs)
    {
        var builder = new TopologyBuilder();
        builder
            .Stream<string, string>("in")
            .GroupByKey()
            .WindowedBy(SessionWindows.WithGap(Ms(gapMs), Ms(graceMs)))
            .Count("counts")
            .To("out");
        return new TopologyTestDriver(builder.Build());
    }

    private static void Run(TopologyTestDriver driver, (int What, int TimeMs)[] steps)
    {
        foreach ((int what, int timeMs) in steps)
        {
            switch (what)
            {
                case 4:
                    driver.Commit();
                    break;
                case 5:
                    driver.Restart();
                    break;
                default:
                    driver.Send("in", $"{what}", "x", timeMs);
                    break;
            }
        }
        driver.Commit();
    }

    private static (int Key, int TimeMs)[] RecordsOf((int What, int TimeMs)[] steps) => [.. steps.Where(step => step.What <= 2)];

    private static IEnumerable<(string, long, long, long)> Found(TopologyTestDriver driver) =>
        driver
            .Read<Windowed<string>, long>("out", Serdes.SessionWindowed(Serdes.Text))
            .ToTable()
            .Select(pair => (pair.Key.Key, pair.Key.StartMs, pair.Key.EndMs, pair.Value))
            .Order();

    private static Dictionary<string, long> Kept(TopologyTestDriver driver) =>
        driver
            .Read<byte[], long>("test-counts-changelog")
            .Select(change => new TestOutput<string, long>(
                Convert.ToHexString(change.Key!),
                change.Value,
                change.IsTombstone,
                change.TimestampMs
            ))
            .ToTable();

    private static TimeSpan Ms(int milliseconds) => TimeSpan.FromMilliseconds(milliseconds);
}
