using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Replicas;

namespace StreamCoord.Grains.Topics;

/// <summary>
/// The deleted topics as this silo knows them, from the tree and from announcements, which may be ahead of it. Keeps the
/// <see cref="TopicBindings"/> current. Loaded before the silo serves topics. One per silo; thread-safe.
/// </summary>
internal sealed class DeletedTopicCache : IDisposable
{
    private readonly DeletedTopicStore _store;
    private readonly LeadershipCache _rows;
    private readonly ReplicaRegistry _replicas;
    private readonly TimeProvider _time;
    private readonly ZNodeFollower _changed;
    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // By the deletion's id, with the time at which this silo saw that version. Replaced under _lock.
    private volatile ImmutableSortedDictionary<string, (DeletedTopic Topic, long SeenAt)> _known = ImmutableSortedDictionary.Create<
        string,
        (DeletedTopic, long)
    >(StringComparer.Ordinal);

    public DeletedTopicCache(
        DeletedTopicStore store,
        LeadershipCache rows,
        ReplicaRegistry replicas,
        TreeFollowing tree,
        ILogger<DeletedTopicCache> logger
    )
    {
        (_store, _rows, _replicas, _time) = (store, rows, replicas, tree.Time);
        _changed = new ZNodeFollower(
            tree,
            logger,
            change => TopicPaths.ChildOf(TopicPaths.Decisions, change.Path),
            LoadAsync,
            RefreshAsync
        );
        // The record of a deletion outlasts the topic's return until its consumers have had the time to read its tombstones.
        replicas.KeepTombstonesWhile(topicId => !Loaded.IsCompleted || Find(topicId) is not null);
    }

    /// <summary>Raised after a record has changed. Handlers must not block.</summary>
    public event Action<DeletedTopic>? Changed;

    /// <summary>Completes when all records have been read once. Until then, a topic that is not listed may be deleted too.</summary>
    public Task Loaded { get; private set; } = Task.CompletedTask;

    public IEnumerable<DeletedTopic> All => _known.Values.Select(each => each.Topic);

    /// <summary>The topics that can return. A cluster that was restored from a backup has their records, but not their logs.</summary>
    public IEnumerable<DeletedTopic> Kept => All.Where(topic => topic.IsKept && _rows.Find(topic.TopicId, 0) is not null);

    public DeletedTopic? Find(string id) => _known.GetValueOrDefault(id).Topic;

    /// <summary>Returns the latest deletion of a topic, or null.</summary>
    public DeletedTopic? Find(TopicId topicId) => All.Where(topic => topic.TopicId == topicId).MaxBy(topic => topic.Zxid);

    /// <summary>Returns the topic that is about to get a name, or has got it in a transaction that the tree may still lack.</summary>
    public TopicId? FindReturning(string name) =>
        All.FirstOrDefault(topic =>
            topic.NewName == name
            && _rows.Find(topic.TopicId, 0) is not null
            && (
                topic.State == DeletionState.Returning
                || (topic.State == DeletionState.Returned && _rows.Bindings.Allows(topic.TopicId, name))
            )
        )?.TopicId;

    /// <summary>How long this silo has known the record's latest version.</summary>
    public TimeSpan AgeOf(DeletedTopic topic) =>
        _known.TryGetValue(topic.Id, out var known) ? _time.GetElapsedTime(known.SeenAt) : TimeSpan.Zero;

    /// <summary>Call it before the silo starts. A silo without brokers has no topics, and never loads.</summary>
    public void ExpectLoad() => Loaded = _loaded.Task;

    public async Task LoadAsync()
    {
        foreach (string id in (await _store.ListAsync()).Union(_known.Keys))
        {
            try
            {
                await RefreshAsync(id);
            }
            catch (TopicZNodeException)
            {
                // The queue logs the error. One invalid record must not keep the silo from starting.
                _changed.Add(id);
            }
        }
        _loaded.TrySetResult();
    }

    /// <summary>Applies an announcement. It may be so late that the record is gone, which the tree then shows.</summary>
    public void Announce(DeletedTopic topic)
    {
        See(topic);
        _changed.Add(topic.Id);
    }

    public void Dispose() => _changed.Dispose();

    private async Task RefreshAsync(string id)
    {
        if ((await _store.FindAsync(id) ?? await _store.FindLatestAsync(id)) is { } topic)
        {
            See(topic);
            return;
        }
        lock (_lock)
        {
            _known = _known.Remove(id);
        }
    }

    private void See(DeletedTopic topic)
    {
        lock (_lock)
        {
            if (Find(topic.Id)?.Version >= topic.Version)
            {
                return;
            }
            _known = _known.SetItem(topic.Id, (topic, _time.GetTimestamp()));
            if (topic.State != DeletionState.Purging)
            {
                _rows.Bindings.Bind(topic.TopicId, topic.IsKept ? null : topic.NewName, topic.Zxid);
            }
        }
        Changed?.Invoke(topic);
        for (int partition = 0; partition < topic.PartitionCount && _rows.Bindings.IsHidden(topic.TopicId); partition++)
        {
            _replicas.TryFind(topic.TopicId, partition)?.Interrupt();
        }
    }
}
