using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Gateway.Http.Records;
using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.Security;
using StreamCoord.Shares;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Queues;

/// <summary>Describes, configures and resets share groups.</summary>
internal sealed class QueueResource(IGrainFactory grains, ISharePartitions shares, GroupConfigs definitions)
{
    public async Task<Page<QueueSummary>> ListAsync(HttpContext context)
    {
        ListGroupsReply reply = await grains.GetGrain<IGroupCatalogueGrain>(0).List();
        RequestException.ThrowIfFailed(reply.Error, reply.Message);
        Page<GroupListing> page = ListQuery
            .Of(context)
            .Apply(
                reply.Groups.Where(group => group.Type == GroupType.Share && context.AllowsGroup(AclOperation.Describe, group.GroupId)),
                group => group.GroupId,
                ("name", group => group.GroupId)
            );
        QueueDetail?[] found = await page.Items.SelectAsync(group => FindAsync(context, group.GroupId));
        return new([.. found.OfType<QueueDetail>().Select(detail => detail.Queue)], page.Total);
    }

    public async Task<QueueDetail> GetAsync(HttpContext context) =>
        await FindAsync(context, RequestParameters.Group(context))
        ?? throw new RequestException(GatewayErrors.NotFound($"There is no share group '{RequestParameters.Group(context)}'."));

    public async Task<Page<QueueSetting>> ListSettingsAsync(HttpContext context)
    {
        GroupConfigReply reply = await grains.GetGrain<IGroupConfigGrain>(RequestParameters.Group(context)).Describe();
        RequestException.ThrowIfFailed(reply.Error, reply.Message);
        QueueSetting[] settings =
        [
            .. definitions
                .Shares.All.Where(each => each.Acts)
                .Select(each => new QueueSetting(
                    each.Name,
                    reply.Configs.GetValueOrDefault(each.Name, each.Default),
                    !reply.Configs.ContainsKey(each.Name),
                    each.Documentation
                )),
        ];
        return new(settings, settings.Length);
    }

    public async Task ConfigureAsync(HttpContext context)
    {
        IReadOnlyDictionary<string, string?> configs = (await JsonBody.ReadAsync(context, ApiJson.Default.QueueChanges)).Configs
            ?? throw new RequestException(GatewayErrors.InvalidRequest("The body needs 'configs', an object of names and values."));
        GroupConfigReply reply = await grains
            .GetGrain<IGroupConfigGrain>(RequestParameters.Group(context))
            .Alter([.. configs.Select(config => new ConfigChange(config.Key, config.Value))], validateOnly: false);
        RequestException.ThrowIfFailed(reply.Error, reply.Message);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    public async Task ResetAsync(HttpContext context)
    {
        long timestampMs = RequestParameters.Query(context, "to") switch
        {
            "earliest" => OffsetTimestamps.Earliest,
            "latest" => OffsetTimestamps.Latest,
            _ => RequestParameters.OptionalNumber(context, "to")
                ?? throw new RequestException(GatewayErrors.InvalidRequest("Specify 'to': earliest, latest or milliseconds since 1970.")),
        };
        RangeReader reader = context.RequestServices.GetRequiredService<RangeReader>();
        OffsetRange[] ranges = await TopicLookup
            .Partitions(await TopicLookup.DescribeAsync(grains, RequestParameters.WritableTopic(context)), null)
            .SelectAsync(partition => reader.FindRangeAsync(partition, timestampMs, context.RequestAborted));
        OffsetsReply reply = await grains
            .GetGrain<IShareGroupGrain>(RequestParameters.Group(context))
            .Reset([.. ranges.Select(range => new OffsetToCommit(range.Partition, range.From, LeaderEpoch.Unknown, null))]);
        RequestException.ThrowIfFailed(
            reply.Partitions.Select(each => each.Error).FirstOrDefault(error => error != ErrorCode.None, reply.Error),
            reply.Message
        );
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    public async Task<QueueDetail?> FindAsync(HttpContext context, string name)
    {
        IShareGroupGrain group = grains.GetGrain<IShareGroupGrain>(name);
        ShareProgressReply progress = await group.DescribeProgress();
        if (progress.Error == ErrorCode.GroupIdNotFound)
        {
            return null;
        }
        RequestException.ThrowIfFailed(progress.Error, progress.Message);
        ShareProgress[] shown = [.. progress.Partitions.Where(each => context.AllowsTopic(AclOperation.Describe, each.Partition.Topic))];
        return new(
            new(name, [.. shown.Select(each => each.Partition.Topic).Distinct()], (await group.Describe()).Members.Count, Sum(shown)),
            shares.SettingsOf(name).DeadLetterTopic,
            [
                .. shown.Select(each => new QueuePartition(
                    each.Partition.Topic,
                    each.Partition.Partition,
                    each.Start,
                    Sum([each]),
                    each.Problem
                )),
            ]
        );
    }

    private static QueueFigures? Sum(ShareProgress[] all) =>
        all.Any(each => each.Error != ErrorCode.None)
            ? null
            : new(
                all.Sum(each => each.Depth),
                all.Sum(each => each.Ready),
                all.Sum(each => each.InFlight),
                all.Sum(each => each.Waiting),
                all.Sum(each => each.Withheld),
                all.Sum(each => each.Archiving),
                all.Sum(each => each.Retries),
                all.Sum(each => each.Failures),
                all.Select(each => each.OldestAgeMs / 1_000).DefaultIfEmpty().Max()
            );
}
