using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Shares;

namespace StreamCoord.Grains.Shares;

/// <summary>
/// Counts, purges or puts back dead letters. They are the unfinished records of a second share group, so an interrupted redrive can
/// continue, and two redrives never take the same letter. For one request.
/// </summary>
internal sealed class SelectedLetters(
    IGrainFactory grains,
    ISharePartitions shares,
    IShareJobs jobs,
    LetterSelection selection,
    CancellationToken stop
)
{
    private const int ChunkLetters = 100;

    private readonly string _reader = ShareIds.LetterReaderOf(selection.GroupId);
    private readonly JobTally _tally = new();

    /// <summary>What was done so far, also after a failure.</summary>
    public JobReport Report => _tally.Report;

    public async Task<long> CountAsync()
    {
        long count = 0;
        await VisitAsync((_, letters) => Task.FromResult(count += letters.Length));
        return count;
    }

    public Task PurgeAsync() =>
        VisitAsync(
            async (partition, letters) => _tally.Changed += (await ChangeAsync(partition, new(JobAction.Purge, OffsetsOf(letters)))).Count
        );

    public Task RedriveAsync(IRedrive redrive) => VisitAsync((partition, letters) => RedriveAsync(redrive, partition, letters));

    private static long[] OffsetsOf(DeadLetter[] letters) => [.. letters.Select(letter => letter.Record.Offset.Value)];

    private async Task RedriveAsync(IRedrive redrive, SharePartitionId partition, DeadLetter[] letters)
    {
        string memberId = $"{Guid.NewGuid()}";
        JobChangeReply locked = await ChangeAsync(partition, new(JobAction.Lock, OffsetsOf(letters), memberId));
        SortedDictionary<long, AcknowledgeType> answers = new(
            OffsetsOf(letters).Except(locked.Refusals.Keys).ToDictionary(offset => offset, _ => AcknowledgeType.Return)
        );
        GroupReply noted;
        try
        {
            foreach (DeadLetter letter in letters.Where(letter => answers.ContainsKey(letter.Record.Offset.Value)))
            {
                if (await redrive.PutBackAsync(letter) is { } problem)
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
                _reader,
                partition,
                memberId,
                [.. answers.Select(answer => new Acknowledgement(answer.Key, answer.Key, answer.Value))]
            );
        }
        OperationRefusedException.ThrowIfFailed(
            noted.Error,
            $"Up to {answers.Count} letters were put back but may still be listed, so another redrive would repeat them. {noted.Message}"
        );
    }

    private async Task<JobChangeReply> ChangeAsync(SharePartitionId partition, JobChange change)
    {
        JobChangeReply reply = await jobs.ChangeAsync(_reader, partition, change);
        OperationRefusedException.ThrowIfFailed(reply.Error, reply.Message);
        _tally.Refuse(partition, reply);
        return reply;
    }

    private async Task VisitAsync(Func<SharePartitionId, DeadLetter[], Task> visit)
    {
        ILookup<SharePartitionId, long>? selected = selection.Ids is { } ids ? _tally.Resolve(ids, selection.Source.Partitions) : null;
        foreach (SharePartitionId partition in selection.Source.Partitions)
        {
            foreach (long offset in selected?[partition] ?? [])
            {
                if ((await VisitSomeAsync(partition, new(DeadLetter.States, offset, 1), offset + 1)).Count == 0)
                {
                    _tally.Refuse(new JobId(partition.Named, offset), "There is no such dead letter. It may have been put back or purged.");
                }
            }
            // A job that fails again at once must not go round forever.
            OffsetReply end = await grains.GetGrain<IPartitionGrain>(partition.Named.ToString()).FindOffset(OffsetTimestamps.Latest);
            OperationRefusedException.ThrowIfFailed(end.Error, end.Message);
            long last = Math.Min(end.Offset.Value, selection.Ends?[partition] ?? long.MaxValue);
            for (long? from = 0; selected is null && from < last; )
            {
                from = (await VisitSomeAsync(partition, new(DeadLetter.States, from.Value, ChunkLetters), last)).Next;
            }
        }

        async Task<(int Count, long? Next)> VisitSomeAsync(SharePartitionId partition, JobQuery query, long end)
        {
            stop.ThrowIfCancellationRequested();
            JobList list = await jobs.ListAsync(_reader, partition, query);
            OperationRefusedException.ThrowIfFailed(list.Error, list.Message);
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
}
