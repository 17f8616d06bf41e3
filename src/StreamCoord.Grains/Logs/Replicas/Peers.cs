using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Leadership;
using StreamCoord.Log.Scheduling;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Replicas;

/// <summary>Sends messages to other silos, with batchers of pushes and of announcements for each. One per silo; thread-safe.</summary>
internal sealed partial class Peers(
    Func<SiloAddress, IReplicaService> serviceOf,
    IClusterNodes nodes,
    ClusterIdentity identity,
    ReplicaMetrics metrics,
    TimeProvider time,
    ILogger<Peers> logger,
    IPushConnections? connections = null
) : IPeers, IDisposable
{
    // Internal topics have a connection of their own, so that they wait behind no other bytes.
    private readonly ConcurrentDictionary<(NodeId Node, bool IsControl), PeerBatcher> _lanes = new();
    private readonly ConcurrentDictionary<NodeId, NewsBatcher> _news = new();

    private IEnumerable<NodeId> Others => nodes.Alive.Select(replica => replica.Node).Where(node => node != identity.NodeId);

    /// <inheritdoc/>
    public void Send(NodeId node, OutgoingPush push) =>
        _lanes.GetOrAdd((node, push.Class == DiskClass.Control), static (added, self) => self.CreateLane(added.Node), this).Send(push);

    /// <inheritdoc/>
    public Task<bool> RenewAsync(NodeId node, Guid grant) => Find(node)?.Renew(grant) ?? Task.FromResult(false);

    /// <inheritdoc/>
    public Task AnnounceAsync(IReadOnlyList<LeadershipRow> rows) => Task.WhenAll(Others.Select(node => NewsFor(node).NotifyAsync(rows)));

    /// <inheritdoc/>
    public Task DeleteAsync(TopicId topicId, int partition) => NotifyAllAsync(service => service.Delete(topicId, partition));

    /// <inheritdoc/>
    public Task ReleaseAsync(NodeId node, IReadOnlyList<ReleasedTerm> terms) => Find(node)?.Release(terms) ?? Task.CompletedTask;

    /// <inheritdoc/>
    public Task<bool> MoveLeadershipAsync(NodeId leader, TopicId topicId, int partition, NodeId wanted) =>
        Find(leader)?.MoveLeadership(topicId, partition, wanted) ?? Task.FromResult(false);

    /// <inheritdoc/>
    public async Task<ReplicaEnd?> FindEndAsync(NodeId node, LeadershipRow row)
    {
        await NewsFor(node).NotifyAsync([row]);
        return Find(node) is { } service ? await service.FindEnd(row.TopicId, row.Partition) : null;
    }

    /// <inheritdoc/>
    public async Task<RecordData?> ReadCommittedAsync(NodeId node, TopicId topicId, int partition, Offset from, int maxBytes)
    {
        byte[]? batches = null;
        await NotifyAsync(node, async service => batches = await service.ReadCommitted(topicId, partition, from, maxBytes));
        return batches is null ? null : new RecordData(batches);
    }

    /// <inheritdoc/>
    public Task ReportDiskAsync(string? problem) => NotifyAllAsync(service => service.ReportDisk(identity.NodeId, problem));

    /// <inheritdoc/>
    public Task ReportStallAsync(string? problem) => NotifyAllAsync(service => service.ReportStall(identity.NodeId, problem));

    /// <summary>Closes the connections for pushes.</summary>
    public void Dispose()
    {
        foreach (PeerBatcher lane in _lanes.Values)
        {
            lane.Route.CloseUnlessTo(null);
        }
    }

    // Null if the node is offline.
    private IReplicaService? Find(NodeId node) => nodes.Find(node) is { } silo ? serviceOf(silo) : null;

    private PeerBatcher CreateLane(NodeId node)
    {
        var route = new PushRoute(serviceOf, connections, metrics, time, logger);
        nodes.Changed += () => route.CloseUnlessTo(nodes.Find(node));
        return new PeerBatcher(node, nodes, route);
    }

    private NewsBatcher NewsFor(NodeId node) =>
        _news.GetOrAdd(
            node,
            static (added, self) => new NewsBatcher(news => self.NotifyAsync(added, service => service.Announce(news))),
            this
        );

    private Task NotifyAllAsync(Func<IReplicaService, Task> notify) => Task.WhenAll(Others.Select(node => NotifyAsync(node, notify)));

    private async Task NotifyAsync(NodeId node, Func<IReplicaService, Task> notify)
    {
        try
        {
            if (Find(node) is { } service)
            {
                await notify(service);
            }
        }
#pragma warning disable CA1031 // The node catches up on its next table read.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            LogNotNotified(logger, node, failure.Message);
        }
    }

    [LoggerMessage(2811, LogLevel.Debug, "A call to node {Node} failed: {Reason}")]
    private static partial void LogNotNotified(ILogger logger, NodeId node, string reason);
}
