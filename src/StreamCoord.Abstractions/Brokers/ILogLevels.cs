using StreamCoord.Topics;

namespace StreamCoord.Brokers;

/// <summary>The log levels of each silo, with Kafka's names. A change lasts until that silo restarts. Checks no permissions.</summary>
internal interface ILogLevels
{
    /// <summary>Returns a silo's loggers by name.</summary>
    /// <exception cref="IOException">The silo is down.</exception>
    Task<IReadOnlyList<LoggerLevel>> DescribeAsync(NodeId broker);

    /// <summary>Applies all changes, or none. A change without a value restores the configured level.</summary>
    /// <exception cref="IOException">The silo is down.</exception>
    Task<ConfigReply> AlterAsync(NodeId broker, IReadOnlyList<ConfigChange> changes, bool validateOnly);
}

/// <summary>A logger, or a namespace of loggers.</summary>
/// <param name="Name">Its .NET category, or <c>root</c>.</param>
/// <param name="Level">The lowest level that it writes: TRACE, DEBUG, INFO, WARN, ERROR, FATAL or OFF.</param>
/// <param name="IsChanged">Whether that was set for this name while the silo runs.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.LoggerLevel")]
internal sealed record LoggerLevel([property: Id(0)] string Name, [property: Id(1)] string Level, [property: Id(2)] bool IsChanged);
