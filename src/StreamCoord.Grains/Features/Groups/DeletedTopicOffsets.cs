using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.Topics;
using StreamCoord.Groups;

namespace StreamCoord.Grains.Groups;

/// <summary>
/// Deletes the committed offsets of a topic as soon as this silo learns of its deletion. Only offsets without a topic id depend on this:
/// the others are also checked when they are read. One per silo. Work interrupted by a shutdown is completed at the next startup.
/// </summary>
internal sealed partial class DeletedTopicOffsets : ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    private readonly TopicImages _topics;
    private readonly OffsetsPartitions _partitions;
    private readonly IGrainFactory _grains;
    private readonly TimeProvider _time;
    private readonly ILogger<DeletedTopicOffsets> _logger;
    private readonly WorkQueue<(string Topic, long CommittedUntilMs)> _deleted;
    private readonly CancellationTokenSource _stopping = new();

    // The topics whose offsets may not be saved yet, and when their deletion was seen. Only the image's events use it, one at a time.
    private readonly Dictionary<string, long> _leaving = [];

    public DeletedTopicOffsets(
        TopicImages topics,
        OffsetsPartitions partitions,
        IGrainFactory grains,
        TimeProvider time,
        ILogger<DeletedTopicOffsets> logger
    )
    {
        (_topics, _partitions, _grains, _time, _logger) = (topics, partitions, grains, time, logger);
        _deleted = new WorkQueue<(string, long)>(ForgetAsync, time, logger);
        topics.Refreshed += OnRefreshed;
        topics.Deleted += OnDeleted;
    }

    private long NowMs => _time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <inheritdoc/>
    public void Participate(ISiloLifecycle lifecycle) => lifecycle.StartInBackground(nameof(DeletedTopicOffsets), MakeUpAsync, () =>
        {
            _stopping.Cancel();
            _deleted.Dispose();
        });

    /// <inheritdoc/>
    public void Dispose()
    {
        _deleted.Dispose();
        _stopping.Dispose();
    }

    private void OnRefreshed(string topic, StoredTopic? stored)
    {
        if (stored is { IsBeingDeleted: true })
        {
            _leaving.TryAdd(topic, NowMs);
        }
        else if (_leaving.Remove(topic, out long deletedMs))
        {
            _deleted.Add((topic, deletedMs));
        }
    }

    private void OnDeleted(string topic)
    {
        if (!_leaving.ContainsKey(topic))
        {
            _deleted.Add((topic, NowMs));
        }
    }

    /// <summary>Finds the topics that were deleted while this silo was not watching.</summary>
    private async Task MakeUpAsync()
    {
        try
        {
            await _topics.Ready.WaitAsync(_stopping.Token);
            long nowMs = NowMs;
            HashSet<string> gone = [];
            foreach (StoredGroup group in await GroupsAsync())
            {
                gone.UnionWith(TopicsOf(group).Where(topic => !TopicName.IsInternal(topic) && _topics.Current.Find(topic) is null));
            }
            foreach (string topic in gone)
            {
                // A topic with a corrupt znode is missing from the image, but must keep its offsets.
                if (!await _topics.ExistsAsync(topic))
                {
                    _deleted.Add((topic, nowMs));
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The silo is stopping.
        }
#pragma warning disable CA1031 // On any failure, stale offsets remain until the next startup or until they expire.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            LogNotMadeUp(_logger, failure);
        }
    }

    private async Task ForgetAsync((string Topic, long CommittedUntilMs) deleted)
    {
        foreach (StoredGroup group in (await GroupsAsync()).Where(group => TopicsOf(group).Contains(deleted.Topic)))
        {
            GroupReply reply = await _grains
                .GetGrain<IConsumerGroupGrain>(GroupKey.Of(group.GroupId))
                .ForgetTopic(deleted.Topic, deleted.CommittedUntilMs);
            if (reply.Error != ErrorCode.None)
            {
                throw new CoordinatorUnavailableException(reply.Error, reply.Message ?? "");
            }
        }
    }

    private async Task<IReadOnlyList<StoredGroup>> GroupsAsync()
    {
        List<StoredGroup> groups = [];
        foreach (CoordinatorPartition<OffsetsTerm> partition in await _partitions.FindUsedAsync())
        {
            groups.AddRange((await partition.GetTermAsync()).Groups);
        }
        return groups;
    }

    private static string[] TopicsOf(StoredGroup group)
    {
        lock (group.Gate)
        {
            return [.. group.Offsets.Partitions.Select(partition => partition.Topic).Distinct()];
        }
    }

    [LoggerMessage(2612, LogLevel.Warning, "The startup scan for committed offsets of deleted topics failed.")]
    private static partial void LogNotMadeUp(ILogger logger, Exception failure);
}
