using System.Text.Json.Nodes;
using StreamCoord.Api.Models;

namespace StreamCoord.Api;

/// <summary>
/// What a person was shown before confirming a change: a route, and members of its response. The server refuses the change if they
/// differ by then. The methods choose what each kind of confirmation rests on, and leave out figures that change by the second.
/// </summary>
internal sealed record Seen(ApiRoute Source, JsonObject Members)
{
    /// <summary>Null for the response of an older silo, which has no id.</summary>
    public static Seen? Topic(TopicUsage? usage) =>
        usage?.TopicId is { } id ? new(TopicApi.Usage(usage.Name), new() { ["topic_id"] = id }) : null;

    /// <summary>The topic, whether its deletion can be undone, and if not, the number of its records.</summary>
    public static Seen? TopicToDelete(TopicUsage? usage) =>
        Topic(usage)?.And("undo_ms", usage!.UndoMs) is var seen && usage is { UndoMs: 0, Records: { } records }
            ? seen?.And("records", records)
            : seen;

    public static Seen? TopicToGrow(TopicUsage? usage) => Topic(usage)?.And("growth_warning", usage!.GrowthWarning);

    /// <summary>The znode, in any version.</summary>
    public static Seen ZNode(ZNodeDetail znode) => ZNode(znode, new() { ["czxid"] = znode.Stat.Czxid });

    public static Seen Data(ZNodeDetail znode) => ZNode(znode, new() { ["czxid"] = znode.Stat.Czxid, ["version"] = znode.Stat.Version });

    public static Seen Acl(ZNodeDetail znode) => ZNode(znode, new() { ["czxid"] = znode.Stat.Czxid, ["aversion"] = znode.Stat.Aversion });

    public static Seen Subtree(ZNodeSubtree subtree) =>
        new(ZNodeApi.Subtree(subtree.Path), new() { ["znodes"] = subtree.Znodes, ["last_zxid"] = subtree.LastZxid });

    public static Seen Record(RecordPreview record) =>
        new(
            RecordApi.Describe(record.Topic, record.Partition, record.Offset, new(Decoding.Readable), 0),
            new() { ["record"] = new JsonObject { ["timestamp"] = record.Timestamp } }
        );

    public static Seen Config(V3ConfigApi configs, KafkaConfig config) =>
        Rows(configs.List(), "data", new JsonObject { ["name"] = config.Name, ["value"] = config.Value });

    public static Seen Setting(string queue, QueueSetting setting) =>
        Rows(QueueApi.Configs(queue), "items", new JsonObject { ["name"] = setting.Name, ["value"] = setting.Value });

    public static Seen Queue(QueueSummary queue) =>
        new(QueueApi.Describe(queue.Name), new() { ["queue"] = new JsonObject { ["topics"] = ListOf(queue.Topics) } });

    public static Seen Group(GroupSummary group) => new(GroupApi.Describe(group.Name), new() { ["topics"] = ListOf(group.Topics) });

    public static Seen Offsets(ApiRoute plan, IEnumerable<PlannedOffset> rows) =>
        Rows(
            plan,
            "items",
            rows.Select(row => new JsonObject
            {
                ["topic"] = row.Topic,
                ["partition"] = row.Partition,
                ["committed_offset"] = row.CommittedOffset,
            })
        );

    /// <summary>A stored user, or that there is none of that name.</summary>
    public static Seen User(string name, StoredUser? user) =>
        Rows(
            AccessApi.Users(),
            "users",
            new JsonObject { ["name"] = name, ["mechanisms"] = user is null ? null : ListOf(user.Mechanisms) }
        );

    public static Seen Subscription(MetricsSubscription subscription) =>
        Rows(
            ClientApi.Subscriptions(),
            "items",
            new JsonObject { ["name"] = subscription.Name, ["metrics"] = ListOf(subscription.Metrics ?? []) }
        );

    public static Seen Session(SessionSummary session) =>
        Rows(
            SessionApi.List().With(filter: session.Id),
            "items",
            new JsonObject { ["id"] = session.Id, ["ephemerals"] = session.Ephemerals }
        );

    /// <summary>A subject up to its latest version, or one version. Numbers start again after a purge, so the time counts.</summary>
    public static Seen Schema(SchemaDetail detail, VersionSummary? only)
    {
        VersionSummary version = only ?? detail.Versions.MaxBy(each => each.Number)!;
        Seen seen = Rows(
            SchemaApi.Describe(detail.Subject.Name),
            "versions",
            new JsonObject { ["number"] = version.Number, ["timestamp"] = version.Timestamp }
        );
        if (only is null)
        {
            seen.Members["subject"] = new JsonObject { ["version"] = detail.Subject.Version };
        }
        return seen;
    }

    public static Seen Mirror(MirrorDetail mirror) =>
        new(MirrorApi.Describe(mirror.Name), new() { ["bootstrap_servers"] = mirror.BootstrapServers, ["state"] = mirror.State });

    public static Seen Unexplained(UnexplainedObjects found) =>
        new(TierApi.FindUnexplained(), new() { ["objects"] = found.Objects, ["size_bytes"] = found.SizeBytes });

    public static Seen Backups(int count) => new(TierApi.Status(), new() { ["backups"] = count });

    public static Seen Undo(ApiRoute source, UndoPlan plan) =>
        new(source, new() { ["name"] = plan.Name, ["overwrites"] = plan.Overwrites });

    private Seen And(string name, JsonNode? value)
    {
        Members[name] = value;
        return this;
    }

    private static Seen ZNode(ZNodeDetail znode, JsonObject stat) =>
        new(
            ZNodeApi.Describe(znode.Summary.Path, dataBytes: 0),
            new()
            {
                ["summary"] = new JsonObject { ["path"] = znode.Summary.Path },
                ["stat"] = stat,
            }
        );

    private static Seen Rows(ApiRoute source, string list, params IEnumerable<JsonObject> rows) =>
        new(source, new() { [list] = new JsonArray([.. rows]) });

    private static JsonArray ListOf(IEnumerable<string> texts) => [.. texts.Select(text => JsonValue.Create(text))];
}
