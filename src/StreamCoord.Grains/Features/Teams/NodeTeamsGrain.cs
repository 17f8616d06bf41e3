using Orleans.Concurrency;
using StreamCoord.Figures;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Figures;

namespace StreamCoord.Grains.Teams;

/// <summary>Reports the sizes that count for the limits of teams. Key: the node.</summary>
[Alias("StreamCoord.INodeTeamsGrain")]
internal interface INodeTeamsGrain : IGrainWithStringKey
{
    /// <summary>Measures the logs of these topics that the node leads, as far as it can promptly.</summary>
    [Alias("Measure")]
    Task<List<LogFigures>> Measure([Immutable] TopicId[] topics);
}

/// <summary>Has its own <see cref="LedLogs"/>: that of the figures would forget its timestamps in every call that needs none.</summary>
[Reentrant, NodePlacement, GrainType("node-teams")]
internal sealed class NodeTeamsGrain(LedLogs logs) : Grain, INodeTeamsGrain
{
    public async Task<List<LogFigures>> Measure(TopicId[] topics) => (await logs.MeasureAsync(topics, [])).Logs;
}
