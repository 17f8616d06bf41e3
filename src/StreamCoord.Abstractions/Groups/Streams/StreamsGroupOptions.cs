namespace StreamCoord.Groups;

/// <summary>Limits and timeouts of streams groups (KIP-1071). Immutable; a change needs a restart.</summary>
public sealed class StreamsGroupOptions
{
    /// <summary>
    /// <c>StreamsGroups:SessionTimeoutMs</c>: the default <c>streams.session.timeout.ms</c>. Default 45 s, as Kafka's
    /// <c>group.streams.session.timeout.ms</c>.
    /// </summary>
    public int SessionTimeoutMs { get; init; } = 45_000;

    /// <summary>
    /// <c>StreamsGroups:SessionTimeoutMsMin</c>: the minimum <c>streams.session.timeout.ms</c>. Default 45 s, as Kafka's
    /// <c>group.streams.min.session.timeout.ms</c>.
    /// </summary>
    public int SessionTimeoutMsMin { get; init; } = 45_000;

    /// <summary>
    /// <c>StreamsGroups:SessionTimeoutMsMax</c>: the maximum <c>streams.session.timeout.ms</c>. Default 60 s, as Kafka's
    /// <c>group.streams.max.session.timeout.ms</c>.
    /// </summary>
    public int SessionTimeoutMsMax { get; init; } = 60_000;

    /// <summary>
    /// <c>StreamsGroups:HeartbeatIntervalMs</c>: the default <c>streams.heartbeat.interval.ms</c>. Default 5 s, as Kafka's
    /// <c>group.streams.heartbeat.interval.ms</c>.
    /// </summary>
    public int HeartbeatIntervalMs { get; init; } = 5_000;

    /// <summary>
    /// <c>StreamsGroups:HeartbeatIntervalMsMin</c>: the minimum <c>streams.heartbeat.interval.ms</c>. Default 5 s, as Kafka's
    /// <c>group.streams.min.heartbeat.interval.ms</c>.
    /// </summary>
    public int HeartbeatIntervalMsMin { get; init; } = 5_000;

    /// <summary>
    /// <c>StreamsGroups:HeartbeatIntervalMsMax</c>: the maximum <c>streams.heartbeat.interval.ms</c>. Default 15 s, as Kafka's
    /// <c>group.streams.max.heartbeat.interval.ms</c>.
    /// </summary>
    public int HeartbeatIntervalMsMax { get; init; } = 15_000;

    /// <summary>
    /// <c>StreamsGroups:InitialRebalanceDelayMs</c>: the default <c>streams.initial.rebalance.delay.ms</c>. Default 3 s, as Kafka's
    /// <c>group.streams.initial.rebalance.delay.ms</c>, because a task that moves must restore its state.
    /// </summary>
    public int InitialRebalanceDelayMs { get; init; } = 3_000;

    /// <summary>
    /// <c>StreamsGroups:StandbyReplicas</c>: the default <c>streams.num.standby.replicas</c>. Default 0, as Kafka's
    /// <c>group.streams.num.standby.replicas</c>.
    /// </summary>
    public int StandbyReplicas { get; init; }

    /// <summary>
    /// <c>StreamsGroups:StandbyReplicasMax</c>: the maximum <c>streams.num.standby.replicas</c>. 0 to 5. Default 2, as Kafka's
    /// <c>group.streams.max.standby.replicas</c>.
    /// </summary>
    public int StandbyReplicasMax { get; init; } = 2;

    /// <summary>
    /// <c>StreamsGroups:MembersMax</c>: the most stream threads in a group. 1 to 10,000. Default 10,000, because each join or leave
    /// recomputes the assignment. Kafka's <c>group.streams.max.size</c> is unlimited.
    /// </summary>
    public int MembersMax { get; init; } = 10_000;
}
