using StreamCoord.Groups;
using StreamCoord.Shares;

namespace StreamCoord.Silo.Options;

/// <summary>Reads <see cref="GroupOptions"/>, where the options and their ranges are documented.</summary>
internal static class GroupSettings
{
    private const int PartitionsMax = 1_000;
    private const int MembersMax = 1_000_000;
    private const int StandbysMax = 5;

    /// <summary>Any string of this length fits in a record, whichever characters it contains.</summary>
    private const int MetadataMax = 8_000;

    public static GroupOptions Read(SettingsReader settings)
    {
        var defaults = new GroupOptions();
        int sessionTimeoutMsMin = settings.Number("Groups:SessionTimeoutMsMin", defaults.SessionTimeoutMsMin, 1, int.MaxValue);
        int sessionTimeoutMsMax = settings.Number("Groups:SessionTimeoutMsMax", defaults.SessionTimeoutMsMax, 1, int.MaxValue);
        if (sessionTimeoutMsMin > sessionTimeoutMsMax)
        {
            throw SettingsReader.Refuse(
                "Groups:SessionTimeoutMsMin",
                $"{sessionTimeoutMsMin}",
                $"it must not exceed Groups:SessionTimeoutMsMax, which is {sessionTimeoutMsMax}"
            );
        }
        Range session = ReadRange(
            settings,
            "Groups:ConsumerSessionTimeoutMs",
            defaults.ConsumerSessionTimeoutMs,
            defaults.ConsumerSessionTimeoutMsMin,
            defaults.ConsumerSessionTimeoutMsMax
        );
        Range heartbeat = ReadRange(
            settings,
            "Groups:ConsumerHeartbeatIntervalMs",
            defaults.ConsumerHeartbeatIntervalMs,
            defaults.ConsumerHeartbeatIntervalMsMin,
            defaults.ConsumerHeartbeatIntervalMsMax
        );
        if (heartbeat.Value >= session.Value)
        {
            throw SettingsReader.Refuse(
                "Groups:ConsumerHeartbeatIntervalMs",
                $"{heartbeat.Value}",
                $"it must be less than Groups:ConsumerSessionTimeoutMs, which is {session.Value}"
            );
        }
        return new GroupOptions
        {
            Shares = ReadShares(settings),
            Streams = ReadStreams(settings),
            OffsetsPartitions = settings.Number("Groups:OffsetsPartitions", defaults.OffsetsPartitions, 1, PartitionsMax),
            SessionTimeoutMsMin = sessionTimeoutMsMin,
            SessionTimeoutMsMax = sessionTimeoutMsMax,
            InitialRebalanceDelayMs = settings.Number("Groups:InitialRebalanceDelayMs", defaults.InitialRebalanceDelayMs, 0, int.MaxValue),
            MembersMax = settings.Number("Groups:MembersMax", defaults.MembersMax, 1, MembersMax),
            OffsetMetadataMax = settings.Number("Groups:OffsetMetadataMax", defaults.OffsetMetadataMax, 0, MetadataMax),
            OffsetsRetentionMs = settings.Number("Groups:OffsetsRetentionMs", defaults.OffsetsRetentionMs, 1, long.MaxValue),
            RetentionCheckIntervalMs = settings.Number(
                "Groups:RetentionCheckIntervalMs",
                defaults.RetentionCheckIntervalMs,
                1,
                int.MaxValue
            ),
            LoadWaitMs = settings.Number("Groups:LoadWaitMs", defaults.LoadWaitMs, 0, int.MaxValue),
            ConsumerSessionTimeoutMs = session.Value,
            ConsumerSessionTimeoutMsMin = session.Min,
            ConsumerSessionTimeoutMsMax = session.Max,
            ConsumerHeartbeatIntervalMs = heartbeat.Value,
            ConsumerHeartbeatIntervalMsMin = heartbeat.Min,
            ConsumerHeartbeatIntervalMsMax = heartbeat.Max,
            ConsumerMembersMax = settings.Number("Groups:ConsumerMembersMax", defaults.ConsumerMembersMax, 1, MembersMax),
            MigrationPolicy = settings.Choice("Groups:MigrationPolicy", defaults.MigrationPolicy),
        };
    }

