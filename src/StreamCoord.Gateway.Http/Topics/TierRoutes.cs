using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Backups;
using StreamCoord.Partitions;
using StreamCoord.Security;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Topics;

/// <summary>The routes that show and check tiered storage.</summary>
internal static class TierRoutes
{
    private const string Tag = "Tiered storage";
    private const int KeysMax = 10_000;

    public static void MapTierRoutes(this IEndpointRouteBuilder routes)
    {
        routes.MapQuery(
            "/v1/tier",
            SummarizeAsync,
            Tag,
            "Get each topic's local and remote bytes",
            new ClusterNeeds(AclOperation.Describe)
        );
        routes.MapQuery(
            "/v1/topics/{topic}/tier",
            DescribeAsync,
            Tag,
            "Get where each partition's records are, and why",
            new TopicNeeds(AclOperation.Describe)
        );
        routes.MapModel(
            "POST",
            "/v1/topics/{topic}/tier:verify",
            VerifyAsync,
            Tag,
            "Check all of a topic's objects, and repair them from the disks",
            new ClusterNeeds(AclOperation.Alter)
        );
        routes.MapModel(
            "DELETE",
            "/v1/tier/backups",
            ReleaseAsync,
            Tag,
            "Stop keeping objects for the existing backups",
            new ClusterNeeds(AclOperation.Alter)
        );
        routes.MapModel(
            "DELETE",
            "/v1/tier/backups/missing",
            ReleaseMissingAsync,
            Tag,
            "Stop keeping objects for the backups that their target no longer lists",
            new ClusterNeeds(AclOperation.Alter)
        );
        routes.MapModel(
            "POST",
            "/v1/topics/{topic}/tier:discard-damaged",
            DiscardDamagedAsync,
            Tag,
            "Give up the damaged records that no disk has",
            new ClusterNeeds(AclOperation.Alter)
        );
        routes.MapModel(
            "GET",
            "/v1/tier/unexplained",
            ListUnexplainedAsync,
            Tag,
            "List the objects that the cluster does not account for",
            new Comparable(),
            new ClusterNeeds(AclOperation.Alter)
        );
        routes.MapModel(
            "DELETE",
            "/v1/tier/unexplained",
            DeleteUnexplainedAsync,
            Tag,
            "Delete the objects that the cluster does not account for",
            new ClusterNeeds(AclOperation.Alter)
        );
        routes.MapModel(
            "POST",
            "/v1/storage:take-over",
            TakeOverAsync,
            Tag,
            "Take the tier's folder and the backup target from another cluster",
            new ClusterNeeds(AclOperation.Alter)
        );
        routes.MapModel(
            "POST",
            "/v1/storage:branch-off",
            BranchOffAsync,
            Tag,
            "Leave them to the other cluster, and continue in new ones",
            new ClusterNeeds(AclOperation.Alter)
        );
    }

    /// <summary>
    /// Says why a topic's bytes are still local, for its explanation. The partitions with the same reason share a sentence.
    /// </summary>
    public static async Task<IEnumerable<string>> ExplainAsync(HttpContext context, TopicDescription topic) =>
        (await ListAsync(context, topic))
            .GroupBy(each => each.Reason)
            .OrderByDescending(same => same.Sum(each => each.LocalBytes))
            .Take(3)
            .Select(same =>
                $"{(same.ToArray() is [var only] ? $"Partition {only.Partition.Partition} has" : $"{same.Count()} partitions have")} "
                + $"{Amounts.Size(same.Sum(each => each.LocalBytes))} on the disk and "
                + $"{Amounts.Size(same.Sum(each => each.RemoteBytes))} in the tier. {same.Key}"
            );

    /// <summary>Returns no partitions for a topic that is not tiered.</summary>
    public static async Task<TieredPartition[]> ListAsync(HttpContext context, TopicDescription topic) =>
        TierConfigs.IsEnabled(topic.Configs) ? (await CallAsync(context, tiers => tiers.DescribeAsync(topic.Name))).Partitions : [];

    private static async Task<TierSummary> SummarizeAsync(HttpContext context)
    {
        TierStatus status = await CallAsync(context, tiers => tiers.DescribeAsync(null));
        IEnumerable<TierTopic> topics =
            from partition in status.Partitions
            group partition by partition.Partition.Topic into topic
            where context.AllowsTopic(AclOperation.Describe, topic.Key)
            select new TierTopic(
                topic.Key,
                topic.Count(),
                topic.Sum(each => each.LocalBytes),
                topic.Sum(each => each.RemoteBytes),
                topic.Sum(each => each.PendingBytes)
            );
        return new TierSummary(status.Location, status.Backups, [.. topics], status.Problems) { HasOtherOwner = status.HasOtherOwner };
    }

