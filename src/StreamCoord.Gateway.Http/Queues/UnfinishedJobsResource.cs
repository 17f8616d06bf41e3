using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Events;
using StreamCoord.Security;
using StreamCoord.Shares;

namespace StreamCoord.Gateway.Http.Queues;

/// <summary>Lets an operator list, run and purge the unfinished jobs of a queue.</summary>
internal sealed class UnfinishedJobsResource(IGrainFactory grains, IShareJobs jobs, IEventLog? events = null)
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
        (string group, var tally) = (RequestParameters.Group(context), new JobTally());
        JobSelection selection = await JobTally.ReadSelectionAsync(context, hasReasons: false);
        SharePartitionId[] partitions = await FindPartitionsAsync(context);
        ILookup<SharePartitionId, long>? selected = selection.Ids is { } ids ? tally.Resolve(ids, partitions) : null;
        foreach (SharePartitionId partition in partitions.Where(each => selected?.Contains(each) != false))
        {
            JobChangeReply reply = await jobs.ChangeAsync(group, partition, new(action, selected?[partition].ToArray()));
            tally.Changed += reply.Count;
            tally.Refuse(partition, reply);
            if (reply.Error != ErrorCode.None)
            {
                tally.Refuse(partition.Named, reply.Message);
            }
        }
        if (tally.Changed > 0)
        {
            events?.Changed(
                $"{(action == JobAction.Purge ? "Purged" : "Ran")} {Counted.Of(tally.Changed, "job")} of",
                SubjectKinds.Group,
                group
            );
        }
        return tally.Outcome;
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
