using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using StreamCoord.Events;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Log;
using StreamCoord.Log.Scrubbing;
using StreamCoord.Problems;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Reads all local replicas at a limited rate, and repairs what is damaged. Nobody else reads a follower's files or a leader's old ones, so
/// every copy of a record could otherwise rot unnoticed. One per silo.
/// </summary>
internal sealed class ScrubRounds(
    ReplicaRegistry replicas,
    ReplicaContext context,
    LogManager logs,
    IOptions<LogOptions> options,
    ILogger<ScrubRounds> logger
) : BackgroundJob(ScheduleOf(options.Value), context.Clock.Time, logger), IProblemSource
{
    /// <summary>How often it looks whether a pass is due. The first look waits as long, so that a startup has the disk to itself.</summary>
    private const int LookMsMax = 600_000;

    private const int SaveIntervalMs = 60_000;

    /// <summary>Opening a segment costs about as much as reading this.</summary>
    private const int SegmentBytesMin = 64 * 1024;

    private static readonly ProblemKind Damage = new("log-damaged", SubjectKinds.Broker, "Damaged records cannot be read.", true);

    private readonly BytePace _pace = new(context.Clock.Time);

    // Null until the stored position is read. Only the rounds use it and _savedMs.
    private ScrubPosition? _position;
    private long _savedMs;

    // The partitions that could not be read. Only the rounds change it.
    private volatile ImmutableSortedDictionary<(Guid, int), string> _failures = ImmutableSortedDictionary<(Guid, int), string>.Empty;

    public IEnumerable<ClusterProblem> Problems => Damage.OfEach(replicas.Self, Findings, "topics verify");

    // Damaged leaders without an in-sync replica to hand over to.
    private IEnumerable<PartitionReplica> Stuck =>
        replicas.All.Where(replica =>
            replica is { IsLeading: true, Row: { HasOneCopy: false, InSync.Members.Count: 1 }, Log.Health.DamagedFrom: not null }
        );

    private IEnumerable<string> Findings
    {
        get
        {
            int damaged = replicas.All.Count(replica => replica.Row.HasOneCopy && replica.Log.Health.DamagedFrom is not null);
            if (damaged > 0)
            {
                yield return $"Node {replicas.Self} has damaged records in {damaged} partition(s) without another replica. "
                    + "Its log names them. Restore them from a backup, or delete the records up to the damage.";
            }
            if (replicas.All.Count(replica => replica.Log.Health.HasLostRecords) is > 0 and var lost)
            {
                bool hasTreeLost = replicas.TryFind(TreePartition.TopicId, 0)?.Log.Health.HasLostRecords == true;
                yield return $"Node {replicas.Self} has lost records of {lost} partition(s), which continue without them. "
                    + "Its log names them. Check its disk. Then restore a backup, or restart the node to accept the loss."
                    + (hasTreeLost ? " The znodes are among them, so check the newest ACLs, users and topic settings." : "");
            }
            if (Stuck.FirstOrDefault() is { } stuck)
            {
                yield return $"Node {replicas.Self} has the only copy of damaged records in partition {stuck.Partition} "
                    + $"of topic {context.Topics.Of(stuck.TopicId)}, so the other replicas cannot catch up. "
                    + "Stop this node, run 'streamcoord cluster elect-unclean', and start it again.";
            }
            if (_failures.Values.ToArray() is [var first, ..] failures)
            {
                yield return $"Node {replicas.Self} could not check the files of {failures.Length} partition(s). Check its disk: {first}";
            }
        }
    }

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        // These may refuse writes, so they do not wait for the next pass.
        foreach (PartitionReplica replica in Stuck.ToArray())
        {
            await ScrubberOf(replica, stopping).ScrubSegmentAsync(replica.Log.Health.DamagedFrom ?? replica.Log.EndOffset);
        }
        // The next pass may be days away, and a repaired disk should not be listed until then.
        LeadershipRow[] failed = _failures.IsEmpty ? [] : [.. context.Rows.All.Where(row => _failures.ContainsKey(KeyOf(row)))];
        _failures = _failures.RemoveRange(_failures.Keys.Except(failed.Select(KeyOf)));
        foreach (LeadershipRow row in failed.OrderBy(KeyOf))
        {
            await TryScrubAsync(row, Offset.Zero, startedMs: null, stopping);
        }
        long nowMs = Time.GetUtcNow().ToUnixTimeMilliseconds();
        _position ??= await logs.ReadScrubPositionAsync();
        // A clock that was set back must not postpone the next pass.
        if (_position is { Next: null } && Math.Abs(nowMs - _position.StartedMs) < options.Value.ScrubIntervalMs)
        {
            return;
        }
        (long startedMs, var first) = _position is { Next: not null } ? _position : new ScrubPosition(nowMs, Next: null);
        foreach (LeadershipRow row in context.Rows.All.OrderBy(KeyOf).ToArray())
        {
            int order = first is var (topicId, partition, _) ? KeyOf(row).CompareTo((topicId.Value, partition)) : 1;
            await (order < 0 ? Task.CompletedTask : TryScrubAsync(row, order == 0 ? first!.Value.From : Offset.Zero, startedMs, stopping));
        }
        await SaveAsync(new ScrubPosition(startedMs, Next: null));
    }

    private static JobSchedule ScheduleOf(LogOptions options) =>
        new((int)Math.Min(options.ScrubIntervalMs, LookMsMax)) { RunsAtStartup = false };

    private static (Guid, int) KeyOf(LeadershipRow row) => (row.TopicId.Value, row.Partition);

    private async Task TryScrubAsync(LeadershipRow row, Offset first, long? startedMs, CancellationToken stopping)
    {
        try
        {
            await ScrubAsync(row, first, startedMs, stopping);
        }
        catch (IOException failure)
        {
            _failures = _failures.SetItem(KeyOf(row), failure.Message);
            return;
        }
        catch (ObjectDisposedException)
        {
            // The replica was removed.
        }
        _failures = _failures.Remove(KeyOf(row));
    }

    // startedMs is null outside a pass.
    private async Task ScrubAsync(LeadershipRow row, Offset first, long? startedMs, CancellationToken stopping)
    {
        if (await replicas.FindAsync(row.TopicId, row.Partition) is not { } replica)
        {
            return;
        }
        LogScrubber scrubber = ScrubberOf(replica, stopping);
        for (Offset? next = first; next is { } from && !replica.IsRemoved; next = await scrubber.ScrubSegmentAsync(from))
        {
            await PayAsync(SegmentBytesMin, stopping);
            if (startedMs is { } passMs)
            {
                _position = new ScrubPosition(passMs, (row.TopicId, row.Partition, from));
                await (context.Clock.NowMs - _savedMs < SaveIntervalMs ? Task.CompletedTask : SaveAsync(_position));
            }
        }
    }

    private LogScrubber ScrubberOf(PartitionReplica replica, CancellationToken stopping)
    {
        IEnumerable<CopyReader> copies = replica
            .Row.Replicas.Where(node => node != replicas.Self)
            .Select(node => new CopyReader(
                (from, maxBytes) => context.Peers.ReadCommittedAsync(node, replica.TopicId, replica.Partition, from, maxBytes)
            ));
        return new LogScrubber(replica.Log, copies, sizeBytes => PayAsync(sizeBytes, stopping));
    }

    private async Task PayAsync(long sizeBytes, CancellationToken stopping)
    {
        await _pace.PayAsync((int)sizeBytes, () => stopping.IsCancellationRequested ? null : options.Value.ScrubBytesPerSecond);
        stopping.ThrowIfCancellationRequested();
    }

    private async Task SaveAsync(ScrubPosition position)
    {
        (_position, _savedMs) = (position, context.Clock.NowMs);
        try
        {
            await logs.WriteScrubPositionAsync(position);
        }
        catch (IOException)
        {
            // A restart repeats some of the work. The logs report a failing disk.
        }
    }
}
