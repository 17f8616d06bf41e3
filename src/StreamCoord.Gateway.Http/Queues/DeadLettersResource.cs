using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Events;
using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Security;
using StreamCoord.Shares;

namespace StreamCoord.Gateway.Http.Queues;

/// <summary>
/// Lists, purges and puts back a queue's dead letters. They are the unfinished records of a second share group, so an interrupted redrive
/// can go on, and two redrives never take the same letter.
/// </summary>
internal sealed class DeadLettersResource(IGrainFactory grains, ISharePartitions shares, IShareJobs jobs, IEventLog? events = null)
{
    private const int ChunkLetters = 100;

    private static readonly JobState[] States = [JobState.Ready, JobState.Waiting, JobState.Held];

    private readonly JobTally _tally = new();

    public async Task<QueuedJobs> ListAsync(HttpContext context)
    {
        string? reason = RequestParameters.Query(context, "reason");
        return await context
            .Create<JobPages>()
            .ListAsync(context, ReaderOf(context), (await FindTopicAsync(context)).Partitions, States, (job, record) =>
                record is { } found && new DeadLetter(found) is var letter && letter.HasReason(reason)
                    ? new(job.Id, "dead", letter.Deliveries, job.Record) { Reason = letter.Reason, Original = letter.Original?.ToString() }
                    : null
            );
    }

    public async Task<JobCount> CountAsync(HttpContext context)
    {
        long count = 0;
        await VisitAsync(context, new(Reason: RequestParameters.Query(context, "reason")), (_, letters) =>
            Task.FromResult(count += letters.Length)
        );
        return new(count);
    }

    public async Task<JobOutcome> PurgeAsync(HttpContext context)
    {
        await VisitAsync(context, await JobTally.ReadSelectionAsync(context, hasReasons: true), async (partition, letters) =>
            _tally.Changed += (await ChangeAsync(context, partition, new(JobAction.Purge, OffsetsOf(letters)))).Count
        );
        Record(context, "Purged");
        return _tally.Outcome;
    }

    public async Task<RedriveResult> RedriveAsync(HttpContext context, JobSelection selection)
    {
        await FindTopicAsync(context);
        context.RequireGroup(AclOperation.Read, ReaderOf(context));
        Redrive redrive = context.Create<Redrive>();
        try
        {
            await VisitAsync(context, selection, (partition, letters) => RedriveAsync(context, redrive, partition, letters));
        }
        finally
        {
            Record(context, "Put back");
        }
        if (_tally.Changed == 0 && redrive.DeniedTopic is { } denied)
        {
            context.RequireTopic(AclOperation.Write, denied);
        }
        (long redriven, long refused, IReadOnlyList<string> problems) = _tally.Outcome;
        return new(redriven, refused) { Problems = refused == 0 ? null : problems };
    }

    private static string ReaderOf(HttpContext context) => ShareIds.LetterReaderOf(RequestParameters.Group(context));

    private static long[] OffsetsOf(DeadLetter[] letters) => [.. letters.Select(letter => letter.Record.Offset.Value)];

    private async Task RedriveAsync(HttpContext context, Redrive redrive, SharePartitionId partition, DeadLetter[] letters)
    {
        string memberId = $"{Guid.NewGuid()}";
        JobChangeReply locked = await ChangeAsync(context, partition, new(JobAction.Lock, OffsetsOf(letters), memberId));
        SortedDictionary<long, AcknowledgeType> answers = new(
            OffsetsOf(letters).Except(locked.Refusals.Keys).ToDictionary(offset => offset, _ => AcknowledgeType.Return)
        );
        GroupReply noted;
        try
        {
            foreach (DeadLetter letter in letters.Where(letter => answers.ContainsKey(letter.Record.Offset.Value)))
            {
                if (await redrive.PutBackAsync(context, letter) is { } problem)
                {
                    _tally.Refuse(new JobId(partition.Named, letter.Record.Offset.Value), problem);
                    continue;
                }
                answers[letter.Record.Offset.Value] = AcknowledgeType.Accept;
                _tally.Changed++;
            }
        }
        finally
        {
            noted = await shares.AcknowledgeAsync(
                ReaderOf(context),
                partition,
                memberId,
                [.. answers.Select(answer => new Acknowledgement(answer.Key, answer.Key, answer.Value))]
            );
        }
        RequestException.ThrowIfFailed(noted.Error, noted.Message);
    }

    private async Task<JobChangeReply> ChangeAsync(HttpContext context, SharePartitionId partition, JobChange change)
    {
        JobChangeReply reply = await jobs.ChangeAsync(ReaderOf(context), partition, change);
        RequestException.ThrowIfFailed(reply.Error, reply.Message);
        _tally.Refuse(partition, reply);
        return reply;
    }

    private async Task VisitAsync(HttpContext context, JobSelection selection, Func<SharePartitionId, DeadLetter[], Task> visit)
    {
        SharedTopic topic = await FindTopicAsync(context);
        ILookup<SharePartitionId, long>? selected = selection.Ids is { } ids ? _tally.Resolve(ids, topic.Partitions) : null;
        foreach (SharePartitionId partition in topic.Partitions)
        {
            foreach (long offset in selected?[partition] ?? [])
            {
                if ((await VisitSomeAsync(partition, new(States, offset, 1), offset + 1)).Count == 0)
                {
                    _tally.Refuse(new JobId(partition.Named, offset), "There is no such dead letter. It may have been put back or purged.");
                }
            }
            // A job that fails again at once must not go round forever.
            OffsetReply end = await TopicLookup.Leader(grains, topic.Name, partition.Partition).FindOffset(OffsetTimestamps.Latest);
            RequestException.ThrowIfFailed(end.Error, end.Message);
            for (long? from = 0; selected is null && from < end.Offset.Value; )
            {
                from = (await VisitSomeAsync(partition, new(States, from.Value, ChunkLetters), end.Offset.Value)).Next;
            }
        }

        async Task<(int Count, long? Next)> VisitSomeAsync(SharePartitionId partition, JobQuery query, long end)
        {
            context.RequestAborted.ThrowIfCancellationRequested();
            JobList list = await jobs.ListAsync(ReaderOf(context), partition, query);
            RequestException.ThrowIfFailed(list.Error, list.Message);
            using RecordData data = list.Data;
            DeadLetter[] letters =
            [
                .. from each in list.Read()
                where each.Record is not null && each.Job.Offset < end
                select new DeadLetter(each.Record!.Value) into letter
                where letter.HasReason(selection.Reason)
                select letter,
            ];
            await (letters.Length == 0 ? Task.CompletedTask : visit(partition, letters));
            return (letters.Length, list.Next);
        }
    }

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

    private void Record(HttpContext context, string action)
    {
        if (_tally.Changed > 0)
        {
            events?.Changed(
                $"{action} {Counted.Of(_tally.Changed, "dead letter")} of",
                SubjectKinds.Group,
                RequestParameters.Group(context)
            );
        }
    }
}
