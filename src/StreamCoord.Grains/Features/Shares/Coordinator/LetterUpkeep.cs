using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Security;
using StreamCoord.Grains.Topics;
using StreamCoord.Groups;
using StreamCoord.Groups.Shares;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Shares;

/// <summary>Looks after the dead letters of the hosted consumers and queues that this silo coordinates (ADR 0071).</summary>
internal sealed partial class LetterUpkeep(
    OffsetsPartitions logs,
    TopicImages topics,
    ConsumerLetters letters,
    GroupConfigStore configs,
    ReturningAcls acls,
    IGrainFactory grains,
    Attempts attempts,
    TimeProvider time,
    ILogger<LetterUpkeep> logger
) : BackgroundJob(new JobSchedule(2_000) { RunsAtStartup = false }, time, logger)
{
    // Whether the last round has seen a topic of letters that were put back. Only the rounds use it.
    private bool _hasRedriven;

    protected override bool IsIdle => !_hasRedriven;

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        _hasRedriven = false;
        foreach (CoordinatorPartition<OffsetsTerm> log in await logs.FindUsedAsync())
        {
            OffsetsTerm term = await log.GetTermAsync();
            foreach ((string id, ShareGroup queue) in term.Shares.Where(_ => acls.IsEnabled))
            {
                stopping.ThrowIfCancellationRequested();
                await attempts.TryAsync(() => CloseAsync(id, queue));
            }
            foreach (StoredGroup group in term.Groups.Where(group => group.Handlers.AreUsed))
            {
                stopping.ThrowIfCancellationRequested();
                await attempts.TryAsync(() => CloseAsync(group));
                await attempts.TryAsync(() => StartReaderAsync(group));
                await attempts.TryAsync(() => TrimAsync(group));
            }
        }
    }

    // Coordinators report their own outages.
    protected override void LogFailure(Exception failure, TimeSpan retryDelay) => LogIncomplete(logger, failure);

    // A topic may get its ACLs after its letters were written.
    private Task CloseAsync(string groupId, ShareGroup queue) =>
        configs.SettingsOf(groupId) is { CopiesRecords: true, DeadLetterTopic: { } name } && topics.FindId(name) is not null
            ? acls.CloseCopyAsync(
                name,
                queue.Topics.Select(topics.FindName).OfType<string>(),
                isNamedAfterGroup: name == LetterTopics.Dead(groupId)
            )
            : Task.CompletedTask;

    private Task CloseAsync(StoredGroup group)
    {
        string[] sources;
        lock (group.Gate)
        {
            sources = [.. group.Handlers.Topics];
        }
        return topics.FindId(LetterTopics.Dead(group.GroupId)) is null ? Task.CompletedTask : letters.CloseAsync(group.GroupId, sources);
    }

    // The reader is what counts the letters, so it must exist before an operator asks.
    private async Task StartReaderAsync(StoredGroup group)
    {
        if (topics.FindId(LetterTopics.Dead(group.GroupId)) is { } topic && topic != group.Handlers.ReadLetters)
        {
            GroupReply started = await letters.StartReaderAsync(group.GroupId);
            group.Handlers.ReadLetters = started.Error == ErrorCode.None ? topic : null;
        }
    }

    // A group that has lost its offsets would otherwise get these letters again, after the newer records of their keys.
    private async Task TrimAsync(StoredGroup group)
    {
        foreach ((TopicPartition partition, TopicId topicId, Offset committed) in ListRedriven(group))
        {
            _hasRedriven = true;
            if (topicId == topics.FindId(partition.Topic) && committed > group.Handlers.Trimmed.GetValueOrDefault(topicId))
            {
                var topic = new TopicHandle(grains, partition.Topic, topicId);
                if ((await topic.DeleteRecordsAsync(partition.Partition, committed)).Error == ErrorCode.None)
                {
                    group.Handlers.Trimmed[topicId] = committed;
                }
            }
        }
    }

    private static (TopicPartition, TopicId, Offset)[] ListRedriven(StoredGroup stored)
    {
        lock (stored.Gate)
        {
            return
            [
                .. from topic in stored.Handlers.Topics
                let partition = new TopicPartition(LetterTopics.Redriven(stored.GroupId, topic), 0)
                let committed = stored.Offsets.Find(partition)
                where committed?.TopicId is not null
                select (partition, committed.TopicId!.Value, committed.Offset),
            ];
        }
    }

    [LoggerMessage(2654, LogLevel.Debug, "The dead letters of some consumer groups could not be looked after.")]
    private static partial void LogIncomplete(ILogger logger, Exception failure);
}
