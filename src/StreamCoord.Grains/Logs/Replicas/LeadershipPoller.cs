using StreamCoord.Grains.Leadership;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Polls the leadership table. Refreshes the cached rows, confirms the epochs of local leaders and reports topics that have no rows left.
/// Thread-safe.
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

    private volatile bool _isConfirming;

    // Describes the table and the cache before the last successful read; null if unknown. While neither changes, a read finds nothing new.
    private volatile string? _lastRead;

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

    /// <summary>Reads the table once, unless that would change nothing. Records a failure as a database outage.</summary>
    public async Task TryReadOnceAsync()
    {
        try
        {
            string? state =
                !IsConfirming && await context.Table.ReadFingerprintAsync() is { } table ? $"{table} {context.Rows.Changes}" : null;
            if (state is null || state != _lastRead)
            {
                await ReadAsync();
                _lastRead = state;
            }
            outage.Answered();
        }
#pragma warning disable CA1031 // Leaders keep serving during a long outage, and the read is retried.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            outage.Failed(failure.Message);
        }
    }

    private async Task ReadAsync()
    {
        TopicId[] known = [.. context.Rows.Topics];
        long sentMs = context.Clock.NowMs;
        IReadOnlyList<LeadershipRow> rows = await context.Table.ReadAllAsync();
        foreach (LeadershipRow row in rows)
        {
            context.Rows.See(row);
            replicas.GetValueOrDefault((row.TopicId, row.Partition))?.TableConfirms(row, sentMs);
        }
        foreach (TopicId gone in known.Except(rows.Select(row => row.TopicId)))
        {
            forget(gone);
        }
    }
}
