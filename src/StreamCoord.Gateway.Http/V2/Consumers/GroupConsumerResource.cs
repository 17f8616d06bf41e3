using Microsoft.Extensions.Options;
using StreamCoord.Api.Models;
using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.Security;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>The consumers of /v1, which are those of v2 with a subscription from the start and commits by receipt. Thread-safe.</summary>
internal sealed class GroupConsumerResource(
    IGrainFactory grains,
    TimeProvider time,
    ConsumerInstances instances,
    V2ConsumerResource consumers,
    V2SubscriptionResource subscriptions,
    V2RecordResource records,
    IOptions<HttpGatewayOptions> options
)
{
    public async Task<CreatedConsumer> PutAsync(HttpContext context)
    {
        ConsumerCreation body = await JsonBody.ReadAsync<ConsumerCreation>(context);
        (string group, string name) = (V2ConsumerResource.GroupOf(context), RequestParameters.Route(context, "instance"));
        ConsumerConfig config = consumers.ConfigOf(context, group, new CreateConsumerBody(Name: name)) with
        {
            IsOfV1 = true,
            CommitsItself = false,
            ResetTo = OffsetReset.Earliest,
        };
        if (body.From is not (null or "earliest" or "latest"))
        {
            RequestException.Throw(GatewayErrors.Unprocessable($"'from' is '{body.From}': expected earliest or latest."));
        }
        Func<ConsumerState, string?> subscribe = await subscriptions.SubscriptionOfAsync(context, new SubscriptionBody(body.Topics));
        List<OffsetToCommit> starts = [];
        foreach (string listed in body.Topics.Distinct())
        {
            TopicReply found = await grains.GetGrain<ITopicGrain>(listed).Describe();
            if (!body.WaitForTopics || found.Error != ErrorCode.UnknownTopicOrPartition)
            {
                TopicDescription topic = TopicLookup.Unwrap(found);
                starts.AddRange(body.From == "latest" ? await EndsOfAsync(topic, context.RequestAborted) : []);
            }
        }
        // An app that has restarted would otherwise wait until its former self, on any silo, is idle and gives up its partitions.
        if (instances.Find(context) is { } former)
        {
            await instances.EndAsync(former);
        }
        await grains.GetGrain<IConsumerGroupGrain>(group).Leave([new LeavingMember("", config.InstanceId)]);
        ConsumerInstance instance = instances.Create(config);
        await instance.UseAsync(
            async _ =>
            {
                instance.Offsets.Starts = starts;
                await instance.Offsets.TryCommitStartsAsync();
                await instance.SubscribeAsync(subscribe, context.TopicReading());
            },
            CancellationToken.None
        );
        string path = $"/v1/groups/{Uri.EscapeDataString(group)}/consumers/{Uri.EscapeDataString(name)}";
        return new CreatedConsumer(name, consumers.AddressOf(context) + path);
    }

    public Task PollAsync(HttpContext context) =>
        records.SendAsync(
            context,
            instances.Get(context),
            RequestParameters.Number(context, "wait_ms", 10_000, 0, 30_000),
            Math.Min(RequestParameters.Number(context, "max_bytes", 1024 * 1024, 1, int.MaxValue), options.Value.ConsumerResponseBytesMax),
            "application/json",
            new Poll($"{Guid.NewGuid():N}", RequestParameters.Number(context, "limit", 500, 1, 100_000))
        );

    public async Task CommitAsync(HttpContext context)
    {
        string receipt = (await JsonBody.ReadAsync<PollReceipt>(context)).Receipt;
        ConsumerInstance instance = instances.Get(context);
        foreach (string topic in instance.State.Topics)
        {
            context.RequireTopic(AclOperation.Read, topic);
        }
        await instance.UseAsync(_ => instance.Receipts.CommitAsync(receipt), context.RequestAborted);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private Task<OffsetToCommit[]> EndsOfAsync(TopicDescription topic, CancellationToken stop) =>
        Task.WhenAll(
            topic.Partitions.Select(async each =>
            {
                var partition = new TopicPartition(topic.Name, each.Partition);
                OffsetReply end = await new PartitionReads(grains, time).FindOffsetAsync(
                    partition,
                    OffsetTimestamps.Latest,
                    IsolationLevel.ReadCommitted,
                    stop
                );
                RequestException.ThrowIfFailed(end.Error, end.Message);
                return new OffsetToCommit(partition, end.Offset, LeaderEpoch.Unknown, null) { TopicId = topic.TopicId };
            })
        );
}
