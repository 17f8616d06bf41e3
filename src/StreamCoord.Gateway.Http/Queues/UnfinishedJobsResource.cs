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
            .ListAsync(context, RequestParameters.Group(context), await FindPartitionsAsync(context), states, (job, _) => job);
    }

    public async Task<JobOutcome> ChangeAsync(HttpContext context, JobAction action)
    {
        JobSelection selection = await JobBodies.ReadSelectionAsync(context, hasReasons: false);
        SharePartitionId[] partitions = await FindPartitionsAsync(context);
        return JobBodies.OutcomeOf(await operations.ChangeJobsAsync(RequestParameters.Group(context), partitions, action, selection.Ids));
    }

    private async Task<SharePartitionId[]> FindPartitionsAsync(HttpContext context)
    {
        SharePartitionId[] partitions =
        [
            .. (await QueueResource.RequireAsync(grains, RequestParameters.Group(context))).Partitions.Select(each => each.Partition),
        ];
        foreach (string topic in partitions.Select(partition => partition.Topic).Distinct())
        {
            context.RequireTopic(AclOperation.Read, topic);
        }
        return partitions;
    }
}
