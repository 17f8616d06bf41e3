using System.Collections.Concurrent;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Storage;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Polls the leadership table for the rows that have changed. Refreshes the cache, confirms the epochs of local leaders and reports
/// topics that have no rows left. Thread-safe.
/// </summary>
internal sealed class LeadershipPoller(
    ReplicaContext context,
    DatabaseOutage outage,
    IReadOnlyDictionary<(TopicId, int), PartitionReplica> replicas,
    Action<TopicId> forget
)
{
    /// <summary>How often the table is read while a leader needs it to confirm its epoch: several times per lease.</summary>
    private static readonly TimeSpan ConfirmInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Otherwise, the table is checked for changes once per this many intervals (every 3 s).</summary>
    private const int IntervalsPerRead = 6;

    /// <summary>If more topics must be checked, one read of all rows is cheaper.</summary>
    private const int CheckedTopicsMax = 16;

    private volatile bool _isConfirming;

    // Where the next read continues; null to read all rows. The cache has every change before it.
    private volatile string? _cursor;

    // The set of topics that have entered or left the cache. An announcement may have outlasted its topic, which no change would show.
    private readonly ConcurrentDictionary<TopicId, bool> _unchecked = Watch(context.Rows);

    /// <summary>Set while a local leader needs the table to confirm its epoch.</summary>
    public bool IsConfirming
    {
        get => _isConfirming;
        set => _isConfirming = value;
    }

    /// <summary>Polls until cancelled.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        using var timer = new PeriodicTimer(ConfirmInterval, context.Clock.Time);
        try
        {
            IReadOnlySet<ReplicaId> known = context.Nodes.Alive;
            for (int tick = 1; await timer.WaitForNextTickAsync(stopping); tick++)
            {
                // A new silo adds itself to the internal topics. Until their leaders know, they acknowledge records without it.
                IReadOnlySet<ReplicaId> alive = context.Nodes.Alive;
                if (tick % IntervalsPerRead == 0 || IsConfirming || !alive.SetEquals(known))
                {
                    known = alive;
                    await TryReadOnceAsync();
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The silo is shutting down.
        }
    }

    /// <summary>Reads the table's changes once. Records a failure as a database outage.</summary>
    public async Task TryReadOnceAsync()
    {
        try
        {
            await ReadAsync();
            outage.Answered();
        }
#pragma warning disable CA1031 // Leaders keep serving during a long outage, and the read is retried.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            // The database may have been replaced meanwhile.
            _cursor = null;
            outage.Failed(failure.Message, isUnusable: failure is DatabaseException);
        }
    }

    private static ConcurrentDictionary<TopicId, bool> Watch(LeadershipCache cache)
    {
        ConcurrentDictionary<TopicId, bool> changed = new();
        cache.TopicChanged += topicId => changed[topicId] = true;
        return changed;
    }

    private async Task ReadAsync()
    {
        TopicId[] topics = [.. _unchecked.Keys.Where(topicId => _unchecked.TryRemove(topicId, out _))];
        long sentMs = context.Clock.NowMs;
        LeadershipChanges changes = await context.Table.ReadChangesAsync(topics.Length > CheckedTopicsMax ? null : _cursor);
        foreach (LeadershipRow row in changes.Rows)
        {
            context.Rows.See(row);
            replicas.GetValueOrDefault((row.TopicId, row.Partition))?.TableConfirms(row, sentMs);
        }
        // A topic that a whole read lacks may have entered the cache during it.
        foreach (TopicId topicId in changes.IsWhole ? [.. context.Rows.Topics.Except(changes.Rows.Select(row => row.TopicId))] : topics)
        {
            await CheckAsync(topicId);
        }
        if (!changes.IsWhole)
        {
            ConfirmUnchanged(sentMs);
        }
        _cursor = changes.Cursor;
    }

    private async Task CheckAsync(TopicId topicId)
    {
        bool wasCached = context.Rows.ChangesOf(topicId) > 0;
        IReadOnlyList<LeadershipRow> rows = await context.Table.ReadAsync(topicId);
        foreach (LeadershipRow row in rows)
        {
            context.Rows.See(row);
        }
        if (wasCached && rows.Count == 0)
        {
            forget(topicId);
        }
    }

    // The cache has every change up to the read, so a row there is at least as new as the table's was.
    private void ConfirmUnchanged(long sentMs)
    {
        foreach (PartitionReplica replica in IsConfirming ? replicas.Select(each => each.Value).Where(each => each.NeedsTable) : [])
        {
            if (context.Rows.Find(replica.TopicId, replica.Partition) is { } row)
            {
                replica.TableConfirms(row, sentMs);
            }
        }
    }
}
