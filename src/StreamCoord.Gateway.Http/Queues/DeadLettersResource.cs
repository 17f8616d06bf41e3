using StreamCoord.Api.Models;
using StreamCoord.Records;
using StreamCoord.Security;
using StreamCoord.Shares;

namespace StreamCoord.Gateway.Http.Queues;

/// <summary>Lists, purges and puts back a queue's dead letters.</summary>
internal sealed class DeadLettersResource(IGrainFactory grains, ISharePartitions shares, IQueueOperations operations)
{
    public async Task<QueuedJobs> ListAsync(HttpContext context)
    {
        string? reason = RequestParameters.Query(context, "reason");
        return await context
            .Create<JobPages>()
            .ListAsync(context, ReaderOf(context), (await FindTopicAsync(context)).Partitions, DeadLetter.States, (job, record) =>
                record is { } found && new DeadLetter(found) is var letter && letter.HasReason(reason)
                    ? new(job.Id, "dead", letter.Deliveries, job.Record) { Reason = letter.Reason, Original = letter.Original?.ToString() }
                    : null
            );
    }

    public async Task<JobCount> CountAsync(HttpContext context)
    {
        LetterSelection letters = await SelectAsync(context, new(Reason: RequestParameters.Query(context, "reason")));
        return new(await operations.CountLettersAsync(letters, context.RequestAborted));
    }

    public async Task<JobOutcome> PurgeAsync(HttpContext context)
    {
        LetterSelection letters = await SelectAsync(context, await JobBodies.ReadSelectionAsync(context, hasReasons: true));
        return JobBodies.OutcomeOf(await operations.PurgeLettersAsync(letters, context.RequestAborted));
    }

    public async Task<RedriveResult> RedriveAsync(HttpContext context, JobSelection selection)
    {
        LetterSelection letters = await SelectAsync(context, selection);
        context.RequireGroup(AclOperation.Read, ReaderOf(context));
        string? denied = null;
        JobReport report = await operations.RedriveAsync(letters, MayWrite, context.RequestAborted);
        if (report.Changed == 0 && denied is not null)
        {
            context.RequireTopic(AclOperation.Write, denied);
        }
        return new(report.Changed, report.Refused) { Problems = report.Refused == 0 ? null : report.Problems };

        bool MayWrite(string topic)
        {
            bool isAllowed = context.AllowsTopic(AclOperation.Write, topic);
            denied = isAllowed ? denied : topic;
            return isAllowed;
        }
    }

    private static string ReaderOf(HttpContext context) => ShareIds.LetterReaderOf(RequestParameters.Group(context));

    private async Task<LetterSelection> SelectAsync(HttpContext context, JobSelection selection) =>
        new(RequestParameters.Group(context), await FindTopicAsync(context), selection.Ids, selection.Reason);

    private async Task<SharedTopic> FindTopicAsync(HttpContext context)
    {
        string group = RequestParameters.Group(context);
        if (shares.SettingsOf(group).DeadLetterTopic is not { } name)
        {
            await QueueResource.RequireAsync(grains, group);
            throw new RequestException(
                GatewayErrors.InvalidRequest($"Group '{group}' has no dead letter topic, so it drops jobs that fail.")
            );
        }
        context.RequireTopic(AclOperation.Read, name);
        return await shares.FindTopicAsync(name)
            ?? throw new RequestException(
                GatewayErrors.InvalidRequest($"The dead letter topic '{name}' of group '{group}' does not exist.")
            );
    }
}
