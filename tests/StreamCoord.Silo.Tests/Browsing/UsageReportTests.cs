using System.Buffers;
using System.Text;
using StreamCoord.Figures;
using StreamCoord.Grains.Figures;
using StreamCoord.Groups;
using StreamCoord.Security;
using StreamCoord.Silo.Hosting;

namespace StreamCoord.Silo.Tests.Browsing;

[RunsIn(TestTier.Fast)]
public sealed class UsageReportTests
{
    private const long NowMs = 1_000_000;

    private static readonly UsageReport Sample = new(
        [new("orders", new(1, 2, 3, 4), 5), new("unopened", default, null)],
        [new("a\"b\\c\nü", "orders", 2, 7, null), new("billing", "unopened", 0, null, null)],
        [new("alice", 10, 20, TimeSpan.FromMilliseconds(1_500)), new("ANONYMOUS", null, null, default), new(null, 1, 0, default)]
    );

    /// <summary>Each partition is "unread records:age in seconds", where ? is unknown.</summary>
    [Theory]
    [InlineData("2:30 3:90 0:?", 5L, 90L)]
    [InlineData("0:? 0:?", 0L, 0L)]
    [InlineData("1:-60", 1L, 0L)]
    [InlineData("1:? 0:?", 1L, null)]
    [InlineData("1:? 4:600", 5L, 600L)]
    [InlineData("?:? 0:?", null, null)]
    [InlineData("?:? 4:600", null, 600L)]
    public void AnUnknownLag_IsNeverZero(string partitions, long? records, long? seconds)
    {
        CommittedLag[] lags =
        [
            .. partitions
                .Split(' ')
                .Select(each => each.Split(':'))
                .Select(
                    (parts, i) =>
                        new CommittedLag(
                            "g",
                            new("t", i),
                            Offset.Zero,
                            long.TryParse(parts[0], out long end) ? new(default, i, Offset.Zero, new(end), 0) : null,
                            long.TryParse(parts[1], out long age) ? NowMs - (age * 1_000) : null
                        )
                ),
        ];
        var snapshot = new ClusterSnapshot(
            NowMs,
            new Dictionary<string, TopicFigures>(),
            new Dictionary<string, GroupFigures>(),
            new Dictionary<NodeId, NodeHealth>()
        );

        Assert.Equal([new("g", "t", 1, records, seconds)], GroupLag.ListAll(new("g", GroupState.Stable, 1, lags), snapshot));
    }

    [Fact]
    public void BeyondTheLimits_TheLargestAreKept_AndTheOthersCounted()
    {
        TopicUse[] topics = [.. Enumerable.Range(0, 10_002).Select(i => new TopicUse($"t{i}", default, i))];
        GroupLag[] lags =
        [
            new("live", "t0", 1, 0, 0),
            new(new string('g', 1_025), "t0", 1, 9, 9),
            .. Enumerable.Range(0, 10_002).Select(i => new GroupLag($"g{i}", "t0", 0, 1, i)),
        ];

        var report = UsageReport.Bound(topics, lags, []);

        Assert.Equal(["t0", "t1"], topics.Except(report.Topics).Select(topic => topic.Name));
        Assert.Equal([lags[1].Group, "g0", "g1", "g2"], lags.Except(report.Lags).Select(lag => lag.Group));
        Assert.Equal((2, 4), (report.OmittedTopics, report.OmittedLags));
    }

    [Fact]
    public void ALag_NeedsItsGroupAndItsTopic_AndUsersNeedTheCluster()
    {
        UsageReport shown = Sample.ShownTo(
            (type, name) => (type, name) is (AclResourceType.Topic, "orders") or (AclResourceType.Group, "billing")
        );

        Assert.Equal(("orders", 0, 0), (Assert.Single(shown.Topics).Name, shown.Lags.Count, shown.Users.Count));
    }

    [Fact]
    public void TheText_EscapesNames_AndHasOnlyKnownValues() =>
        Assert.Equal(
            """
            streamcoord_topic_appended_bytes_total{topic="orders"} 2
            streamcoord_topic_appended_bytes_total{topic="unopened"} 0
            streamcoord_topic_appended_records_total{topic="orders"} 1
            streamcoord_topic_appended_records_total{topic="unopened"} 0
            streamcoord_topic_read_bytes_total{topic="orders"} 4
            streamcoord_topic_read_bytes_total{topic="unopened"} 0
            streamcoord_topic_read_records_total{topic="orders"} 3
            streamcoord_topic_read_records_total{topic="unopened"} 0
            streamcoord_topic_size_bytes{topic="orders"} 5
            streamcoord_topic_omitted 0
            streamcoord_group_lag_records{group="a\"b\\c\nü",topic="orders"} 7
            streamcoord_group_members{group="a\"b\\c\nü"} 2
            streamcoord_group_members{group="billing"} 0
            streamcoord_group_omitted 0
            streamcoord_user_received_bytes_total{user="alice"} 10
            streamcoord_user_received_bytes_total 1
            streamcoord_user_sent_bytes_total{user="alice"} 20
            streamcoord_user_sent_bytes_total 0
            streamcoord_user_throttled_seconds_total{user="alice"} 1.5
            streamcoord_user_throttled_seconds_total{user="ANONYMOUS"} 0
            streamcoord_user_throttled_seconds_total 0
            """.Split('\n'),
            Write(isOpenMetrics: false).Where(line => !line.StartsWith('#'))
        );

    [Fact]
    public void OpenMetrics_DeclaresACounterWithoutItsSuffix()
    {
        Assert.Equal("# TYPE streamcoord_topic_appended_bytes_total counter", Write(isOpenMetrics: false)[0]);
        Assert.Equal("# TYPE streamcoord_topic_appended_bytes counter", Write(isOpenMetrics: true)[0]);
    }

    private static string[] Write(bool isOpenMetrics)
    {
        var output = new ArrayBufferWriter<byte>();
        foreach (UsageMetric metric in UsageMetric.All)
        {
            UsageText.Write(output, metric, Sample, isOpenMetrics);
        }
        return Encoding.UTF8.GetString(output.WrittenSpan).Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
