using StreamCoord.Brokers;
using StreamCoord.Events;
using StreamCoord.Grains.Cluster;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Logging;

/// <inheritdoc cref="ILogLevels"/>
internal sealed class LogLevels(IGrainFactory grains, IClusterNodes nodes, IEventLog events) : ILogLevels
{
    public async Task<IReadOnlyList<LoggerLevel>> DescribeAsync(NodeId broker) => await GrainOf(broker).Describe();

    public async Task<ConfigReply> AlterAsync(NodeId broker, IReadOnlyList<ConfigChange> changes, bool validateOnly)
    {
        if (await GrainOf(broker).Alter([.. changes], validateOnly) is { } problem)
        {
            return new ConfigReply(ErrorCode.InvalidConfig, problem);
        }
        if (!validateOnly && changes.Count > 0)
        {
            string after = string.Join('\n', changes.Select(change => $"{change.Name}={change.Value ?? "(as configured)"}"));
            events.Changed("Changed the log levels of", SubjectKinds.Broker, $"{broker}", after: after);
        }
        return ConfigReply.Done;
    }

    private INodeLoggingGrain GrainOf(NodeId broker) =>
        nodes.Running.Contains(broker)
            ? grains.GetGrain<INodeLoggingGrain>(NodeKey.Of(broker, ""))
            : throw new IOException($"Broker {broker} is not running.");
}
