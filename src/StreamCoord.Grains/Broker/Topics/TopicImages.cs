using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using StreamCoord.Events;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Startup;
using StreamCoord.Groups.Consumer;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Topics;

/// <summary>
/// Caches the topics in this silo's tree for group assignment, and keeps them current with a watch. One per silo; thread-safe. An image may
/// briefly lag the tree; the next heartbeat of any member picks up the change.
/// </summary>
internal sealed partial class TopicImages : ITopicNames, ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    /// <summary>The queue key for a full refresh. No topic has an empty name.</summary>
    private const string Everything = "";

    private static readonly Dictionary<string, string> NoConfigs = [];

    private readonly MetadataStart _start;
    private readonly InternalTopics _internalTopics;
    private readonly TopicStore _store;
    private readonly LeadershipCache _rows;
    private readonly ServiceTree _tree;
    private readonly ILogger<TopicImages> _logger;
    private readonly ConfigProblems _problems;
    private readonly WorkQueue<string> _changed;
    private readonly SemaphoreSlim _turn = new(1);
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // The topics with a listed problem, by the path of their record, whose name can differ from theirs.
    private readonly ConcurrentDictionary<string, string> _invalid = new();

    // The latest image. Replaced while holding _turn; read without a lock.
    private volatile TopicImage _current = TopicImage.Empty;

    public TopicImages(
        TreeFollowing parts,
        InternalTopics internalTopics,
        TopicStore store,
        LeadershipCache rows,
        ILogger<TopicImages> logger
    )
    {
        (_start, _internalTopics, _store, _rows, _tree, _logger) = (parts.Start, internalTopics, store, rows, parts.Tree, logger);
        _changed = new WorkQueue<string>(topic => topic == Everything ? RefreshAllAsync() : RefreshAsync(topic), parts.Time, logger);
        _problems = parts.Problems;
        parts.Watch.Changed += OnChanged;
        parts.Watch.Interrupted += () => _changed.Add(Everything);
    }

    /// <summary>Raised when a topic is deleted. A new topic with the same name may already exist.</summary>
    public event Action<string>? Deleted;

    /// <summary>Raised when a topic enters the image, also at startup.</summary>
    public event Action<string>? Created;

    /// <summary>Raised in order after each read of a topic, which follows every change of it. Null if the topic does not exist.</summary>
    public event Action<string, StoredTopic?>? Refreshed;

    /// <summary>Completes when the first full image is loaded.</summary>
    public Task Ready => _ready.Task;

    /// <summary>The topics.</summary>
    public TopicImage Current => _current;

    /// <summary>Whether the tree has a topic of that name, readable or not. Sees every creation that has completed.</summary>
    public async Task<bool> ExistsAsync(string topic)
    {
        await _store.SyncAsync();
        return await _store.ExistsAsync(TopicPaths.Topic(topic));
    }

    /// <inheritdoc/>
    public string? FindName(TopicId topicId) => _current.Find(topicId)?.Name ?? _internalTopics.Find(topicId)?.Name;

    /// <inheritdoc/>
    public TopicId? FindId(string name) => _current.Find(name)?.TopicId ?? _internalTopics.Find(name)?.TopicId;

    /// <inheritdoc/>
    public IReadOnlyCollection<string> List() => Ready.IsCompletedSuccessfully ? [.. _current.Names] : [];

    /// <inheritdoc/>
    public TopicDescription? Describe(string name)
    {
        if (TopicName.IsInternal(name))
        {
            return _internalTopics.Describe(name);
        }
        if (_current.Find(name) is not { } topic)
        {
            return null;
        }
        List<PartitionAssignment> partitions = new(topic.PartitionCount);
        while (_rows.FindNamed(topic.TopicId, new(name, partitions.Count)) is { } row)
        {
            partitions.Add(PartitionAssignments.Of(row));
        }
        return partitions.Count < topic.PartitionCount
            ? null
            : new TopicDescription(name, topic.TopicId, partitions, (short)partitions[0].Replicas.Count, NoConfigs);
    }

    /// <inheritdoc/>
    public bool Contains(TopicPartition partition) =>
        _current.Find(partition.Topic) is { } topic
        && partition.Partition < topic.PartitionCount
        && _rows.FindNamed(topic.TopicId, partition) is not null;

    /// <inheritdoc/>
    public void Participate(ISiloLifecycle lifecycle) => lifecycle.StartInBackground(nameof(TopicImages), LoadAsync, _changed.Dispose);

    /// <inheritdoc/>
    public void Dispose()
    {
        _changed.Dispose();
        _turn.Dispose();
    }

    private void OnChanged(WatchEvent change)
    {
        if (
            (
                TopicPaths.ChildOf(TopicPaths.Topics, change.Path)
                ?? TopicPaths.ChildOf(TopicPaths.Deletions, change.Path)
                ?? TopicPaths.ChildOf(TopicPaths.Configs, change.Path)
                ?? _invalid.GetValueOrDefault(change.Path)
            )
                is { } topic
            && TopicName.Check(topic) is null
        )
        {
            _changed.Add(topic);
        }
    }

    private async Task LoadAsync()
    {
        try
        {
            await _start.Done;
            _changed.Add(Everything);
        }
#pragma warning disable CA1031 // The same failure stops silo startup and is reported there.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            LogNotLoaded(_logger, failure);
        }
    }

    private async Task RefreshAllAsync()
    {
        IReadOnlyList<string> topics = await _tree.ListAsync(TopicPaths.Topics);
        foreach (string topic in topics.Union(_current.Names).Where(topic => TopicName.Check(topic) is null))
        {
            try
            {
                await RefreshAsync(topic);
            }
            catch (TreeRefusedException failure)
            {
                // Retry this topic separately, so that it does not block the others.
                LogUnreadable(_logger, topic, failure.Message);
                _changed.Add(topic);
            }
            catch (TopicZNodeException)
            {
                // The queue logs the error.
                _changed.Add(topic);
            }
        }
        _ready.TrySetResult();
    }

    // Serialized, so that an older read never overwrites a newer one.
    private async Task RefreshAsync(string topic)
    {
        await _turn.WaitAsync();
        try
        {
            StoredTopic? stored = await _store.ReadAsync(topic);
            StoredTopic? live = stored is { IsBeingDeleted: false } ? stored : null;
            Report(topic, live is null ? StoredConfig.None : StoredConfig.Of(live.Configs, TopicRules.CheckStored), live?.Written.Problem);
            ImageTopic? known = _current.Find(topic);
            ImageTopic? present = live is null ? null : new ImageTopic(topic, live.TopicId, live.PartitionCount);
            _current = _current.With(topic, present);
            Refreshed?.Invoke(topic, stored);
            if (known is not null && known.TopicId != present?.TopicId)
            {
                Deleted?.Invoke(topic);
            }
            if (present is not null && known?.TopicId != present.TopicId)
            {
                Created?.Invoke(topic);
            }
        }
        catch (TopicZNodeException damaged)
        {
            Report(topic, StoredConfig.None with { Problem = damaged.Message, IsIncomplete = true }, writtenProblem: null);
            throw;
        }
        finally
        {
            _turn.Release();
        }
    }

    private void Report(string topic, StoredConfig effective, string? writtenProblem)
    {
        string record = TopicPaths.Record(topic);
        // A topic whose name collides with this one may have the record.
        if (
            (effective.Problem ?? writtenProblem) is not null
                ? _invalid.GetOrAdd(record, topic) == topic
                : _invalid.TryRemove(KeyValuePair.Create(record, topic))
        )
        {
            _problems.Report(record, (SubjectKinds.Topic, topic), effective);
            _problems.Report(TopicPaths.Config(topic), (SubjectKinds.Topic, topic), StoredConfig.None with { Problem = writtenProblem });
        }
    }

    [LoggerMessage(2610, LogLevel.Error, "The topics could not be read, so consumer groups cannot be served.")]
    private static partial void LogNotLoaded(ILogger logger, Exception failure);

    [LoggerMessage(2611, LogLevel.Warning, "Topic '{Topic}' could not be read for consumer groups and will be retried: {Problem}")]
    private static partial void LogUnreadable(ILogger logger, string topic, string problem);
}
