using StreamCoord.ClientMetrics;
using StreamCoord.Grains.Cluster;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ClientMetrics;

/// <summary>Joins the clients of all nodes. Thread-safe.</summary>
internal sealed class ClientSurvey(IGrainFactory grains, IClusterNodes nodes, TimeProvider time)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <inheritdoc cref="IClientMetrics.ListAsync"/>
    public async Task<IReadOnlyList<ClientReport>> TakeAsync()
    {
        ClientReport[][] reports = await Task.WhenAll(nodes.Running.Select(AskAsync));
        // A client that has moved is known to both nodes for a while.
        return
        [
            .. reports.SelectMany(all => all).OrderBy(report => report.IdleMs).DistinctBy(report => (report.Client.User, report.Client.Id)),
        ];
    }

    private async Task<ClientReport[]> AskAsync(NodeId node)
    {
        Task<ClientReport[]> asking = grains.GetGrain<INodeClientsGrain>(NodeKey.Of(node, "")).List();
        asking.Ignore();
        await ((Task)asking).WaitAsync(Patience, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return asking.IsCompletedSuccessfully
            ? await asking
            : throw new CoordinationUnavailableException($"Node {node} has not listed its clients. Try again.");
    }
}
