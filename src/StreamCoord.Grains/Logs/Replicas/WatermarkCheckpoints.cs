using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using StreamCoord.Log;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Stores the high watermarks, so that a restarted replica knows which records it must have, and must not truncate. They may
/// be a few seconds old. One per silo; thread-safe, but only one caller may load or save.
/// </summary>
internal sealed partial class WatermarkCheckpoints(LogManager logs, ReplicaContext context)
{
    /// <summary>The default of Kafka's <c>replica.high.watermark.checkpoint.interval.ms</c>.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    // The loaded marks of the replicas that have not been created yet.
    private readonly ConcurrentDictionary<(TopicId TopicId, int Partition), CommitMark> _loaded = new();

    // Identifies the content that was last saved.
    private int _savedHash = new HashCode().ToHashCode();

    /// <summary>Reads the marks. Call it before the first replica is created.</summary>
    public async Task LoadAsync()
    {
        foreach (TopicMarks topic in await logs.ReadWatermarksAsync())
        {
            if (topic.Name.Length > 0)
            {
                context.Topics.Remember(topic.TopicId, topic.Name);
            }
            foreach (PartitionMark mark in topic.Partitions)
            {
                _loaded[(topic.TopicId, mark.Partition)] = new CommitMark(mark.Offset, mark.Epoch);
            }
        }
    }

    /// <summary>Returns a replica's loaded mark, only once: a replica that is created again has a new log.</summary>
    public CommitMark Take(TopicId topicId, int partition) =>
        _loaded.TryRemove((topicId, partition), out CommitMark mark) ? mark : CommitMark.None;

    /// <summary>Saves changed marks periodically, and once more when cancelled.</summary>
    public async Task RunAsync(Func<IEnumerable<PartitionReplica>> replicas, CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            await Task.Delay(Interval, context.Clock.Time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (context.Ticks.TakeWasBusy() || stopping.IsCancellationRequested)
            {
                await SaveAsync(replicas());
            }
        }
    }

    private async Task SaveAsync(IEnumerable<PartitionReplica> replicas)
    {
        var hash = new HashCode();
        List<TopicMarks> topics = [];
        // A partition's only replica is created at its first use, which may come after many restarts.
        IEnumerable<IGrouping<TopicId, PartitionMark>> all = _loaded
            .Where(each => context.Rows.Find(each.Key.TopicId, each.Key.Partition)?.Keeps(context.Self) == true)
            .Select(each => (each.Key.TopicId, each.Key.Partition, Mark: each.Value))
            .Concat(replicas.Select(replica => (replica.TopicId, replica.Partition, Mark: replica.Checkpoint)))
            .GroupBy(each => each.TopicId, each => new PartitionMark(each.Partition, each.Mark.Offset, each.Mark.Epoch));
        foreach (IGrouping<TopicId, PartitionMark> topic in all)
        {
            List<PartitionMark> marks = [.. topic.Where(mark => mark.Offset > Offset.Zero)];
            foreach (PartitionMark mark in marks)
            {
                hash.Add(mark);
            }
            topics.Add(new TopicMarks(topic.Key, context.Topics.FindName(topic.Key) ?? "", marks));
            hash.Add(topics[^1].Name);
        }
        try
        {
            await (hash.ToHashCode() == _savedHash ? Task.CompletedTask : logs.WriteWatermarksAsync(topics));
            _savedHash = hash.ToHashCode();
        }
        catch (IOException failure)
        {
            // The older marks remain true, and the logs report a failing disk.
            LogNotSaved(context.Logger, failure.Message);
        }
    }

    [LoggerMessage(2886, LogLevel.Debug, "The high watermarks could not be saved: {Reason}")]
    private static partial void LogNotSaved(ILogger logger, string reason);
}
