using StreamCoord.Api.Models;
using StreamCoord.Gateway.Http.Records;
using StreamCoord.Security;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Topics;

/// <summary>Topics under /v3/clusters/{cluster_id}/topics, and their creation in /v1. Thread-safe.</summary>
internal sealed class TopicResource(IGrainFactory grains, ClusterIdentity cluster, HttpQuotas quotas)
{
    /// <summary>Confluent's clients send -1 for "the default".</summary>
    private const int Default = -1;

    private const string IncludeOperations = "include_authorized_operations";

    /// <summary>The operations that Kafka reports as authorized operations of a topic.</summary>
    private static readonly AclOperation[] TopicOperations =
    [
        AclOperation.Read,
        AclOperation.Write,
        AclOperation.Create,
        AclOperation.Delete,
        AclOperation.Alter,
        AclOperation.Describe,
        AclOperation.DescribeConfigs,
        AclOperation.AlterConfigs,
    ];

    public async Task<V3List<KafkaTopic>> ListAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        TopicDescription[] topics =
        [
            .. (await TopicCatalogue.ListAsync(grains)).Where(topic => context.AllowsTopic(AclOperation.Describe, topic.Name)),
        ];
        return new V3Links(context.Request, cluster).List("KafkaTopicList", "/topics", topics.Select(topic => ModelOf(context, topic)));
    }

    public async Task<Page<TopicDefinition>> ListDefinitionsAsync(HttpContext context)
    {
        IReadOnlyList<string> names = await grains.GetGrain<ITopicCatalogueGrain>(0).List();
        TopicReply[] replies = await Task.WhenAll(
            names
                .Where(name => !TopicName.IsInternal(name))
                .Where(name => context.AllowsTopic(AclOperation.Describe, name) && context.AllowsTopic(AclOperation.DescribeConfigs, name))
                .Order(StringComparer.Ordinal)
                .Select(name => grains.GetGrain<ITopicGrain>(name).Describe())
        );
        // A topic that cannot be described fails the request, because the caller would take it for absent.
        TopicDefinition[] topics =
        [
            .. replies
                .Where(reply => reply.Error != ErrorCode.UnknownTopicOrPartition)
                .Select(TopicLookup.Unwrap)
                .Select(topic => new TopicDefinition(
                    topic.Name,
                    $"{topic.TopicId}",
                    topic.Partitions.Count,
                    topic.ReplicationFactor,
                    topic.Configs
                )),
        ];
        return new(topics, topics.Length);
    }

    public async Task<KafkaTopic> CreateAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        CreateTopicBody body = await JsonBody.ReadAsync<CreateTopicBody>(context);
        string name = RequireCreatable(context, body.TopicName);
        CreateTopicRequest request = RequestOf(body);
        TopicDescription topic = TopicLookup.Unwrap(await CreateAsync(context, name, request));
        context.Response.Headers.Location = new V3Links(context.Request, cluster).Url($"/topics/{topic.Name}");
        context.Response.StatusCode = request.ValidateOnly ? StatusCodes.Status200OK : StatusCodes.Status201Created;
        return ModelOf(context, topic);
    }

    public async Task<CreatedTopic> CreateInV1Async(HttpContext context)
    {
        TopicCreation body = await JsonBody.ReadAsync<TopicCreation>(context);
        string name = RequireCreatable(context, body.Name);
        if (body.Configs?.FirstOrDefault(config => config.Value is null).Key is { } empty)
        {
            RequestException.Throw(GatewayErrors.Of(ErrorCode.InvalidConfig, $"The config '{empty}' is null. Give it a value."));
        }
        var request = new CreateTopicRequest(body.Partitions, body.ReplicationFactor, ConfigChanges.Of(body.Configs), false);
        TopicReply reply = await CreateAsync(context, name, request);
        if (reply.Error == ErrorCode.TopicAlreadyExists)
        {
            RequestException.Throw(GatewayErrors.Of(reply.Error, reply.Message) with { Status = StatusCodes.Status409Conflict });
        }
        TopicDescription topic = TopicLookup.Unwrap(reply);
        context.Response.Headers.Location = $"/v1/topics/{name}";
        context.Response.StatusCode = StatusCodes.Status201Created;
        return new CreatedTopic(name, topic.TopicId.ToString(), topic.Partitions.Count, topic.ReplicationFactor);
    }

    public async Task<KafkaTopic> GetAsync(HttpContext context)
    {
        TopicDescription topic = await DescribeAsync(context);
        return ModelOf(context, topic);
    }

    public async Task<KafkaTopic> UpdateAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        string name = RequestParameters.WritableTopic(context);
        PartitionCountBody body = await JsonBody.ReadAsync<PartitionCountBody>(context);
        int count = body.PartitionsCount;
        TopicHandle topic = await TakeMutationsAsync(context, name, present => count - present);
        return ModelOf(context, TopicLookup.Unwrap(await topic.SetPartitionCountAsync(count)));
    }

    public async Task DeleteAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        string name = RequestParameters.WritableTopic(context);
        TopicHandle topic = await TakeMutationsAsync(context, name, present => present);
        TopicReply reply = await topic.DeleteAsync();
        RequestException.ThrowIfFailed(reply.Error, reply.Message);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    public async Task<V3List<KafkaPartition>> ListPartitionsAsync(HttpContext context)
    {
        TopicDescription topic = await DescribeAsync(context);
        var links = new V3Links(context.Request, cluster);
        return links.List(
            "KafkaPartitionList",
            $"/topics/{topic.Name}/partitions",
            topic.Partitions.Select(partition => links.PartitionOf(topic.Name, partition))
        );
    }

    public async Task<KafkaPartition> GetPartitionAsync(HttpContext context)
    {
        int partition = RequestParameters.Partition(context);
        TopicDescription topic = await DescribeAsync(context);
        TopicLookup.RequirePartition(topic, partition);
        return new V3Links(context.Request, cluster).PartitionOf(topic.Name, topic.Partitions[partition]);
    }

    private async Task<TopicHandle> TakeMutationsAsync(HttpContext context, string name, Func<int, int> countOf)
    {
        TopicReply found = await grains.GetGrain<ITopicGrain>(name).Describe();
        TopicDescription topic = TopicLookup.Unwrap(found);
        ExpectedTopicId.Require(context, name, topic.TopicId);
        if (quotas.HasQuotas && countOf(topic.Partitions.Count) is > 0 and var count)
        {
            quotas.TakeMutations(context, count);
        }
        return new TopicHandle(grains, topic) { Created = found.CreatedZxid };
    }

    private Task<TopicDescription> DescribeAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        return TopicLookup.DescribeAsync(grains, RequestParameters.Topic(context));
    }

    private KafkaTopic ModelOf(HttpContext context, TopicDescription topic)
    {
        var links = new V3Links(context.Request, cluster);
        string path = $"/topics/{topic.Name}";
        var model = new KafkaTopic(
            topic.Name,
            TopicName.IsInternal(topic.Name),
            topic.ReplicationFactor,
            topic.Partitions.Count,
            links.To($"{path}/partitions"),
            links.To($"{path}/configs"),
            links.To($"{path}/partitions/-/reassignment"),
            [.. OperationsOf(context, topic.Name).Select(AclWords.Write)]
        );
        return links.Resource("KafkaTopic", path, $"/topic={topic.Name}", model);
    }

    private static AclOperation[] OperationsOf(HttpContext context, string topic)
    {
        string? wanted = RequestParameters.Query(context, IncludeOperations)
            ?? RequestParameters.Query(context, "includeAuthorizedOperations");
        return !bool.TryParse(wanted, out bool isWanted) && wanted is not null
                ? throw new RequestException(
                    GatewayErrors.InvalidRequest($"The parameter {IncludeOperations} is '{wanted}': expected true or false.")
                )
            : isWanted ? Array.FindAll(TopicOperations, operation => context.AllowsTopic(operation, topic))
            : [];
    }

    private static string RequireCreatable(HttpContext context, string name)
    {
        if (TopicName.Check(name) is { } problem)
        {
            RequestException.Throw(GatewayErrors.Unprocessable($"Payload error. Invalid topic name. {problem}"));
        }
        context.RequireCreation(name);
        return name;
    }

    private Task<TopicReply> CreateAsync(HttpContext context, string name, CreateTopicRequest request)
    {
        if (!request.ValidateOnly)
        {
            quotas.TakeMutations(context, request.PartitionCount ?? 1);
        }
        return grains.GetGrain<ITopicGrain>(name).Create(request);
    }

    private static CreateTopicRequest RequestOf(CreateTopicBody body)
    {
        if (body.ReplicasAssignments is { Count: > 0 })
        {
            RequestException.Throw(
                GatewayErrors.Of(
                    ErrorCode.InvalidRequest,
                    "'replicas_assignments' is not supported: the service places partitions itself. "
                        + "Specify 'partitions_count' and 'replication_factor'."
                )
            );
        }
        if (body.ReplicationFactor is < Default or > short.MaxValue)
        {
            RequestException.Throw(
                GatewayErrors.Of(ErrorCode.InvalidReplicationFactor, $"'replication_factor' must be a number from 1 to {short.MaxValue}.")
            );
        }
        var configs = new Dictionary<string, string>();
        foreach (ConfigBody config in body.Configs ?? [])
        {
            if (config is not { Name: { Length: > 0 } name, Value: { } value } || !configs.TryAdd(name, value))
            {
                RequestException.Throw(
                    GatewayErrors.Of(ErrorCode.InvalidConfig, "Each element of 'configs' needs a unique 'name' and a 'value'.")
                );
            }
        }
        return new CreateTopicRequest(
            body.PartitionsCount == Default ? null : body.PartitionsCount,
            body.ReplicationFactor is { } factor and not Default ? (short)factor : null,
            ConfigChanges.Of(configs),
            body.ValidateOnly ?? false
        );
    }
}
