using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Gateway.Http.Groups;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Explanations;

/// <summary>The rules that turn the state of a topic or group into sentences, the most serious first. Pure.</summary>
internal static class Findings
{
    private const int ListedMax = 10;
    private const int NotCommittingMs = 60_000;
    private const int CommitSeconds = 10;
    private const int LongTransactionMs = 5_000;

    // A partition is hot if it has this share of a group's lag, and the lag is more than a few fetches.
    private const double HotShare = 0.8;
    private const int HotRecordsMin = 1_000;

    // Without a majority, no broker can be declared dead. A silent one may then be down, although it is listed as alive.
    public static Explanation OfTopic(
        TopicDescription topic,
        IReadOnlySet<NodeId> alive,
        IEnumerable<NodeId> silent,
        IReadOnlyList<OpenTransaction> open
    )
    {
        NodeId[] doubted = [.. silent.Where(node => alive.Contains(node) && topic.Partitions.Any(each => each.Replicas.Contains(node)))];
        string[] unknown = doubted is []
            ? []
            : [$"The topic's state is unknown, because broker {string.Join(", ", doubted)} does not respond."];
        string[] findings =
        [
            .. Limit(topic.Partitions.Select(partition => Offline(topic.Name, partition, alive)).OfType<string>()),
            .. unknown,
            .. Limit(
                open.Where(transaction => transaction.AgeMs >= LongTransactionMs)
                    .Select(transaction => $"Consumers with read_committed wait for {transaction.Describe()}.")
            ),
            .. Limit(
                topic
                    .Partitions.Where(partition => alive.Contains(partition.Leader))
                    .Select(partition => UnderReplicated(topic.Name, partition, alive))
                    .OfType<string>()
            ),
        ];
        return findings is [var first, .. var rest]
            ? new(first, rest, [])
            : new("Every partition has a leader, and all replicas are in sync.", [], []);
    }

    public static string? Offline(string topic, PartitionAssignment partition, IReadOnlySet<NodeId> alive) =>
        alive.Contains(partition.Leader) ? null
        : partition.InSyncReplicas.Any(alive.Contains)
            ? $"Partition {topic}-{partition.Partition} is offline until another replica replaces broker {partition.Leader}, which is down."
        : $"Partition {topic}-{partition.Partition} is offline, because no in-sync replica is running: "
            + $"start broker {string.Join(" or ", partition.InSyncReplicas)}.";

    public static Explanation OfGroup(GroupFacts facts)
    {
        long lag = facts.Lags.Sum(partition => partition.RecordCount);
        ConsumerLag? worst = facts.Lags.MaxBy(partition => partition.RecordCount);
        string summary = facts switch
        {
            { Offline: [var offline, ..] } => offline,
            { Group.State: "NOT_READY" } => "The group has no tasks, because its topics do not fit its topology.",
            _ when lag > 0 => $"The group is {CountOf(facts.Lags)} behind{CauseOfLag(facts, worst!, lag)}.",
            { IsRebalancing: true } => "The group is rebalancing.",
            { Lags: [] } => "The group has committed no offsets, so its lag is unknown.",
            _ => "The group has no lag.",
        };
        string[] members = facts.Group.Members is [] && lag > 0 ? [] : [$"It has {Counted.Of(facts.Group.Members.Count, "member")}."];
        string[] largest =
            lag == 0
                ? []
                :
                [
                    $"The largest lag is {CountOf([worst!])} in {worst!.Partition}, "
                        + $"assigned to {worst.Reader?.MemberId ?? "no member"}.",
                ];
        string[] uncommitted = facts.Lags.Count(IsUncommitted) is > 0 and var count
            ? [$"It has committed no offset in {Counted.Of(count, "partition")}, whose records all count as unread."]
            : [];
        string[] reason = facts.Stuck?.Reason is { } error ? [$"Its app reports: {error}"] : [];
        return new Explanation(summary, [.. reason, .. members, .. largest, .. uncommitted, .. Limit(facts.Offline.Skip(1))], []);
    }

    private static bool IsUncommitted(ConsumerLag lag) => lag.Committed == Offset.None && lag.RecordCount > 0;