    private static ShareOptions ReadShares(SettingsReader settings)
    {
        var defaults = new ShareOptions();
        Range lockDurationMs = ReadRange(
            settings,
            "Shares:LockDurationMs",
            defaults.LockDurationMs,
            defaults.LockDurationMsMin,
            defaults.LockDurationMsMax,
            1_000,
            3_600_000
        );
        Range deliveryLimit = ReadRange(
            settings,
            "Shares:DeliveryLimit",
            defaults.DeliveryLimit,
            defaults.DeliveryLimitMin,
            defaults.DeliveryLimitMax,
            2,
            25
        );
        Range recordLocks = ReadRange(
            settings,
            "Shares:RecordLocks",
            defaults.RecordLocks,
            defaults.RecordLocksMin,
            defaults.RecordLocksMax,
            100,
            10_000
        );
        Range sessionTimeoutMs = ReadRange(
            settings,
            "Shares:SessionTimeoutMs",
            defaults.SessionTimeoutMs,
            defaults.SessionTimeoutMsMin,
            defaults.SessionTimeoutMsMax
        );
        Range heartbeatIntervalMs = ReadRange(
            settings,
            "Shares:HeartbeatIntervalMs",
            defaults.HeartbeatIntervalMs,
            defaults.HeartbeatIntervalMsMin,
            defaults.HeartbeatIntervalMsMax
        );
        if (heartbeatIntervalMs.Value >= sessionTimeoutMs.Value)
        {
            throw SettingsReader.Refuse(
                "Shares:HeartbeatIntervalMs",
                $"{heartbeatIntervalMs.Value}",
                "it must be less than Shares:SessionTimeoutMs"
            );
        }
        long retainedBytesMax = settings.Number("Shares:RetainedBytesMax", defaults.RetainedBytesMax, 0, long.MaxValue);
        return new ShareOptions
        {
            LockDurationMs = lockDurationMs.Value,
            LockDurationMsMin = lockDurationMs.Min,
            LockDurationMsMax = lockDurationMs.Max,
            DeliveryLimit = deliveryLimit.Value,
            DeliveryLimitMin = deliveryLimit.Min,
            DeliveryLimitMax = deliveryLimit.Max,
            RecordLocks = recordLocks.Value,
            RecordLocksMin = recordLocks.Min,
            RecordLocksMax = recordLocks.Max,
            SessionTimeoutMs = sessionTimeoutMs.Value,
            SessionTimeoutMsMin = sessionTimeoutMs.Min,
            SessionTimeoutMsMax = sessionTimeoutMs.Max,
            HeartbeatIntervalMs = heartbeatIntervalMs.Value,
            HeartbeatIntervalMsMin = heartbeatIntervalMs.Min,
            HeartbeatIntervalMsMax = heartbeatIntervalMs.Max,
            MembersMax = settings.Number("Shares:MembersMax", defaults.MembersMax, 1, 1_000),
            RetainedBytes = settings.Number(
                "Shares:RetainedBytes",
                Math.Min(defaults.RetainedBytes, retainedBytesMax),
                0,
                retainedBytesMax
            ),
            RetainedBytesMax = retainedBytesMax,
            SessionsMax = settings.Number("Shares:SessionsMax", defaults.SessionsMax, 1, int.MaxValue),
            DeadLetterPrefix = settings.Text("Shares:DeadLetterPrefix", defaults.DeadLetterPrefix, "a prefix, or *")!,
            CreatesDeadLetterTopics = settings.Flag("Shares:CreatesDeadLetterTopics", false),
        };
    }

    private static StreamsGroupOptions ReadStreams(SettingsReader settings)
    {
        var defaults = new StreamsGroupOptions();
        Range session = ReadRange(
            settings,
            "StreamsGroups:SessionTimeoutMs",
            defaults.SessionTimeoutMs,
            defaults.SessionTimeoutMsMin,
            defaults.SessionTimeoutMsMax
        );
        Range heartbeat = ReadRange(
            settings,
            "StreamsGroups:HeartbeatIntervalMs",
            defaults.HeartbeatIntervalMs,
            defaults.HeartbeatIntervalMsMin,
            defaults.HeartbeatIntervalMsMax
        );
        if (heartbeat.Value >= session.Value)
        {
            throw SettingsReader.Refuse(
                "StreamsGroups:HeartbeatIntervalMs",
                $"{heartbeat.Value}",
                $"it must be less than StreamsGroups:SessionTimeoutMs, which is {session.Value}"
            );
        }
        int standbysMax = settings.Number("StreamsGroups:StandbyReplicasMax", defaults.StandbyReplicasMax, 0, StandbysMax);
        return new StreamsGroupOptions
        {
            SessionTimeoutMs = session.Value,
            SessionTimeoutMsMin = session.Min,
            SessionTimeoutMsMax = session.Max,
            HeartbeatIntervalMs = heartbeat.Value,
            HeartbeatIntervalMsMin = heartbeat.Min,
            HeartbeatIntervalMsMax = heartbeat.Max,
            InitialRebalanceDelayMs = settings.Number(
                "StreamsGroups:InitialRebalanceDelayMs",
                defaults.InitialRebalanceDelayMs,
                0,
                int.MaxValue
            ),
            StandbyReplicas = settings.Number("StreamsGroups:StandbyReplicas", defaults.StandbyReplicas, 0, standbysMax),
            StandbyReplicasMax = standbysMax,
            MembersMax = settings.Number("StreamsGroups:MembersMax", defaults.MembersMax, 1, defaults.MembersMax),
        };
    }

    private static Range ReadRange(
        SettingsReader settings,
        string name,
        int value,
        int min,
        int max,
        int lowest = 1,
        int highest = int.MaxValue
    )
    {
        var read = new Range(
            settings.Number(name, value, lowest, highest),
            settings.Number($"{name}Min", min, lowest, highest),
            settings.Number($"{name}Max", max, lowest, highest)
        );
        return read.Min <= read.Value && read.Value <= read.Max
            ? read
            : throw SettingsReader.Refuse(
                name,
                $"{read.Value}",
                $"expected a number from {name}Min, which is {read.Min}, to {name}Max, which is {read.Max}"
            );
    }

    private readonly record struct Range(int Value, int Min, int Max);
}
