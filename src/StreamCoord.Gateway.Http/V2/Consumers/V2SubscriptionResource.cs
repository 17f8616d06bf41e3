using Microsoft.Extensions.Options;
using StreamCoord.Api.Models;
using StreamCoord.Security;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>Handles /subscription (group assignment) and /assignments (manual assignment) of a v2 consumer. Thread-safe.</summary>
internal sealed class V2SubscriptionResource(
    ConsumerInstances instances,
    TopicAccess access,
    IGrainFactory grains,
    IOptions<HttpGatewayOptions> options
)
{
    public async Task SubscribeAsync(HttpContext context)
    {
        ConsumerInstance instance = instances.Get(context);
        SubscriptionBody body = await V2Body.ReadAsync<SubscriptionBody>(context);
        Func<ConsumerState, string?> subscribe = await SubscriptionOfAsync(context, body);
        await instance.UseAsync(_ => instance.SubscribeAsync(subscribe, context.TopicReading()), context.RequestAborted);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    public async Task GetSubscriptionAsync(HttpContext context)
    {
        ConsumerState state = instances.Get(context).State;
        IEnumerable<string> topics = state.Pattern is null
            ? state.Topics
            : state.Assignment.Select(partition => partition.Topic).Distinct();
        await V2Json.AnswerAsync(context, new SubscriptionBody([.. topics]));
    }

    public async Task UnsubscribeAsync(HttpContext context)
    {
        ConsumerInstance instance = instances.Get(context);
        await instance.UseAsync(_ => instance.UnsubscribeAsync(), context.RequestAborted);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    public async Task AssignAsync(HttpContext context)
    {
        ConsumerInstance instance = instances.Get(context);
        PartitionsBody body = await V2Body.ReadAsync<PartitionsBody>(context, options.Value.ConsumerPartitionsMax);
        List<TopicPartition> partitions = V2Positions.PartitionsOf(body.Partitions, options.Value.ConsumerPartitionsMax);
        RequireReadable(context, partitions.Select(partition => partition.Topic).Distinct());
        string? problem = await instance.UseAsync(_ => Task.FromResult(instance.State.Assign(partitions)), context.RequestAborted);
        if (problem is not null)
        {
            RequestException.Throw(V2Errors.IllegalState(problem));
        }
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    public async Task GetAssignmentAsync(HttpContext context)
    {
        IReadOnlyList<TopicPartition> partitions = instances.Get(context).State.Assignment;
        await V2Json.AnswerAsync(
            context,
            new PartitionsBody([.. partitions.Select(each => new PartitionBody(each.Topic, each.Partition))])
        );
    }

    private void RequireReadable(HttpContext context, IEnumerable<string> topics)
    {
        foreach (string topic in topics)
        {
            access.RequireReadable(topic);
            context.RequireTopic(AclOperation.Read, topic);
        }
    }

    /// <summary>Checks a subscription and the caller's rights, and returns the step that applies it.</summary>
    public async Task<Func<ConsumerState, string?>> SubscriptionOfAsync(HttpContext context, SubscriptionBody body)
    {
        if ((body.Topics is null) == (body.TopicPattern is null))
        {
            RequestException.Throw(V2Errors.IllegalState("Specify either 'topics' or 'topic_pattern'."));
        }
        if (body.TopicPattern is { } text)
        {
            IEnumerable<string> all = await grains.GetGrain<ITopicCatalogueGrain>(0).List();
            return SubscriptionPattern.TryParse(text, all, out SubscriptionPattern? pattern) is { } problem
                ? throw new RequestException(GatewayErrors.Unprocessable($"Payload error. The pattern cannot be used: {problem}"))
                : state => state.Subscribe(pattern!);
        }
        if (body.Topics!.Count == 0 || body.Topics.Count > options.Value.ConsumerPartitionsMax)
        {
            RequestException.Throw(
                GatewayErrors.Unprocessable($"Payload error. 'topics' must contain 1 to {options.Value.ConsumerPartitionsMax} topics.")
            );
        }
        string? illegal = body.Topics.FirstOrDefault(topic => TopicName.Check(topic) is not null);
        if (illegal is not null)
        {
            RequestException.Throw(GatewayErrors.Unprocessable($"Payload error. {TopicName.Check(illegal)}"));
        }
        string[] topics = [.. body.Topics.Distinct()];
        RequireReadable(context, topics);
        return state => state.Subscribe(topics);
    }
}
