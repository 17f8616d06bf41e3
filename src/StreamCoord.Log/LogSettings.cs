namespace StreamCoord.Log;

/// <summary>Which partition a log stores, and what the log has been told about it. Memory only; thread-safe.</summary>
public sealed class LogSettings
{
    private LogConfig _config;

    internal LogSettings(string directory, LogConfig config) => (Directory, _config) = (directory, config);

    /// <summary>True if no other replica can refill this log. Recovery then never gives lost offsets to new records.</summary>
    public bool IsOnlyReplica { get; set; }

    /// <summary>True while <see cref="PartitionLog.Config"/> only stands in for the topic's configuration.</summary>
    public bool AwaitsConfig { get; set; }

    internal LogConfig Config => Volatile.Read(ref _config);

    /// <summary>Null until <see cref="PartitionLog.Attach"/>.</summary>
    internal ILogOwner? Owner { get; set; }

    internal string Directory { get; }

    internal (TopicId TopicId, int Partition) Key { get; init; }

    /// <summary>Returns the topic and partition as Kafka writes them, or null if the topic's name is unknown.</summary>
    internal Func<string?>? FindName { get; init; }

    /// <summary>True for an internal topic. Its writer acts on what it has read in one epoch, so each append must name that.</summary>
    internal bool RequiresEpoch { get; init; }

    /// <summary>Identifies the log in messages.</summary>
    internal string Label => FindName?.Invoke() is { } name ? $"{name} ({Directory})" : Directory;

    /// <summary>Returns the previous configuration.</summary>
    internal LogConfig Replace(LogConfig config) => Interlocked.Exchange(ref _config, config);
}
