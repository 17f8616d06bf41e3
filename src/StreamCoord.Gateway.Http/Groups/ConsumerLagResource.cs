using StreamCoord.Api.Models;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Groups;

/// <summary>Handles /lags and /lag-summary under /v3/clusters/{cluster_id}/consumer-groups/{group}. Thread-safe.</summary>
internal sealed class ConsumerLagResource(GroupReader groups, ClusterIdentity cluster)
{
    public async Task<V3List<KafkaConsumerLag>> ListAsync(HttpContext context)
    {
        (GroupView group, IReadOnlyList<ConsumerLag> lags) = await FindAsync(context);
        return ModelsOf(context, group).Lags(lags);
    }

    public async Task<KafkaConsumerLag> GetAsync(HttpContext context)
    {
        var partition = new TopicPartition(RequestParameters.Topic(context), RequestParameters.Partition(context));
        (GroupView group, IReadOnlyList<ConsumerLag> lags) = await FindAsync(context);
        ConsumerLag lag = lags.FirstOrDefault(lag => lag.Partition == partition)
            ?? throw new RequestException(
                GatewayErrors.NotFound($"The group {group.GroupId} has no committed offset for partition {partition}.")
            );
        return ModelsOf(context, group).Lag(lag);
    }

    public async Task<KafkaConsumerGroupLagSummary> SummariseAsync(HttpContext context)
    {
        (GroupView group, IReadOnlyList<ConsumerLag> lags) = await FindAsync(context);
        if (lags.Count == 0)
        {
            RequestException.Throw(GatewayErrors.NotFound($"The group {group.GroupId} has committed no offsets, so its lag is unknown."));
        }
        return ModelsOf(context, group).LagSummary(lags);
    }

    private async Task<(GroupView Group, IReadOnlyList<ConsumerLag> Lags)> FindAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        GroupView group = await groups.GetAsync(RequestParameters.Group(context));
        IReadOnlyList<ConsumerLag> lags = await groups.ListLagsAsync(group);
        return (group, [.. lags.Where(lag => context.AllowsTopic(AclOperation.Describe, lag.Partition.Topic))]);
    }

    private GroupModels ModelsOf(HttpContext context, GroupView group) => new(new V3Links(context.Request, cluster), group);
}
