using StreamCoord.Api.Models;
using StreamCoord.Brokers;
using StreamCoord.Security;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Topics;

/// <summary>Configurations under /v3/clusters/{cluster_id}/topics/{topic}/configs. Thread-safe.</summary>
internal sealed class TopicConfigResource(IGrainFactory grains, ClusterIdentity cluster, IBrokerSettings settings)
{
    public async Task<V3List<KafkaConfig>> ListAsync(HttpContext context)
    {
        TopicDescription topic = await DescribeAsync(context);
        var links = new V3Links(context.Request, cluster);
        return links.List("KafkaTopicConfigList", $"/topics/{topic.Name}/configs", links.ConfigsOf(topic, settings.Current));
    }

    public async Task ListAllAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        TopicDescription[] topics =
        [
            .. (await TopicCatalogue.ListAsync(grains)).Where(topic => context.AllowsTopic(AclOperation.DescribeConfigs, topic.Name)),
        ];
        var links = new V3Links(context.Request, cluster);
        BrokerSettings current = settings.Current;
        IEnumerable<KafkaConfig> configs = topics.SelectMany(topic => links.ConfigsOf(topic, current));
        await JsonReply.StreamModelAsync(context, links.List("KafkaTopicConfigList", "/topics/-/configs", configs));
    }

    public async Task<KafkaConfig> GetAsync(HttpContext context)
    {
        TopicDescription topic = await DescribeAsync(context);
        TopicConfigDefinition definition = RequireConfig(RequestParameters.Route(context, "config"));
        return new V3Links(context.Request, cluster).TopicConfigOf(topic, definition, settings.Current);
    }

    public async Task PutAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        string name = RequireConfig(RequestParameters.Route(context, "config")).Name;
        await AlterAsync(context, [await ConfigChanges.ReadValueAsync(context, name)], validateOnly: false);
    }

    public async Task DeleteAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        await AlterAsync(context, [new ConfigChange(RequestParameters.Route(context, "config"), null)], validateOnly: false);
    }

    public async Task AlterAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        (IReadOnlyList<ConfigChange> changes, bool validateOnly) = await ConfigChanges.ReadListAsync(context, name => name);
        await AlterAsync(context, changes, validateOnly);
    }

    private async Task AlterAsync(HttpContext context, IReadOnlyList<ConfigChange> changes, bool validateOnly)
    {
        await RequireNamesAsync(grains, RequestParameters.WritableTopic(context), changes);
        TopicReply reply = await TopicHandle.AlterConfigsAsync(grains, RequestParameters.WritableTopic(context), changes, validateOnly);
        RequestException.ThrowIfFailed(reply.Error, reply.Message);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private Task<TopicDescription> DescribeAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        return TopicLookup.DescribeAsync(grains, RequestParameters.Topic(context));
    }

    /// <summary>Refuses unknown names, unless the topic has them: those suspend retention until an operator deletes them.</summary>
    internal static async Task RequireNamesAsync(IGrainFactory grains, string topic, IReadOnlyList<ConfigChange> changes)
    {
        foreach (ConfigChange change in changes.DistinctBy(change => change.Name).Where(change => TopicConfigs.Find(change.Name) is null))
        {
            if (!(await TopicLookup.DescribeAsync(grains, topic)).Configs.ContainsKey(change.Name))
            {
                throw Unknown(change.Name);
            }
        }
    }

    private static TopicConfigDefinition RequireConfig(string name) => TopicConfigs.Find(name) ?? throw Unknown(name);

    private static RequestException Unknown(string name) =>
        new(
            GatewayErrors.NotFound(
                $"Config {name} cannot be found. Valid topic configs: "
                    + $"{string.Join(", ", TopicConfigs.All.Select(definition => definition.Name))}."
            )
        );
}
