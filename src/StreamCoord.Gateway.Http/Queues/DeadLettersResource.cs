using StreamCoord.Api.Models;
using StreamCoord.Records;
using StreamCoord.Security;
using StreamCoord.Shares;

namespace StreamCoord.Gateway.Http.Queues;

/// <summary>Lists, purges and puts back the dead letters of a queue or a consumer group.</summary>
internal sealed class DeadLettersResource(IGrainFactory grains, IQueueOperations operations)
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
        IReadOnlyDictionary<SharePartitionId, long> ends = await JobCutoff.TakeAsync(grains, letters.Source.Partitions);
        return new(await operations.CountLettersAsync(letters with { Ends = ends }, context.RequestAborted))
        {
            Cutoff = JobCutoff.Write(ends),
        };
    }

    public async Task<JobOutcome> PurgeAsync(HttpContext context)
    {
        LetterSelection letters = await SelectAsync(context, await JobBodies.ReadSelectionAsync(context, hasReasons: true));
        return JobBodies.OutcomeOf(await operations.PurgeLettersAsync(letters, context.RequestAborted));
    }

    public async Task<RedriveResult> RedriveAsync(HttpContext context, JobSelection selection)
    {
        LetterSelection letters = await SelectAsync(context, selection);
        if (MayHaveLetters(letters.Source))
        {
            context.RequireGroup(AclOperation.Read, ReaderOf(context));
        }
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

    // A group's topic may be created only with its first letter, and gets its ACLs then. Until that, there is nothing to protect.
    private static bool MayHaveLetters(LetterSource source) => source.IsQueue || source.Topic is not null;

    private static string ReaderOf(HttpContext context) => ShareIds.LetterReaderOf(RequestParameters.Group(context));

    private async Task<LetterSelection> SelectAsync(HttpContext context, JobSelection selection)
    {
        LetterSource source = await FindTopicAsync(context);
        return new(source, selection.Ids, selection.Reason, JobCutoff.Read(selection.Cutoff, source.Partitions));
    }

    private async Task<LetterSource> FindTopicAsync(HttpContext context)
    {
        string group = RequestParameters.Group(context);
        if (await operations.FindLettersAsync(group) is not { } source)
        {
            await QueueResource.RequireAsync(grains, group);
            throw new RequestException(
                GatewayErrors.InvalidRequest($"Group '{group}' has no dead letter topic, so it drops jobs that fail.")
            );
        }
        if (MayHaveLetters(source))
        {
            context.RequireTopic(AclOperation.Read, source.TopicName);
        }
        return source.Problem is { } problem ? throw new RequestException(GatewayErrors.InvalidRequest(problem)) : source;
    }
}
