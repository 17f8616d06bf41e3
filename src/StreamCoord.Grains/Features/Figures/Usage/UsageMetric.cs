using StreamCoord.Security;

namespace StreamCoord.Grains.Figures;

/// <summary>A value with its labels, of which those that are null are absent.</summary>
internal readonly record struct UsageSeries(double Value, string? Topic = null, string? Group = null, string? User = null);

/// <summary>A metric by topic, group or user, with OpenTelemetry's name and unit. Pure.</summary>
/// <param name="Name">The instrument's name.</param>
/// <param name="Unit">Its unit.</param>
/// <param name="Description">What it measures.</param>
/// <param name="IsCounter">Whether it is a total that only grows.</param>
/// <param name="Select">Returns its series, without those whose value is unknown.</param>
internal sealed record UsageMetric(
    string Name,
    string Unit,
    string Description,
    bool IsCounter,
    Func<UsageReport, IEnumerable<UsageSeries>> Select
)
{
    public static IReadOnlyList<UsageMetric> All { get; } = ListAll();

    private static List<UsageMetric> ListAll()
    {
        List<UsageMetric> all = [];
        Total("streamcoord.topic.appended", "By", "Bytes written.", OfTopics(topic => topic.Traffic.BytesIn));
        Total("streamcoord.topic.appended_records", "{record}", "Records written.", OfTopics(topic => topic.Traffic.RecordsIn));
        Total("streamcoord.topic.read", "By", "Bytes read for clients.", OfTopics(topic => topic.Traffic.BytesOut));
        Total("streamcoord.topic.read_records", "{record}", "Offsets read for clients.", OfTopics(topic => topic.Traffic.RecordsOut));
        Gauge("streamcoord.topic.size", "By", "The size of the logs that this silo leads.", OfTopics(topic => topic.SizeBytes));
        Gauge("streamcoord.topic.omitted", "{topic}", "Topics without series.", report => [new(report.OmittedTopics)]);
        Gauge("streamcoord.group.lag_records", "{record}", "Offsets after the committed ones.", OfLags(lag => lag.Records));
        Gauge("streamcoord.group.lag", "s", "The age of the oldest uncommitted record.", OfLags(lag => lag.Seconds));
        Gauge("streamcoord.group.members", "{member}", "The members of the group.", ListMembers);
        Gauge("streamcoord.group.omitted", "{lag}", "Pairs of a group and a topic without series.", report => [new(report.OmittedLags)]);
        Total("streamcoord.user.received", "By", "Bytes of records from the user.", OfUsers(user => user.BytesIn));
        Total("streamcoord.user.sent", "By", "Bytes of records for the user.", OfUsers(user => user.BytesOut));
        Total("streamcoord.user.throttled", "s", "The waits that quotas imposed.", OfUsers(user => user.Throttled.TotalSeconds));
        return all;

        void Total(string name, string unit, string description, Func<UsageReport, IEnumerable<UsageSeries>> select) =>
            all.Add(new(name, unit, description, IsCounter: true, select));

        void Gauge(string name, string unit, string description, Func<UsageReport, IEnumerable<UsageSeries>> select) =>
            all.Add(new(name, unit, description, IsCounter: false, select));
    }

    private static Func<UsageReport, IEnumerable<UsageSeries>> OfTopics(Func<TopicUse, long?> figure) =>
        report => report.Topics.Where(each => figure(each) is not null).Select(each => new UsageSeries(figure(each)!.Value, each.Name));

    private static Func<UsageReport, IEnumerable<UsageSeries>> OfLags(Func<GroupLag, long?> figure) =>
        report =>
            report
                .Lags.Where(each => figure(each) is not null)
                .Select(each => new UsageSeries(figure(each)!.Value, each.Topic, each.Group));

    private static Func<UsageReport, IEnumerable<UsageSeries>> OfUsers(Func<UserTotals, double?> figure) =>
        report =>
            report.Users.Where(each => figure(each) is not null).Select(each => new UsageSeries(figure(each)!.Value, User: each.User));

    private static IEnumerable<UsageSeries> ListMembers(UsageReport report) =>
        report.Lags.DistinctBy(lag => lag.Group).Select(lag => new UsageSeries(lag.Members, Group: lag.Group));
}
