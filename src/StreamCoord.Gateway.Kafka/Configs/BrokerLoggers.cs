using System.Globalization;
using StreamCoord.Brokers;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Kafka.Configs;

/// <summary>The config resource of a broker's log levels (KIP-412). Unlike in Kafka, any broker serves it for the others too.</summary>
internal sealed class BrokerLoggers(ILogLevels levels)
{
    public Task<(ConfigReply Reply, IReadOnlyList<LoggerLevel> Loggers)> DescribeAsync(string broker) =>
        AskAsync(broker, async node => (ConfigReply.Done, await levels.DescribeAsync(node)));

    public async Task<ConfigReply> AlterAsync(string broker, IReadOnlyList<ConfigChange> changes, bool validateOnly) =>
        changes.Any(change => change is { Name: "root", Value: null })
            ? new(ErrorCode.InvalidRequest, "The level of the root logger cannot be deleted. Set another level instead.")
            : (await AskAsync(broker, async node => (await levels.AlterAsync(node, changes, validateOnly), []))).Reply;

    private static async Task<(ConfigReply Reply, IReadOnlyList<LoggerLevel> Loggers)> AskAsync(
        string broker,
        Func<NodeId, Task<(ConfigReply, IReadOnlyList<LoggerLevel>)>> ask
    )
    {
        try
        {
            return int.TryParse(broker, NumberStyles.None, CultureInfo.InvariantCulture, out int id)
                ? await ask(new NodeId(id))
                : (new(ErrorCode.InvalidRequest, $"'{broker}' is not a valid broker id."), []);
        }
        catch (IOException failure)
        {
            return (new(ErrorCode.InvalidRequest, failure.Message), []);
        }
    }
}
