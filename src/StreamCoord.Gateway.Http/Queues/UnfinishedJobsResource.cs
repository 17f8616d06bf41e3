using StreamCoord.Api.Models;
using StreamCoord.Security;
using StreamCoord.Shares;

namespace StreamCoord.Gateway.Http.Queues;

/// <summary>Lets an operator list, run and purge the unfinished jobs of a queue.</summary>
internal sealed class UnfinishedJobsResource(IGrainFactory grains, IQueueOperations operations)
{
    public async Task<QueuedJobs> ListAsync(HttpContext context)
    {
        JobState[] states = RequestParameters.Choice(context, "state", "all", "ready", "waiting", "held") switch
        {
            "ready" => [JobState.Ready],
            "waiting" => [JobState.Waiting, JobState.Withheld],
            "held" => [JobState.Held, JobState.Committing, JobState.Archiving],
            _ => Enum.GetValues<JobState>(),
        };
        return await context
            .Create<JobPages>()
            .ListAsync(context, RequestParameters.Group(context), (await FindStartsAsync(context)).Keys, states, (job, _) => job);
    }

    public async Task<JobCount> CountAsync(HttpContext context)
    {
        bool isWaiting = RequestParameters.Choice(context, "state", "unheld", "waiting") == "waiting";
        // The ends come first, so that every job below them is counted.
        OrderedDictionary<SharePartitionId, long> starts = await FindStartsAsync(context);
        string cutoff = JobCutoff.Write(await JobCutoff.TakeAsync(grains, [.. starts.Keys]), starts);
        QueueFigures figures = (await context.Create<QueueResource>().GetAsync(context)).Queue.Figures
            ?? throw new RequestException(
                GatewayErrors.Unavailable("The jobs cannot be counted, because a partition is unavailable. Try again.")
            );
        return new(isWaiting ? figures.Waiting + figures.Withheld : figures.CountPurgeable()) { Cutoff = cutoff };
    }

    public async Task<JobOutcome> ChangeAsync(HttpContext context, JobAction action)
    {
        JobSelection selection = await JobBodies.ReadSelectionAsync(context, hasReasons: false);
        OrderedDictionary<SharePartitionId, long> starts = await FindStartsAsync(context);
        SharePartitionId[] partitions = [.. starts.Keys];
        return JobBodies.OutcomeOf(
            await operations.ChangeJobsAsync(
                RequestParameters.Group(context),
                partitions,
                action,
                selection.Ids,
                JobCutoff.Read(selection.Cutoff, partitions, starts)
            )
        );
    }

    private async Task<OrderedDictionary<SharePartitionId, long>> FindStartsAsync(HttpContext context)
    {
        OrderedDictionary<SharePartitionId, long> starts = new(
            (await QueueResource.RequireAsync(grains, RequestParameters.Group(context))).Partitions.Select(each =>
                KeyValuePair.Create(each.Partition, each.Start)
            )
        );
        foreach (string topic in starts.Keys.Select(partition => partition.Topic).Distinct())
        {
            context.RequireTopic(AclOperation.Read, topic);
        }
        return starts;
    }
}
