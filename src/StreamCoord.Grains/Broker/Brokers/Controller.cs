using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Topics;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Brokers;

/// <summary>
/// The work of the silo that holds /controller: runs topic deletions requested in the tree and publishes partition leaders there. Active
/// between <see cref="Begin"/> and <see cref="End"/>. One per silo; thread-safe.
/// </summary>
/// <remarks>
/// Every action is idempotent and safe with two concurrent controllers. Published state is fenced by the controller epoch, so late writes
/// from an earlier controller fail.
/// </remarks>
internal sealed partial class Controller : IDisposable
{
    private readonly IGrainFactory _grains;
    private readonly ServiceTree _tree;
    private readonly TopicStore _store;
    private readonly ILogger<Controller> _logger;
    private readonly ZNodeFollower _deletions;
    private readonly WorkQueue<(string Topic, int Partition)> _publications;
    private readonly ConcurrentDictionary<TopicId, string> _names = new();

    // Null while this silo is not the controller.
    private volatile ControllerTerm? _term;

    public Controller(TreeFollowing parts, LeadershipCache rows, IGrainFactory grains, TopicStore store, ILogger<Controller> logger)
    {
        (_grains, _tree, _store, _logger) = (grains, parts.Tree, store, logger);
        _publications = new WorkQueue<(string, int)>(PublishAsync, parts.Time, logger);
        _deletions = new ZNodeFollower(parts, logger, OnChanged, LookAtAllAsync, DeleteAsync);
        rows.Changed += OnMoved;
    }

    /// <summary>The current term; null while this silo is not the controller.</summary>
    public ControllerTerm? Term => _term;

    /// <summary>Starts acting as the controller and checks for unfinished work.</summary>
    public void Begin(ControllerTerm term)
    {
        _term = term;
        _deletions.AddAll();
    }

    /// <summary>Stops acting as the controller.</summary>
    public void End() => _term = null;

    /// <inheritdoc/>
    public void Dispose()
    {
        End();
        _deletions.Dispose();
        _publications.Dispose();
    }

    // Returns the topic whose deletion is requested.
    private string? OnChanged(WatchEvent change)
    {
        if (_term is null || change.Type == WatchEventType.Deleted)
        {
            return null;
        }
        if (TopicPaths.ChildOf(TopicPaths.Topics, change.Path) is { } topic)
        {
            _publications.Add((topic, Publication.Missing));
        }
        return TopicPaths.ChildOf(TopicPaths.Deletions, change.Path);
    }

    private void OnMoved(LeadershipRow row)
    {
        // A partition's first leader epoch is published in advance.
        bool isShown = row.LeaderEpoch.Value <= 0 && row.InSync.Members[0].Node == (row.LeaderNode ?? row.InSync.Members[0].Node);
        if (!isShown && _term is not null && _names.TryGetValue(row.TopicId, out string? topic))
        {
            // Each publication reads all of the topic's rows, so many changes are published together.
            _publications.Add((topic, _publications.HasBacklog ? Publication.All : row.Partition));
        }
    }

    private async Task LookAtAllAsync()
    {
        if (_term is null)
        {
            return;
        }
        foreach (string topic in await _tree.ListAsync(TopicPaths.Deletions))
        {
            _deletions.Add(topic);
        }
        // A silo restart starts a new leader epoch for every partition, so the published states are stale.
        foreach (string topic in await _tree.ListAsync(TopicPaths.Topics))
        {
            _publications.Add((topic, Publication.All));
        }
    }

    private async Task DeleteAsync(string topic)
    {
        if (_term is null)
        {
            return;
        }
        if (TopicRules.CheckName(topic) is { } refusal)
        {
            LogRefused(_logger, topic, refusal.Message!);
            await _store.DropRequestAsync(topic);
            return;
        }
        KeeperReplies.Require(await _grains.GetGrain<ITopicKeeperGrain>(topic).FinishDeletion());
    }

    private async Task PublishAsync((string Topic, int Partition) publication)
    {
        if (_term is not { } term)
        {
            return;
        }
        TopicReply reply = await _grains.GetGrain<ITopicKeeperGrain>(publication.Topic).Publish(term, publication.Partition);
        KeeperReplies.Require(reply);
        if (reply.Topic is { } topic)
        {
            _names[topic.TopicId] = topic.Name;
        }
    }

    [LoggerMessage(2521, LogLevel.Warning, "Rejected the znode request to delete topic '{Topic}': {Problem}")]
    private static partial void LogRefused(ILogger logger, string topic, string problem);
}