    private static async Task<Page<TierPartitionDetail>> DescribeAsync(HttpContext context)
    {
        TopicDescription topic = await FindTopicAsync(context);
        TieredPartition[] all = await ListAsync(context, topic);
        // The total includes the partitions whose leaders have not reported.
        return new(
            [
                .. all.Select(each => new TierPartitionDetail(
                    each.Partition.Partition,
                    each.Start.Value,
                    each.LocalStart.Value,
                    each.RemoteEnd.Value,
                    each.LocalBytes,
                    each.RemoteBytes,
                    each.PendingBytes,
                    each.Reason
                )),
            ],
            TierConfigs.IsEnabled(topic.Configs) ? topic.Partitions.Count : 0
        );
    }

    private static Task<TierVerification> VerifyAsync(HttpContext context) => CheckAsync(context, tiers => tiers.VerifyAsync);

    private static Task<TierVerification> DiscardDamagedAsync(HttpContext context) =>
        CheckAsync(context, tiers => tiers.DiscardDamagedAsync);

    private static async Task<TierVerification> CheckAsync(
        HttpContext context,
        Func<ITiers, Func<TopicId, int, CancellationToken, Task<TierCheck>>> choose
    )
    {
        TopicDescription topic = await FindTopicAsync(context);
        var found = new TierVerification(topic.Name, 0, 0, []);
        foreach (int partition in TierConfigs.IsEnabled(topic.Configs) ? topic.Partitions.Select(each => each.Partition) : [])
        {
            TierCheck check = await CallAsync(context, tiers => choose(tiers)(topic.TopicId, partition, context.RequestAborted));
            found = new(
                topic.Name,
                found.Objects + check.Objects,
                found.SizeBytes + check.SizeBytes,
                [.. found.Problems, .. check.Problems.Select(problem => $"Partition {partition}: {problem}")]
            )
            {
                Unresolved = found.Unresolved + check.Problems.Count - check.Resolved,
            };
        }
        return found;
    }

    private static Task<TierSummary> ReleaseAsync(HttpContext context) => CallAsync(context, async tiers =>
        {
            await tiers.ReleaseBackupsAsync();
            return await SummarizeAsync(context);
        });

    private static Task<TierSummary> ReleaseMissingAsync(HttpContext context) => CallAsync(context, async tiers =>
        {
            await tiers.ReleaseMissingBackupsAsync();
            return await SummarizeAsync(context);
        });

    private static Task<UnexplainedObjects> ListUnexplainedAsync(HttpContext context) => FindUnexplainedAsync(context, removes: false);

    private static Task<UnexplainedObjects> DeleteUnexplainedAsync(HttpContext context) => FindUnexplainedAsync(context, removes: true);

    private static async Task<UnexplainedObjects> FindUnexplainedAsync(HttpContext context, bool removes)
    {
        IDictionary<string, long> found = await CallAsync(context, tiers => tiers.FindUnexplainedAsync(removes, context.RequestAborted));
        return new UnexplainedObjects(found.Count, found.Values.Sum(), [.. found.Keys.Take(KeysMax)]);
    }

    private static async Task<OwnershipChange> TakeOverAsync(HttpContext context) =>
        new(await UseAsync(context, (IStoreOwnership stores) => stores.TakeOverAsync(context.RequestAborted)));

    private static async Task<OwnershipChange> BranchOffAsync(HttpContext context) =>
        new(await UseAsync(context, (IStoreOwnership stores) => stores.BranchOffAsync(context.RequestAborted)));

    private static async Task<TopicDescription> FindTopicAsync(HttpContext context) =>
        TopicLookup.Unwrap(
            await context
                .RequestServices.GetRequiredService<IGrainFactory>()
                .GetGrain<ITopicGrain>(RequestParameters.Topic(context))
                .Describe()
        );

    private static Task<T> CallAsync<T>(HttpContext context, Func<ITiers, Task<T>> call) => UseAsync(context, call);

    private static async Task<T> UseAsync<TService, T>(HttpContext context, Func<TService, Task<T>> call)
    {
        TService service = context.RequestServices.GetService<TService>()
            ?? throw new RequestException(GatewayErrors.NotFound("This host has no tier. Use the HTTP listener of a silo."));
        try
        {
            return await call(service);
        }
        catch (IOException failure)
        {
            throw new RequestException(GatewayErrors.Unavailable(failure.Message));
        }
    }
}
