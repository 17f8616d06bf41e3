using StreamCoord.Topics;

namespace StreamCoord.Groups;

/// <summary>The group configurations that apply to streams groups.</summary>
internal static class StreamsGroupConfigs
{
    public const string Prefix = "streams.";
    public const string HeartbeatIntervalMs = Prefix + "heartbeat.interval.ms";
    public const string InitialRebalanceDelayMs = Prefix + "initial.rebalance.delay.ms";
    public const string StandbyReplicas = Prefix + "num.standby.replicas";
    public const string SessionTimeoutMs = Prefix + "session.timeout.ms";

    /// <summary>The definitions, sorted by name.</summary>
    public static IEnumerable<TopicConfigDefinition> Define(StreamsGroupOptions options) =>
        [
            .. GroupConfigs.DefineWithoutEffect(Prefix),
            GroupConfigs.Int(
                HeartbeatIntervalMs,
                options.HeartbeatIntervalMs,
                options.HeartbeatIntervalMsMin,
                options.HeartbeatIntervalMsMax,
                "The heartbeat interval of streams group members."
            ),
            GroupConfigs.Int(
                InitialRebalanceDelayMs,
                options.InitialRebalanceDelayMs,
                0,
                int.MaxValue,
                "How long the first assignment of an empty streams group waits for more members."
            ),
            GroupConfigs.Int(
                StandbyReplicas,
                options.StandbyReplicas,
                0,
                options.StandbyReplicasMax,
                "How many other instances keep the state of each task current."
            ),
            GroupConfigs.Int(
                SessionTimeoutMs,
                options.SessionTimeoutMs,
                options.SessionTimeoutMsMin,
                options.SessionTimeoutMsMax,
                "The session timeout of streams group members."
            ),
        ];
}
