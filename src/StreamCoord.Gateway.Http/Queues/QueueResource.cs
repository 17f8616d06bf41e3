using StreamCoord.Api.Models;
using StreamCoord.Gateway.Http.Topics;
using StreamCoord.Groups;
using StreamCoord.Security;
using StreamCoord.Shares;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Queues;

/// <summary>Creates, describes, configures, resets and deletes share groups.</summary>
internal sealed class QueueResource(IGrainFactory grains, ISharePartitions shares, IQueueOperations operations, GroupConfigs definitions)
{
    public async Task<Page<QueueSummary>> ListAsync(HttpContext context)
    {
        IReadOnlyList<GroupListing> all = await CoordinatorWait.ListGroupsAsync(context, grains);
        HashSet<string> names = [.. all.Select(group => group.GroupId)];
        Page<string> page = ListQuery
            .Of(context)
            .Apply(
                all.Where(group => group.Type == GroupType.Share)
                    .Select(group => group.GroupId)
                    .Distinct()
                    .Where(name => !names.Contains(ShareIds.QueueOf(name) ?? "") && context.AllowsGroup(AclOperation.Describe, name)),
                name => name,
                ("name", name => name)
            );
        QueueDetail?[] found = await page.Items.SelectAsync(name => FindAsync(context, name));
        return new([.. found.OfType<QueueDetail>().Select(detail => detail.Queue)], page.Total);
    }

    public async Task<QueueDetail> GetAsync(HttpContext context) =>
        await FindAsync(context, RequestParameters.Group(context)) ?? throw NotFound(RequestParameters.Group(context));

    public async Task<QueueDetail> CreateAsync(HttpContext context)
    {
        QueueCreation wanted = await JsonBody.ReadAsync<QueueCreation>(context);
        if (wanted is not { Name.Length: > 0, Topic.Length: > 0 } || wanted.Configs?.Values.Any(value => value is null) == true)
        {
            throw new RequestException(GatewayErrors.InvalidRequest("The body needs 'name' and 'topic', and a value for each config."));
        }
        var queue = new QueueDefinition(wanted.Name, RequestParameters.RequireValid(wanted.Topic))
        {
            Partitions = wanted.Partitions,
            ReplicationFactor = wanted.ReplicationFactor,
            Configs = ConfigChanges.Of(wanted.Configs),
            Adopts = wanted.Adopt,
        };
        await RequireRightsAsync(context, queue);
        GroupReply reply = await QueueSetup.CreateAsync(grains, queue);
        if (reply.Error == ErrorCode.DuplicateResource)
        {
            throw new RequestException(GatewayErrors.Of(reply.Error, reply.Message) with { Status = StatusCodes.Status409Conflict });
        }
        RequestException.ThrowIfFailed(reply.Error, reply.Message);
        return await FindAsync(context, queue.Name) ?? throw NotFound(queue.Name);
    }

    public async Task DeleteAsync(HttpContext context)
    {
        string name = RequestParameters.Group(context);
        GroupReply reply = await operations.DeleteAsync(name);
        if (reply.Error == ErrorCode.GroupIdNotFound)
        {
            throw NotFound(name);
        }
        RequestException.ThrowIfFailed(reply.Error, reply.Message);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    public async Task<Page<MemberSummary>> ListWorkersAsync(HttpContext context)
    {
        ConsumerGroupDescription group = await grains.GetGrain<IShareGroupGrain>(RequestParameters.Group(context)).Describe();
        if (group.Error == ErrorCode.GroupIdNotFound)
        {
            throw NotFound(group.GroupId);
        }
        RequestException.ThrowIfFailed(group.Error, group.Message);
        return ListQuery
            .Of(context)
            .Apply(
                group.Members.Select(member => new MemberSummary(
                    member.MemberId,
                    member.ClientId,
                    member.ClientHost.TrimStart('/'),
                    member.Assignment.Sum(topic => topic.Partitions.Count)
                )),
                member => $"{member.ClientId} {member.Address} {member.Id}",
                ("client_id", member => member.ClientId)
            );
    }

    /// <summary>Returns the progress of a share group that must exist.</summary>
    public static async Task<ShareProgressReply> RequireAsync(IGrainFactory grains, string name)
    {
        ShareProgressReply progress = await grains.GetGrain<IShareGroupGrain>(name).DescribeProgress();
        if (progress.Error == ErrorCode.GroupIdNotFound)
        {
            throw NotFound(name);
        }
        RequestException.ThrowIfFailed(progress.Error, progress.Message);
        return progress;
    }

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

    public async Task ConfigureAsync(HttpContext context, bool validateOnly)
    {
        IReadOnlyDictionary<string, string?> configs = (await JsonBody.ReadAsync<QueueChanges>(context)).Configs
            ?? throw new RequestException(GatewayErrors.InvalidRequest("The body needs 'configs', an object of names and values."));
        GroupConfigReply reply = await grains
            .GetGrain<IGroupConfigGrain>(RequestParameters.Group(context))
            .Alter([.. configs.Select(config => ConfigChanges.Of(config.Key, config.Value))], validateOnly);
        RequestException.ThrowIfFailed(reply.Error, reply.Message);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    public async Task ResetAsync(HttpContext context)
    {
        long timestampMs = RequestParameters.OptionalPosition(context, "to")
            ?? throw new RequestException(GatewayErrors.InvalidRequest("Specify 'to': earliest, latest or milliseconds since 1970."));
        TopicDescription topic = await TopicLookup.DescribeAsync(grains, RequestParameters.WritableTopic(context));
        await operations.ResetAsync(
            RequestParameters.Group(context),
            TopicLookup.Partitions(topic, null),
            new(timestampMs),
            context.RequestAborted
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
            new(name, [.. shown.Select(each => each.Partition.Topic).Distinct()], (await group.Describe()).Members.Count, Sum(shown))
            {
                Dead = await DeadLetterCount.FindAsync(context, grains, name, shares.SettingsOf(name).DeadLetterTopic),
                AwaitedTopics = progress.AwaitedTopics?.Where(topic => context.AllowsTopic(AclOperation.Describe, topic)).ToArray(),
            },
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

    private static RequestException NotFound(string name) =>
        new(GatewayErrors.NotFound($"There is no share group '{name}'. 'streamcoord queues list' shows those that exist."));

    private async Task RequireRightsAsync(HttpContext context, QueueDefinition queue)
    {
        context.RequireGroup(AclOperation.AlterConfigs, queue.Name);
        context.RequireGroup(AclOperation.Read, queue.Name);
        string letters = queue.Configs.ContainsKey(ShareConfigs.DeadLetterTopic)
            ? queue.DeadLetterTopic
            : shares.SettingsOf(queue.Name).DeadLetterTopic ?? queue.DeadLetterTopic;
        foreach (string topic in new[] { queue.Topic, letters })
        {
            context.RequireTopic(AclOperation.Read, topic);
            if (await shares.FindTopicAsync(topic) is null && !context.AllowsCluster(AclOperation.Create))
            {
                context.RequireTopic(AclOperation.Create, topic);
            }
        }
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
            )
            {
                Blocked = all.Sum(each => each.Blocked),
                Completed = all.Sum(each => each.Completed),
                Purged = all.Sum(each => each.Purged),
                Dropped = all.Sum(each => each.Dropped),
                Deleted = all.Sum(each => each.Deleted),
            };
}