    private static string CountOf(IReadOnlyList<ConsumerLag> lags) =>
        (lags.Any(IsUncommitted) ? "up to " : "") + Counted.Of(lags.Sum(lag => lag.RecordCount), "record");

    private static string CauseOfLag(GroupFacts facts, ConsumerLag worst, long lag) =>
        facts switch
        {
            { Stuck: { } stuck } =>
                $", because {stuck.ClientId} at {stuck.Host} waits at offset {stuck.Offset} of {stuck.Topic}/{stuck.Partition}",
            { IsRebalancing: true } => ", because it is rebalancing",
            { Group.Members: [] } => ", and has no members",
            { Blocking: { } transaction } => $", because read_committed consumers wait for {transaction.Describe()}",
            _ when worst.Reader is null => $", because no member is assigned to {worst.Partition}",
            _ when facts.Lags.All(each => each.Committed == Offset.None) => ", and has committed no offsets",
            { SinceCommitMs: >= NotCommittingMs } =>
                $", and its members have not committed for {Counted.Of(facts.SinceCommitMs / 60_000, "minute")}",
            { Lags.Count: > 1 } when lag >= HotRecordsMin && worst.RecordCount >= HotShare * lag =>
                $", mostly in one partition, {worst.Partition}, so more members would not help",
            { LagSeconds: <= CommitSeconds } when !facts.Lags.Any(IsUncommitted) =>
                ", which is normal: they are only seconds old, and consumers commit at intervals",
            { LagSeconds: not null, RecordsPerSecond: >= 1 } =>
                $", because records have arrived faster than its members process them, and {facts.RecordsPerSecond:0} more arrive "
                    + (
                        facts.Group.Members.Count < facts.Lags.Count
                            ? "each second. Add members"
                            : "each second. Add partitions and members"
                    ),
            { LagSeconds: not null } => ", because its members are still working through earlier records. Hardly any new ones arrive",
            _ => ", which its members have not yet processed and committed",
        };

    private static string? UnderReplicated(string topic, PartitionAssignment partition, IReadOnlySet<NodeId> alive)
    {
        string[] causes =
        [
            .. partition
                .Replicas.Except(partition.InSyncReplicas.Where(alive.Contains))
                .Select(node =>
                    !alive.Contains(node) ? $"broker {node} is down"
                    : partition.Adding.Contains(node) ? $"broker {node} is copying it for a reassignment"
                    : $"broker {node} has not caught up"
                ),
        ];
        return causes is []
            ? null
            : $"Partition {topic}-{partition.Partition} is under-replicated, because {string.Join(" and ", causes)}.";
    }

    private static string[] Limit(IEnumerable<string> findings)
    {
        string[] all = [.. findings];
        return all.Length <= ListedMax ? all : [.. all[..ListedMax], $"And {all.Length - ListedMax} more of this kind."];
    }
}

/// <summary>What is known about a group. Offline has a sentence for each partition that cannot be read.</summary>
internal sealed record GroupFacts(
    GroupView Group,
    IReadOnlyList<ConsumerLag> Lags,
    IReadOnlyList<string> Offline,
    OpenTransaction? Blocking,
    long SinceCommitMs
)
{
    /// <summary>The age of the oldest record that the group has not committed; null if it is unknown.</summary>
    public double? LagSeconds { get; init; }

    /// <summary>The record at which a hosted consumer has waited longest, or null.</summary>
    public StuckSummary? Stuck { get; init; }

    /// <summary>How fast the group's topics are written.</summary>
    public double RecordsPerSecond { get; init; }

    public bool IsRebalancing => Group.State is not ("STABLE" or "EMPTY");
}

/// <summary>An open transaction in one partition. The id is null if the caller may not describe it.</summary>
internal sealed record OpenTransaction(string? Id, TopicPartition Partition, long AgeMs, int TimeoutMs)
{
    public string Describe() =>
        $"{(Id is null ? "a transaction" : $"transaction '{Id}'")} in {Partition}, "
        + $"which has been open for {AgeMs / 1_000} s and times out after {TimeoutMs / 1_000} s";
}
