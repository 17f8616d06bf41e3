using StreamCoord.Configuration;

namespace StreamCoord.Groups;

/// <summary>Limits and timeouts of streams groups (KIP-1071). Immutable; a change needs a restart.</summary>
public sealed class StreamsGroupOptions
{
    /// <summary>The default <c>streams.session.timeout.ms</c>. Default 45 s, as Kafka's <c>group.streams.session.timeout.ms</c>.</summary>
    [Option("StreamsGroups:SessionTimeoutMs", min: 1)]
    public int SessionTimeoutMs { get; init; } = 45_000;

    /// <summary>
    /// The minimum <c>streams.session.timeout.ms</c>. Default 45 s, as Kafka's <c>group.streams.min.session.timeout.ms</c>.
    /// </summary>
    [Option("StreamsGroups:SessionTimeoutMsMin", min: 1)]
    public int SessionTimeoutMsMin { get; init; } = 45_000;

    /// <summary>
    /// The maximum <c>streams.session.timeout.ms</c>. Default 60 s, as Kafka's <c>group.streams.max.session.timeout.ms</c>.
    /// </summary>
    [Option("StreamsGroups:SessionTimeoutMsMax", min: 1)]
    public int SessionTimeoutMsMax { get; init; } = 60_000;

    /// <summary>
    /// The default <c>streams.heartbeat.interval.ms</c>. Default 5 s, as Kafka's <c>group.streams.heartbeat.interval.ms</c>.
    /// </summary>
    [Option("StreamsGroups:HeartbeatIntervalMs", min: 1)]
    public int HeartbeatIntervalMs { get; init; } = 5_000;

    /// <summary>
    /// The minimum <c>streams.heartbeat.interval.ms</c>. Default 5 s, as Kafka's <c>group.streams.min.heartbeat.interval.ms</c>.
    /// </summary>
    [Option("StreamsGroups:HeartbeatIntervalMsMin", min: 1)]
    public int HeartbeatIntervalMsMin { get; init; } = 5_000;

    /// <summary>
    /// The maximum <c>streams.heartbeat.interval.ms</c>. Default 15 s, as Kafka's <c>group.streams.max.heartbeat.interval.ms</c>.
    /// </summary>
    [Option("StreamsGroups:HeartbeatIntervalMsMax", min: 1)]
    public int HeartbeatIntervalMsMax { get; init; } = 15_000;

    /// <summary>
    /// The default <c>streams.initial.rebalance.delay.ms</c>. Default 3 s, as Kafka's <c>group.streams.initial.rebalance.delay.ms</c>,
    /// because a task that moves must restore its state.
    /// </summary>
    [Option("StreamsGroups:InitialRebalanceDelayMs", min: 0)]
    public int InitialRebalanceDelayMs { get; init; } = 3_000;

    /// <summary>The default <c>streams.num.standby.replicas</c>. Default 0, as Kafka's <c>group.streams.num.standby.replicas</c>.</summary>
    [Option("StreamsGroups:StandbyReplicas", min: 0, MaxFrom = nameof(StandbyReplicasMax))]
    public int StandbyReplicas { get; init; }

    /// <summary>The maximum <c>streams.num.standby.replicas</c>. Default 2, as Kafka's <c>group.streams.max.standby.replicas</c>.</summary>
    [Option("StreamsGroups:StandbyReplicasMax", min: 0, max: 5)]
    public int StandbyReplicasMax { get; init; } = 2;

    /// <summary>
    /// The most stream threads in a group. Default 10,000, because each join or leave recomputes the assignment. Kafka's
    /// <c>group.streams.max.size</c> is unlimited.
    /// </summary>
    [Option("StreamsGroups:MembersMax", min: 1, max: 10_000)]
    public int MembersMax { get; init; } = 10_000;
}
