using StreamCoord.Api.Models;
using StreamCoord.Figures;
using StreamCoord.Groups;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Groups;

/// <summary>The topology of a streams group, and its tasks with their owners and lag.</summary>
internal sealed class TopologyResource(IGrainFactory grains, GroupReader groups, IClusterFigures figures)
{
    private const int TasksShownMax = 8;

    public async Task<TopologySummary> GetAsync(HttpContext context)
    {
        (StreamsGroupDescription group, ILookup<string, TaskSummary> tasks) = await ReadAsync(context);
        return new TopologySummary(
            group.State.ToString(),
            group.Problem?.Detail,
            [
                .. InOrderOfFlow(group.Topology.Subtopologies)
                    .Select(part => new SubtopologySummary(
                        part.Id,
                        part.Sources,
                        [.. part.Repartitions.Select(topic => topic.Name)],
                        part.Sinks,
                        [.. part.Changelogs.Select(topic => topic.Name)],
                        tasks[part.Id].Count(),
                        [.. tasks[part.Id].Intersect(tasks[part.Id].OrderByDescending(LagOf).Take(TasksShownMax))]
                    )),
            ]
        );
    }

    public async Task<Page<TaskSummary>> ListTasksAsync(HttpContext context) =>
        ListQuery
            .Of(context)
            .Apply(
                (await ReadAsync(context)).Tasks.SelectMany(part => part),
                task => $"{task.Id} {task.Owner?.ClientId} {task.Owner?.ProcessId} {task.Owner?.Address}",
                ("subtopology", task => task.Id[..task.Id.LastIndexOf('_')]),
                ("lag_records", task => LagOf(task)),
                ("lag_seconds", task => task.LagSeconds)
            );

    private static long LagOf(TaskSummary task) => task.LagRecords + task.UncommittedRecords;

    // A depth-first walk from readers to writers. The set also ends it in a cycle.
    private static List<Subtopology> InOrderOfFlow(IReadOnlyList<Subtopology> parts)
    {
        ILookup<string, Subtopology> writers = parts
            .SelectMany(part => part.Sinks, (part, topic) => (part, topic))
            .ToLookup(each => each.topic, each => each.part);
        (List<Subtopology> ordered, HashSet<string> visited) = ([], []);
        Visit(parts);
        return ordered;

        void Visit(IEnumerable<Subtopology> some)
        {
            foreach (Subtopology part in some.Where(part => visited.Add(part.Id)))
            {
                Visit(part.Repartitions.SelectMany(topic => writers[topic.Name]));
                ordered.Add(part);
            }
        }
    }

    private async Task<(StreamsGroupDescription Group, ILookup<string, TaskSummary> Tasks)> ReadAsync(HttpContext context)
    {
        string name = RequestParameters.Group(context);
        StreamsGroupDescription group = await grains.GetGrain<IStreamsGroupGrain>(name).Describe();
        if (group.Error == ErrorCode.GroupIdNotFound)
        {
            throw new RequestException(GatewayErrors.NotFound($"There is no streams group '{name}'. Other groups have no topology."));
        }
        RequestException.ThrowIfFailed(group.Error, group.Message);
        if (
            context.Features.Get<HttpCaller>() is { } caller
            && !group.Topology.Topics.All(topic => context.AllowsTopic(AclOperation.Describe, topic))
        )
        {
            throw caller.Refuse(ErrorCode.TopicAuthorizationFailed, $"some topics of the group '{name}'");
        }
        (FigureView view, GroupFigures measured) = await new GroupFiguresResource(groups, figures).FindAsync(context, name);
        Dictionary<TopicPartition, CommittedLag> lags = measured.Lags.ToDictionary(lag => lag.Partition);
        (ILookup<StreamsTask, TaskHolder> holders, ILookup<StreamsTask, TaskHolder> targets) = (
            HoldersOf(group, member => member.Tasks),
            HoldersOf(group, member => member.Target)
        );
        return (
            group,
            group.Tasks.OrderBy(task => task.Key).ToLookup(task => task.Key.Subtopology, task => Summarize(task.Key, task.Value))
        );

        TaskSummary Summarize(StreamsTask task, TopicPartition[] inputs)
        {
            TaskHolder? owner = holders[task].FirstOrDefault();
            CommittedLag[] committed = [.. inputs.Where(lags.ContainsKey).Select(partition => lags[partition])];
            return new TaskSummary(
                task.ToString(),
                owner,
                [.. holders[task.Standby]],
                targets[task].FirstOrDefault(target => target != owner),
                committed.Sum(lag => lag.Records),
                view.Snapshot.AgeSeconds(committed.Min(lag => lag.OldestMs))
            )
            {
                UncommittedRecords = inputs
                    .Except(committed.Select(lag => lag.Partition))
                    .Select(view.FindLog)
                    .Sum(log => log?.End - log?.Start ?? 0),
                IsLagIncomplete = inputs.Any(partition => view.FindLog(partition) is null),
            };
        }
    }

    private static ILookup<StreamsTask, TaskHolder> HoldersOf(
        StreamsGroupDescription group,
        Func<DescribedStreamsMember, IEnumerable<StreamsTask>> tasksOf
    ) =>
        (
            from each in @group.Members
            let holder = new TaskHolder(each.MemberId, each.Member.ClientId, each.Member.ProcessId, each.Member.ClientHost.TrimStart('/'))
            from task in tasksOf(each)
            select (task, holder)
        ).ToLookup(each => each.task, each => each.holder);
}
