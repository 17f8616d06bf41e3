using StreamCoord.Security;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Topics;

/// <summary>Topics under /v3/clusters/{cluster_id}/topics. Thread-safe.</summary>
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

    public async Task ListAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        TopicDescription[] topics =
        [
            .. (await TopicCatalogue.ListAsync(grains)).Where(topic => context.AllowsTopic(AclOperation.Describe, topic.Name)),
        ];
        var json = new ConfluentJson(context.Request, cluster);
        await JsonReply.WriteAsync(context, StatusCodes.Status200OK, writer =>
            json.WriteTopics(writer, topics, topic => OperationsOf(context, topic))
        );
    }

    public async Task CreateAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        CreateTopicBody body = await JsonBody.ReadAsync(context, RequestJson.Default.CreateTopicBody);
        string name = CheckName(body);
        context.RequireCreation(name);
        CreateTopicRequest request = RequestOf(body);
        if (!request.ValidateOnly)
        {
            quotas.TakeMutations(context, request.PartitionCount ?? 1);
        }
        TopicDescription topic = TopicLookup.Unwrap(await grains.GetGrain<ITopicGrain>(name).Create(request));
        var json = new ConfluentJson(context.Request, cluster);
        context.Response.Headers.Location = json.TopicUrl(topic.Name);
        int status = request.ValidateOnly ? StatusCodes.Status200OK : StatusCodes.Status201Created;
        await JsonReply.WriteAsync(context, status, writer => json.WriteTopic(writer, topic, OperationsOf(context, topic.Name)));
    }

    public async Task GetAsync(HttpContext context)
    {
        TopicDescription topic = await DescribeAsync(context);
        var json = new ConfluentJson(context.Request, cluster);
        await JsonReply.WriteAsync(context, StatusCodes.Status200OK, writer =>
            json.WriteTopic(writer, topic, OperationsOf(context, topic.Name))
        );
    }

    public async Task UpdateAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        string name = RequestParameters.WritableTopic(context);
        PartitionCountBody body = await JsonBody.ReadAsync(context, RequestJson.Default.PartitionCountBody);
        if (body.PartitionsCount is not { } count)
        {
            throw new RequestException(GatewayErrors.Unprocessable("Payload error. 'partitions_count' is required."));
        }
        await TakeMutationsAsync(context, name, present => count - present);
        TopicDescription topic = TopicLookup.Unwrap(await grains.GetGrain<ITopicGrain>(name).SetPartitionCount(count, validateOnly: false));
        var json = new ConfluentJson(context.Request, cluster);
        await JsonReply.WriteAsync(context, StatusCodes.Status200OK, writer =>
            json.WriteTopic(writer, topic, OperationsOf(context, topic.Name))
        );
    }

    public async Task DeleteAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        string name = RequestParameters.WritableTopic(context);
        await TakeMutationsAsync(context, name, present => present);
        TopicReply reply = await grains.GetGrain<ITopicGrain>(name).Delete();
        RequestException.ThrowIfFailed(reply.Error, reply.Message);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    public async Task ListPartitionsAsync(HttpContext context)
    {
        TopicDescription topic = await DescribeAsync(context);
        var json = new ConfluentJson(context.Request, cluster);
        await JsonReply.WriteAsync(context, StatusCodes.Status200OK, writer => json.WritePartitions(writer, topic));
    }

    public async Task GetPartitionAsync(HttpContext context)
    {
        int partition = RequestParameters.Partition(context);
        TopicDescription topic = await DescribeAsync(context);
        TopicLookup.RequirePartition(topic, partition);
        var json = new ConfluentJson(context.Request, cluster);
        await JsonReply.WriteAsync(context, StatusCodes.Status200OK, writer =>
            json.WritePartition(writer, topic, topic.Partitions[partition])
        );
    }

    private async Task TakeMutationsAsync(HttpContext context, string topic, Func<int, int> countOf)
    {
        if (quotas.HasQuotas && countOf((await TopicLookup.DescribeAsync(grains, topic)).Partitions.Count) is > 0 and var count)
        {
            quotas.TakeMutations(context, count);
        }
    }

    private Task<TopicDescription> DescribeAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        return TopicLookup.DescribeAsync(grains, RequestParameters.Topic(context));
    }

    private static AclOperation[] OperationsOf(HttpContext context, string topic)
    {
        string? wanted = RequestParameters.Query(context, IncludeOperations);
        return !bool.TryParse(wanted, out bool isWanted) && wanted is not null
                ? throw new RequestException(
                    GatewayErrors.InvalidRequest($"The parameter {IncludeOperations} is '{wanted}': expected true or false.")
                )
            : isWanted ? Array.FindAll(TopicOperations, operation => context.AllowsTopic(operation, topic))
            : [];
    }

    private static string CheckName(CreateTopicBody body)
    {
        if (string.IsNullOrEmpty(body.TopicName))
        {
            RequestException.Throw(GatewayErrors.Unprocessable("Payload error. 'topic_name' is required."));
        }
        if (TopicName.Check(body.TopicName) is { } problem)
        {
            RequestException.Throw(GatewayErrors.Unprocessable($"Payload error. Invalid topic name. {problem}"));
        }
        return body.TopicName;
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
            configs,
            body.ValidateOnly ?? false
        );
    }
}
