using StreamCoord.Api.Models;
using StreamCoord.Brokers;
using StreamCoord.Gateway.Http.Topics;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Cluster;

/// <summary>
/// Configurations of a broker under /v3/clusters/{cluster_id}/brokers/{broker_id}/configs, and those that are set for all brokers under
/// /broker-configs. Thread-safe.
/// </summary>
internal sealed class BrokerConfigResource(
    ClusterIdentity cluster,
    IBroker broker,
    IBrokers brokers,
    IBrokerSettings settings,
    IRemoteConfigs? others = null
)
{
    public Task<V3List<KafkaConfig>> ListAllAsync(HttpContext context) =>
        Task.FromResult(List(context, "-", broker.NodeId, broker.Configs));

    public async Task<V3List<KafkaConfig>> ListAsync(HttpContext context)
    {
        (NodeId node, IReadOnlyList<BrokerConfig> configs) = await FindAsync(context);
        return List(context, node.ToString(), node, configs);
    }

    public async Task<KafkaConfig> GetAsync(HttpContext context)
    {
        (NodeId node, IReadOnlyList<BrokerConfig> configs) = await FindAsync(context);
        string name = NameIn(context);
        BrokerConfig config = configs.FirstOrDefault(config => config.Name == name) ?? throw Unknown(name);
        return new V3Links(context.Request, cluster).BrokerConfigOf(node, config);
    }

    public async Task PutAsync(HttpContext context)
    {
        (NodeId node, _) = await FindAsync(context);
        await AlterAsync(context, node, [await ConfigChanges.ReadValueAsync(context, Require(node, NameIn(context)))]);
    }

    public async Task DeleteAsync(HttpContext context)
    {
        (NodeId node, _) = await FindAsync(context);
        await AlterAsync(context, node, [new ConfigChange(Require(node, NameIn(context)), null)]);
    }

    public async Task AlterAsync(HttpContext context)
    {
        (NodeId node, _) = await FindAsync(context);
        (IReadOnlyList<ConfigChange> changes, bool validateOnly) = await ConfigChanges.ReadListAsync(context, name => Require(node, name));
        await AlterAsync(context, node, changes, validateOnly);
    }

    public Task<V3List<KafkaConfig>> ListClusterWideAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        var links = new V3Links(context.Request, cluster);
        IEnumerable<KafkaConfig> configs = settings
            .Current.OfAllBrokers.OrderBy(config => config.Key, StringComparer.Ordinal)
            .Select(config => links.ClusterConfigOf(config.Key, config.Value));
        return Task.FromResult(links.List("KafkaClusterConfigList", "/broker-configs", configs));
    }

    public Task<KafkaConfig> GetClusterWideAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        string name = NameIn(context);
        string value = settings.Current.OfAllBrokers.GetValueOrDefault(name)
            ?? throw new RequestException(GatewayErrors.NotFound($"Config {name} cannot be found: it is not set for all brokers."));
        return Task.FromResult(new V3Links(context.Request, cluster).ClusterConfigOf(name, value));
    }

    public async Task PutClusterWideAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        await AlterAsync(context, null, [await ConfigChanges.ReadValueAsync(context, Require(null, NameIn(context)))]);
    }

    public Task DeleteClusterWideAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        return AlterAsync(context, null, [new ConfigChange(Require(null, NameIn(context)), null)]);
    }

    public async Task AlterClusterWideAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        (IReadOnlyList<ConfigChange> changes, bool validateOnly) = await ConfigChanges.ReadListAsync(context, name => Require(null, name));
        await AlterAsync(context, null, changes, validateOnly);
    }

    private async Task AlterAsync(HttpContext context, NodeId? node, IReadOnlyList<ConfigChange> changes, bool validateOnly = false)
    {
        ConfigReply reply = await settings.AlterAsync(node, changes, validateOnly);
        RequestException.ThrowIfFailed(reply.Error, reply.Message);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private V3List<KafkaConfig> List(HttpContext context, string address, NodeId node, IReadOnlyList<BrokerConfig> configs)
    {
        RequestParameters.RequireCluster(context, cluster);
        var links = new V3Links(context.Request, cluster);
        return links.List(
            "KafkaBrokerConfigList",
            $"/brokers/{address}/configs",
            configs.Select(config => links.BrokerConfigOf(node, config))
        );
    }

    private async Task<(NodeId Node, IReadOnlyList<BrokerConfig> Configs)> FindAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        LiveBroker asked = BrokerResource.RequireBroker(context, brokers);
        return asked.NodeId == broker.NodeId ? (asked.NodeId, broker.Configs)
            : others is not null && await others.FindAsync(asked.NodeId) is { } configs ? (asked.NodeId, configs)
            : throw new RequestException(
                GatewayErrors.NotFound(
                    $"This silo is broker {broker.NodeId} and does not have the configs of broker {asked.NodeId}. "
                        + $"Send the request to that broker{(asked.HttpAddress is { } address ? $", at {address}" : "")}."
                )
            );
    }

    private static string NameIn(HttpContext context) => RequestParameters.Route(context, "config");

    // An unknown name that is stored suspends retention, so an operator must be able to delete it.
    private string Require(NodeId? node, string name) =>
        BrokerConfigTable.Find(name)?.Name ?? (settings.IsStored(node, name) ? name : throw Unknown(name));

    private static RequestException Unknown(string name) =>
        new(GatewayErrors.NotFound($"Config {name} cannot be found among the broker configs."));
}
