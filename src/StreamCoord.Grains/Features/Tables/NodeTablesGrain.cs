using Orleans.Concurrency;
using StreamCoord.Grains.Cluster;

namespace StreamCoord.Grains.Tables;

/// <summary>Reaches the writers of a node's tables. Key: the node.</summary>
[Alias("StreamCoord.INodeTablesGrain")]
internal interface INodeTablesGrain : IGrainWithStringKey
{
    /// <summary>Completes when the writer has tried one commit, or at once if the node has no writer for the topic.</summary>
    [Alias("Commit")]
    Task Commit(string topic);

    /// <summary>Returns why the node does not write the topic's table now, or null.</summary>
    [Alias("FindProblem")]
    Task<string?> FindProblem(string topic);
}

/// <inheritdoc cref="INodeTablesGrain"/>
[Reentrant, NodePlacement, GrainType("node-tables")]
internal sealed class NodeTablesGrain(TableJob job, TableTopics topics) : Grain, INodeTablesGrain
{
    public const string NoWriter = "Partition 0 has no leader, which would write the table.";

    public async Task Commit(string topic) => await ((await job.EnsureAsync(topic))?.CommitAsync() ?? Task.CompletedTask);

    public async Task<string?> FindProblem(string topic) =>
        await job.EnsureAsync(topic) is { } table ? table.LastFailure
        // This silo may not have seen the topic's new configuration yet.
        : topics.Find(topic) is null ? null
        : NoWriter;
}
