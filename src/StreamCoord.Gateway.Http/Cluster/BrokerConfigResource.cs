using StreamCoord.Api.Models;
using StreamCoord.Brokers;
using StreamCoord.Gateway.Http.Topics;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Cluster;

/// <summary>
/// Configurations of this broker under /v3/clusters/{cluster_id}/brokers/{broker_id}/configs, and those that are set for all brokers under
/// /broker-configs. Thread-safe.
/// </summary>
internal sealed class BrokerConfigResource(ClusterIdentity cluster, IBroker broker, IBrokers brokers, IBrokerSettings settings)
{
    public Task<V3List<KafkaConfig>> ListAllAsync(HttpContext context) => ListAsync(context, "-");

    public Task<V3List<KafkaConfig>> ListAsync(HttpContext context)
    {
        RequireOwn(context);
        return ListAsync(context, broker.NodeId.ToString());
    }

    public Task<KafkaConfig> GetAsync(HttpContext context)
    {
        RequireOwn(context);
        string name = NameIn(context);
        BrokerConfig config = broker.Configs.FirstOrDefault(config => config.Name == name) ?? throw Unknown(name);
        return Task.FromResult(new V3Links(context.Request, cluster).BrokerConfigOf(broker.NodeId, config));
    }

    public async Task PutAsync(HttpContext context)
    {
        RequireOwn(context);
        await AlterAsync(context, broker.NodeId, [await ConfigChanges.ReadValueAsync(context, Require(NameIn(context)))]);
    }

    public Task DeleteAsync(HttpContext context)
    {
        RequireOwn(context);
        return AlterAsync(context, broker.NodeId, [new ConfigChange(Require(NameIn(context)), null)]);
    }

    public async Task AlterAsync(HttpContext context)
    {
        RequireOwn(context);
        (IReadOnlyList<ConfigChange> changes, bool validateOnly) = await ConfigChanges.ReadListAsync(context, Require);
        await AlterAsync(context, broker.NodeId, changes, validateOnly);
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
        await AlterAsync(context, null, [await ConfigChanges.ReadValueAsync(context, Require(NameIn(context)))]);
    }

    public Task DeleteClusterWideAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        return AlterAsync(context, null, [new ConfigChange(Require(NameIn(context)), null)]);
    }

    public async Task AlterClusterWideAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        (IReadOnlyList<ConfigChange> changes, bool validateOnly) = await ConfigChanges.ReadListAsync(context, Require);
        await AlterAsync(context, null, changes, validateOnly);
    }

    private async Task AlterAsync(HttpContext context, NodeId? node, IReadOnlyList<ConfigChange> changes, bool validateOnly = false)
    {
        ConfigReply reply = await settings.AlterAsync(node, changes, validateOnly);
        RequestException.ThrowIfFailed(reply.Error, reply.Message);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private Task<V3List<KafkaConfig>> ListAsync(HttpContext context, string address)
    {
        RequestParameters.RequireCluster(context, cluster);
        var links = new V3Links(context.Request, cluster);
        IEnumerable<KafkaConfig> configs = broker.Configs.Select(config => links.BrokerConfigOf(broker.NodeId, config));
        return Task.FromResult(links.List("KafkaBrokerConfigList", $"/brokers/{address}/configs", configs));
    }

    // A broker knows only its own options.
    private void RequireOwn(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        LiveBroker asked = BrokerResource.RequireBroker(context, brokers);
        if (asked.NodeId != broker.NodeId)
        {
            RequestException.Throw(
                GatewayErrors.NotFound(
                    $"This silo is broker {broker.NodeId} and does not have the configs of broker {asked.NodeId}. "
                        + $"Send the request to that broker{(asked.HttpAddress is { } address ? $", at {address}" : "")}."
                )
            );
        }
    }

    private static string NameIn(HttpContext context) => RequestParameters.Route(context, "config");

    private static string Require(string name) => BrokerConfigTable.Find(name)?.Name ?? throw Unknown(name);

    private static RequestException Unknown(string name) =>
        new(GatewayErrors.NotFound($"Config {name} cannot be found among the broker configs."));
}
