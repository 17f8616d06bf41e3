using StreamCoord.Events;
using StreamCoord.Groups;
using StreamCoord.Shares;

namespace StreamCoord.Grains.Shares;

/// <inheritdoc cref="IQueueOperations"/>
internal sealed class QueueOperations(
    IGrainFactory grains,
    ISharePartitions shares,
    IShareJobs jobs,
    IResetPlanner planner,
    ConsumerLetters consumers,
    DeadLetterTopics letterTopics,
    TimeProvider time,
    IEventLog? events = null
) : IQueueOperations
{
    private const int LookupsInFlightMax = 32;

    public async Task<JobReport> ChangeJobsAsync(
        string groupId,
        SharePartitionId[] partitions,
        JobAction action,
        IReadOnlyList<string>? ids,
        IReadOnlyDictionary<SharePartitionId, long>? ends
    )
    {
        var tally = new JobTally();
        ILookup<SharePartitionId, long>? selected = ids is null ? null : tally.Resolve(ids, partitions);
        foreach (SharePartitionId partition in partitions.Where(each => selected?.Contains(each) != false))
        {
            JobChangeReply reply = await jobs.ChangeAsync(
                groupId,
                partition,
                new(action, selected?[partition].ToArray()) { End = ends?[partition] }
            );
            tally.Changed += reply.Count;
            tally.Refuse(partition, reply);
            if (reply.Error != ErrorCode.None)
            {
                tally.Refuse(partition.Named, reply.Message);
            }
        }
        Audit(groupId, action == JobAction.Purge ? "Purged" : "Ran", tally.Changed, "job");
        return tally.Report;
    }

    // A deleted queue keeps its settings, and its name may belong to a consumer group by now.
    public async Task<LetterSource?> FindLettersAsync(string groupId) =>
        await consumers.FindAsync(groupId)
        ?? (
            shares.SettingsOf(groupId).DeadLetterTopic is { } name
                ? new(groupId, name, await shares.FindTopicAsync(name), IsQueue: true)
                : await consumers.FindLeftBehindAsync(groupId) ?? await FindUnusedAsync(groupId)
        );

    public Task<long> CountLettersAsync(LetterSelection selection, CancellationToken stop) =>
        new SelectedLetters(grains, shares, jobs, selection, stop).CountAsync();

    public async Task<JobReport> PurgeLettersAsync(LetterSelection selection, CancellationToken stop)
    {
        var letters = new SelectedLetters(grains, shares, jobs, selection, stop);
        await letters.PurgeAsync();
        Audit(selection.GroupId, "Purged", letters.Report.Changed, "dead letter");
        return letters.Report;
    }

    public async Task<JobReport> RedriveAsync(LetterSelection selection, Func<string, bool> mayWrite, CancellationToken stop)
    {
        var letters = new SelectedLetters(grains, shares, jobs, selection, stop);
        try
        {
            await letters.RedriveAsync(
                selection.Source.IsQueue
                    ? new Redrive(grains, jobs, time, selection.GroupId, mayWrite)
                    : new ConsumerRedrive(grains, consumers, time, selection.GroupId, mayWrite)
            );
            return letters.Report;
        }
        finally
        {
            Audit(selection.GroupId, "Put back", letters.Report.Changed, "dead letter");
        }
    }

    public async Task ResetAsync(string groupId, IEnumerable<TopicPartition> partitions, ResetTarget target, CancellationToken stop)
    {
        List<OffsetToCommit> starts = [];
        foreach (TopicPartition[] chunk in partitions.Chunk(LookupsInFlightMax))
        {
            starts.AddRange(await Task.WhenAll(chunk.Select(FindStartAsync)));
        }
        OffsetsReply reply = await grains.GetGrain<IShareGroupGrain>(groupId).Reset([.. starts]);
        OperationRefusedException.ThrowIfFailed(
            reply.Partitions.Select(each => each.Error).FirstOrDefault(error => error != ErrorCode.None, reply.Error),
            reply.Message
        );

        async Task<OffsetToCommit> FindStartAsync(TopicPartition partition) =>
            new(partition, (await planner.PlanAsync(partition, target, stop)).Next, LeaderEpoch.Unknown, null);
    }

    public async Task<GroupReply> DeleteAsync(string groupId)
    {
        GroupReply reply = await grains.GetGrain<IShareGroupGrain>(groupId).Delete();
        if (reply.Error == ErrorCode.None)
        {
            // If this fails, the reader is listed as a queue, and can be deleted as one.
            await grains.GetGrain<IShareGroupGrain>(ShareIds.LetterReaderOf(groupId)).Delete();
        }
        return reply;
    }

    // A share group without settings gets its topic with its first failure. Until then it has no letters, like a consumer group.
    private async Task<LetterSource?> FindUnusedAsync(string groupId) =>
        !shares.SettingsOf(groupId).DropsFailed && (await grains.GetGrain<IShareGroupGrain>(groupId).Describe()).Error == ErrorCode.None
            ? new(groupId, letterTopics.DefaultOf(groupId), Topic: null, IsQueue: false)
            : null;

    private void Audit(string groupId, string action, long count, string noun)
    {
        if (count > 0)
        {
            events?.Changed($"{action} {count} {noun}{(count == 1 ? "" : "s")} of", SubjectKinds.Group, groupId);
        }
    }
}
