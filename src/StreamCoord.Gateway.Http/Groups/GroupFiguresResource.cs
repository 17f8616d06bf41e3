using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Api.Models;
using StreamCoord.Figures;
using StreamCoord.Groups;
using StreamCoord.Security;
using StreamCoord.Shares;

namespace StreamCoord.Gateway.Http.Groups;

/// <summary>Groups with their members and current lag.</summary>
internal sealed class GroupFiguresResource(GroupReader groups, IClusterFigures figures)
{
    public static async Task<Page<GroupSummary>> ListAsync(HttpContext context)
    {
        var query = ListQuery.Of(context);
        string? topic = RequestParameters.Query(context, "topic");
        FigureView view = await CoordinatorWait.ViewAllGroupsAsync(context);
        return query.Summarize(
            view.Groups.Where(group =>
                topic is null || view.LagsOf(group).Concat(view.UncommittedOf(group)).Any(lag => lag.Partition.Topic == topic)
            ),
            group => group.Name,
            view.Summarize,
            ("name", group => group.Name),
            ("state", group => group.State),
            ("members", group => group.Members),
            ("lag_records", group => group.LagRecords + group.UncommittedRecords),
            ("lag_seconds", group => group.LagSeconds)
        );
    }

    public async Task<GroupSummary> GetAsync(HttpContext context)
    {
        (FigureView view, GroupFigures group) = await FindAsync(context, RequestParameters.Group(context));
        string? letters = view.Snapshot.Queues.ContainsKey(ShareIds.LetterReaderOf(group.Name)) ? LetterTopics.Dead(group.Name) : null;
        IGrainFactory grains = context.RequestServices.GetRequiredService<IGrainFactory>();
        return view.Summarize(group) with { Dead = await DeadLetterCount.FindAsync(context, grains, group.Name, letters) };
    }

    public async Task<Page<MemberSummary>> ListMembersAsync(HttpContext context) =>
        ListQuery
            .Of(context)
            .Apply(
                (await groups.GetAsync(RequestParameters.Group(context))).Members.Select(member => new MemberSummary(
                    member.MemberId,
                    member.ClientId,
                    member.Host.TrimStart('/'),
                    member.Assignment.Count
                )),
                member => $"{member.Id} {member.ClientId} {member.Address}",
                ("id", member => member.Id),
                ("partitions", member => member.Partitions)
            );

    public async Task<Page<PartitionLag>> ListLagsAsync(HttpContext context)
    {
        (FigureView view, GroupFigures group) = await FindAsync(context, RequestParameters.Group(context));
        Dictionary<TopicPartition, CommittedLag> lags = group.Lags.ToDictionary(lag => lag.Partition);
        ILookup<TopicPartition, string> readers = (await groups.GetAsync(group.Name))
            .Members.SelectMany(member => member.Assignment, (member, partition) => (member.ClientId, Partition: partition))
            .ToLookup(each => each.Partition, each => each.ClientId);
        IEnumerable<PartitionLag> rows =
            from partition in lags.Keys.Union(readers.Select(reader => reader.Key))
            where context.AllowsTopic(AclOperation.Describe, partition.Topic)
            orderby partition.Partition
            let lag = lags.GetValueOrDefault(partition)
            let log = view.FindLog(partition)
            select new PartitionLag(
                partition.Topic,
                partition.Partition,
                lag?.Committed.Value,
                log?.End.Value,
                lag?.Records ?? 0,
                view.Snapshot.AgeSeconds(lag?.OldestMs),
                readers[partition].FirstOrDefault()
            )
            {
                UncommittedRecords = lag is null ? log?.End - log?.Start ?? 0 : 0,
                IsLagIncomplete = log is null,
            };
        return ListQuery
            .Of(context)
            .Apply(
                rows,
                row => $"{row.Topic} {row.ClientId}",
                ("topic", row => row.Topic),
                ("lag_records", row => row.LagRecords + row.UncommittedRecords),
                ("lag_seconds", row => row.LagSeconds)
            );
    }

    /// <summary>Also finds a group that is newer than the shared snapshot.</summary>
    public async Task<(FigureView View, GroupFigures Group)> FindAsync(HttpContext context, string name)
    {
        FigureView view = await FigureView.OfAsync(context);
        if (!view.Snapshot.Groups.ContainsKey(name))
        {
            // Throws if there is no such group.
            await groups.GetAsync(name);
            figures.Invalidate();
            view = await FigureView.OfAsync(context);
        }
        return view.Snapshot.Groups.TryGetValue(name, out GroupFigures? group)
            ? (view, group)
            : throw new RequestException(GatewayErrors.Unavailable($"The coordinator of group '{name}' does not respond. Retry later."));
    }
}
