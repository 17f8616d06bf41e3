using Microsoft.Extensions.Logging;

namespace StreamCoord.Grains.Replicas;

/// <summary>Tracks outages of the database that holds the leadership table. One per silo; thread-safe.</summary>
internal sealed partial class DatabaseOutage(string store, TimeProvider time, ILogger<DatabaseOutage> logger)
{
    /// <summary>How often an ongoing outage is logged again.</summary>
    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(30);

    // Leaders retry a change every few seconds, so only repeated, recent failures are reported.
    private static readonly TimeSpan RefusalPatience = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan RefusalMemory = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();

    /// <summary>The time of the first failure since the last success. Guarded by the lock, as is <c>_loggedAt</c>.</summary>
    private DateTimeOffset? _since;

    private long _loggedAt;

    // Why the database must not be used although it responds, as after a rollback; otherwise null.
    private volatile string? _unusable;

    // The writes that have failed in a row: the last reason, and the timestamps of the first and the last. Guarded by the lock.
    private (string Reason, long First, long Last)? _refusals;

    /// <summary>When the outage began; null if the database is available.</summary>
    public DateTimeOffset? Since
    {
        get
        {
            lock (_lock)
            {
                return _since;
            }
        }
    }

    /// <summary>Describes the outage and its impact; null if the database is available.</summary>
    /// <remarks>Each silo notices an outage at another time. The text has no time, so that the list of problems shows it once.</remarks>
    public string? Describe() =>
        Since is not null
            ? _unusable
                ?? $"The {store} is unreachable. Leaders and in-sync replicas cannot change until it recovers. "
                    + "If a silo fails, partitions that it led are offline, and acks=all writes fail on those that it followed."
            : DescribeRefusals();

    /// <summary>Records why a write has failed; null if it has succeeded. A full or read-only store still serves reads.</summary>
    public void Written(string? refusal)
    {
        lock (_lock)
        {
            long now = time.GetTimestamp();
            _refusals = refusal is null ? null : (refusal, FindRecentRefusals()?.First ?? now, now);
        }
    }

    /// <summary>Records a successful request.</summary>
    public void Answered()
    {
        lock (_lock)
        {
            if (_since is { } since)
            {
                (_since, _refusals) = (null, null);
                LogOver(logger, since);
            }
        }
    }

    /// <summary>Records a failed request. The reason for an unusable database names the remedy.</summary>
    public void Failed(string reason, bool isUnusable = false)
    {
        lock (_lock)
        {
            _unusable = isUnusable ? reason : null;
            bool isNew = _since is null;
            _since ??= time.GetUtcNow();
            if (isNew || time.GetElapsedTime(_loggedAt) >= LogInterval)
            {
                _loggedAt = time.GetTimestamp();
                LogLasts(logger, _since.Value, reason);
            }
        }
    }

    private (string Reason, long First, long Last)? FindRecentRefusals() =>
        _refusals is { } refusals && time.GetElapsedTime(refusals.Last) < RefusalMemory ? refusals : null;

    private string? DescribeRefusals()
    {
        lock (_lock)
        {
            return FindRecentRefusals() is var (reason, first, last) && time.GetElapsedTime(first, last) >= RefusalPatience
                ? $"The {store} refuses writes, so leaders and in-sync replicas cannot change. Check whether it is full or read-only. "
                    + reason
                : null;
        }
    }

    [LoggerMessage(
        2832,
        LogLevel.Warning,
        "The leadership table has been unreachable since {Since:O}: {Reason} This silo keeps serving the partitions that it leads. "
            + "Leaders and in-sync replicas cannot change until it recovers."
    )]
    private static partial void LogLasts(ILogger logger, DateTimeOffset since, string reason);

    [LoggerMessage(2838, LogLevel.Information, "The leadership table is reachable again. The outage began at {Since:O}.")]
    private static partial void LogOver(ILogger logger, DateTimeOffset since);
}
