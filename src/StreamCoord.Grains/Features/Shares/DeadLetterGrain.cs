using Orleans.Concurrency;
using StreamCoord.Grains.Cluster;
using StreamCoord.Records;
using StreamCoord.Shares;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Shares;

/// <inheritdoc cref="IDeadLetterGrain"/>
[Reentrant, SiloLocalPlacement, GrainType("dead-letters")]
internal sealed class DeadLetterGrain(IShareJobs jobs, IQueueOperations operations) : Grain, IDeadLetterGrain, IForwardsCalls
{
    private string GroupId => this.GetPrimaryKeyString();

    public Task<LetterTopicReply> Locate() =>
        RunAsync(
            named: null,
            found =>
                Task.FromResult(
                    new LetterTopicReply(ErrorCode.None, null, [.. found.Partitions.Select(each => each.Named)])
                    {
                        TopicId = found.Topic?.TopicId,
                    }
                ),
            LetterTopicReply.Refused
        );

    public Task<JobList> List(TopicPartition letters, long from) =>
        RunAsync(
            letters,
            found =>
                jobs.ListAsync(
                    ShareIds.LetterReaderOf(GroupId),
                    found.Topic!.Find(letters.Partition)!.Value,
                    new(DeadLetter.States, Math.Max(from, 0), IDeadLetterGrain.LettersMax)
                ),
            JobList.Refused
        );

    public Task<LetterChangeReply> Redrive(TopicPartition letters, long[] offsets, string topic) =>
        ChangeAsync(letters, offsets, selection => operations.RedriveAsync(selection, target => target == topic, CancellationToken.None));

    public Task<LetterChangeReply> Purge(TopicPartition letters, long[] offsets) =>
        ChangeAsync(letters, offsets, selection => operations.PurgeLettersAsync(selection, CancellationToken.None));

    private async Task<LetterChangeReply> ChangeAsync(
        TopicPartition letters,
        long[]? offsets,
        Func<LetterSelection, Task<JobReport>> change
    )
    {
        return offsets is { Length: > 0 and <= IDeadLetterGrain.LettersMax }
            ? await RunAsync(letters, ApplyAsync, LetterChangeReply.Refused)
            : LetterChangeReply.Refused(ErrorCode.InvalidRequest, $"Name 1 to {IDeadLetterGrain.LettersMax} dead letters.");

        async Task<LetterChangeReply> ApplyAsync(LetterSource found)
        {
            JobReport report = await change(new(found, [.. offsets.Select(offset => $"{new JobId(letters, offset)}")]));
            return new(ErrorCode.None, null, report.Changed, [.. report.Problems]);
        }
    }

    // The caller's permission was checked for the topic that it names, so that must be the one that is used.
    private async Task<T> RunAsync<T>(TopicPartition? named, Func<LetterSource, Task<T>> use, Func<ErrorCode, string, T> refuse)
    {
        try
        {
            return await operations.FindLettersAsync(GroupId) is not { } found
                    ? refuse(
                        ErrorCode.InvalidRequest,
                        $"There is no queue '{GroupId}' with a dead letter topic, and no such consumer group."
                    )
                : found.Problem is { } problem ? refuse(ErrorCode.InvalidRequest, problem)
                : named is { } letters
                && (
                    letters.Topic != found.TopicName
                    || found.Topic?.Find(letters.Partition) is null
                    || !TopicHandle.IsMeant(found.Topic.TopicId)
                )
                    ? refuse(ErrorCode.InvalidRequest, $"{letters} does not have the dead letters of queue '{GroupId}'. List them again.")
                : await use(found);
        }
        catch (OperationRefusedException refusal)
        {
            return refuse(refusal.Error, refusal.Detail ?? refusal.Message);
        }
    }
}
