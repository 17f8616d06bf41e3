using System.Collections.Concurrent;
using System.Globalization;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Replicas;
using StreamCoord.Groups;
using StreamCoord.Shares;

namespace StreamCoord.Grains.Shares;

/// <summary>
/// Calls a share group's coordinator and its partitions' leaders. An unreachable silo gives a retriable error. Thread-safe.
/// </summary>
internal sealed class ShareRoutes(CoordinatorLocator leaders, IGrainFactory grains, IClusterNodes nodes)
{
    private const int ReferencesMax = 10_000;

    // Orleans makes a reference by reflection, which would take a tenth of a fetch's time.
    private readonly ConcurrentDictionary<(NodeId Node, string GroupId, SharePartitionId? Partition), IGrain> _references = new();

    public static string KeyOf(NodeId node, string groupId, SharePartitionId? partition) =>
        NodeKey.Of(node, partition is { } led ? $"{led.Topic}/{led.TopicId}/{led.Partition}/{groupId}" : groupId);

    public static (string GroupId, SharePartitionId Partition) ParseKey(string key)
    {
        string[] parts = NodeKey.Parse(key).Key.Split('/', 4);
        return (parts[3], new(parts[0], new TopicId(Guid.Parse(parts[1])), int.Parse(parts[2], CultureInfo.InvariantCulture)));
    }

    public Task<T> ToCoordinatorAsync<T>(string groupId, Func<ILedShareGroupGrain, Task<T>> call, Func<ErrorCode, string, T> refuse) =>
        CallAsync(leaders.OfCoordinator(CoordinatorTopics.ConsumerOffsets, groupId), groupId, null, call, ErrorCode.NotCoordinator, refuse);

    public Task<T> ToLeaderAsync<T>(
        string groupId,
        SharePartitionId partition,
        Func<ISharePartitionGrain, Task<T>> call,
        Func<ErrorCode, string, T> refuse
    ) => CallAsync(leaders.Of(partition.TopicId, partition.Partition), groupId, partition, call, ErrorCode.NotLeaderOrFollower, refuse);

    private async Task<T> CallAsync<TGrain, T>(
        NodeId node,
        string groupId,
        SharePartitionId? partition,
        Func<TGrain, Task<T>> call,
        ErrorCode away,
        Func<ErrorCode, string, T> refuse
    )
        where TGrain : IGrainWithStringKey
    {
        try
        {
            return node == nodes.Self || nodes.Find(node) is not null
                ? await call(Find<TGrain>(node, groupId, partition))
                : refuse(away, $"Node {node} is down. Try again.");
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            return refuse(away, $"Node {node} could not be reached: {failure.Brief()}");
        }
    }

    private TGrain Find<TGrain>(NodeId node, string groupId, SharePartitionId? partition)
        where TGrain : IGrainWithStringKey
    {
        if (!_references.TryGetValue((node, groupId, partition), out IGrain? grain))
        {
            if (_references.Count >= ReferencesMax)
            {
                _references.Clear();
            }
            _references[(node, groupId, partition)] = grain = grains.GetGrain<TGrain>(KeyOf(node, groupId, partition));
        }
        return (TGrain)grain;
    }
}
