using StreamCoord.Grains.Startup;
using StreamCoord.Groups;
using StreamCoord.Shares;

namespace StreamCoord.Grains.Groups;

/// <summary>Refuses options of groups that contradict each other.</summary>
internal sealed class GroupOptionRules(IOptionReader reader)
{
    public void Check(GroupOptions groups)
    {
        if (groups.SessionTimeoutMsMin > groups.SessionTimeoutMsMax)
        {
            throw reader.Refuse(
                "Groups:SessionTimeoutMsMin",
                $"{groups.SessionTimeoutMsMin}",
                $"it must not exceed Groups:SessionTimeoutMsMax, which is {groups.SessionTimeoutMsMax}"
            );
        }
        RequireWithin(
            "Groups:ConsumerSessionTimeoutMs",
            groups.ConsumerSessionTimeoutMs,
            groups.ConsumerSessionTimeoutMsMin,
            groups.ConsumerSessionTimeoutMsMax
        );
        RequireWithin(
            "Groups:ConsumerHeartbeatIntervalMs",
            groups.ConsumerHeartbeatIntervalMs,
            groups.ConsumerHeartbeatIntervalMsMin,
            groups.ConsumerHeartbeatIntervalMsMax
        );
        RequireLess(
            "Groups:ConsumerHeartbeatIntervalMs",
            groups.ConsumerHeartbeatIntervalMs,
            "Groups:ConsumerSessionTimeoutMs",
            groups.ConsumerSessionTimeoutMs
        );
        Check(groups.Shares);
        Check(groups.Streams);
    }

    private void Check(ShareOptions shares)
    {
        RequireWithin("Shares:LockDurationMs", shares.LockDurationMs, shares.LockDurationMsMin, shares.LockDurationMsMax);
        RequireWithin("Shares:DeliveryLimit", shares.DeliveryLimit, shares.DeliveryLimitMin, shares.DeliveryLimitMax);
        RequireWithin("Shares:RecordLocks", shares.RecordLocks, shares.RecordLocksMin, shares.RecordLocksMax);
        RequireWithin("Shares:SessionTimeoutMs", shares.SessionTimeoutMs, shares.SessionTimeoutMsMin, shares.SessionTimeoutMsMax);
        RequireWithin(
            "Shares:HeartbeatIntervalMs",
            shares.HeartbeatIntervalMs,
            shares.HeartbeatIntervalMsMin,
            shares.HeartbeatIntervalMsMax
        );
        if (shares.HeartbeatIntervalMs >= shares.SessionTimeoutMs)
        {
            throw reader.Refuse(
                "Shares:HeartbeatIntervalMs",
                $"{shares.HeartbeatIntervalMs}",
                "it must be less than Shares:SessionTimeoutMs"
            );
        }
    }

    private void Check(StreamsGroupOptions streams)
    {
        RequireWithin("StreamsGroups:SessionTimeoutMs", streams.SessionTimeoutMs, streams.SessionTimeoutMsMin, streams.SessionTimeoutMsMax);
        RequireWithin(
            "StreamsGroups:HeartbeatIntervalMs",
            streams.HeartbeatIntervalMs,
            streams.HeartbeatIntervalMsMin,
            streams.HeartbeatIntervalMsMax
        );
        RequireLess(
            "StreamsGroups:HeartbeatIntervalMs",
            streams.HeartbeatIntervalMs,
            "StreamsGroups:SessionTimeoutMs",
            streams.SessionTimeoutMs
        );
    }

    private void RequireWithin(string key, int value, int min, int max)
    {
        if (value < min || value > max)
        {
            throw reader.Refuse(key, $"{value}", $"expected a number from {key}Min, which is {min}, to {key}Max, which is {max}");
        }
    }

    private void RequireLess(string key, int value, string limitKey, int limit)
    {
        if (value >= limit)
        {
            throw reader.Refuse(key, $"{value}", $"it must be less than {limitKey}, which is {limit}");
        }
    }
}
