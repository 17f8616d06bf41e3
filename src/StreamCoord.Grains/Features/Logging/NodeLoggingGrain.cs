using Microsoft.Extensions.Logging;
using StreamCoord.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Logging;

/// <summary>Reads and changes a node's log levels. Key: the node.</summary>
[Alias("StreamCoord.INodeLoggingGrain")]
internal interface INodeLoggingGrain : IGrainWithStringKey
{
    [Alias("Describe")]
    Task<LoggerLevel[]> Describe();

    /// <summary>Returns why the changes are refused, or null.</summary>
    [Alias("Alter")]
    Task<string?> Alter(ConfigChange[] changes, bool validateOnly);
}

/// <inheritdoc cref="INodeLoggingGrain"/>
[NodePlacement, GrainType("node-logging")]
internal sealed class NodeLoggingGrain(LevelOverrides levels, ILoggerFactory loggers) : Grain, INodeLoggingGrain
{
    public Task<LoggerLevel[]> Describe() => Task.FromResult(levels.Describe(loggers));

    public Task<string?> Alter(ConfigChange[] changes, bool validateOnly)
    {
        string? problem = levels.Check(changes);
        if (problem is null && !validateOnly)
        {
            levels.Apply(changes);
        }
        return Task.FromResult(problem);
    }
}
