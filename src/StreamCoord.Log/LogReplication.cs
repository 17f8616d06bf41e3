using Microsoft.Extensions.Logging;
using StreamCoord.Log.Appending;

namespace StreamCoord.Log;

/// <summary>
/// What the partition's replica decides for its log: the leader epoch, what is committed, and where the log ends. Only the replica calls
/// this. Thread-safe; does not block.
/// </summary>
/// <remarks>
/// A log accepts appends from <see cref="BeginEpochAsync"/> until <see cref="EndEpoch"/>, a truncation, a disk failure or a leader's push.
/// </remarks>
public sealed partial class LogReplication
{
    private readonly LogContext _context;
    private readonly LogSettings _settings;
    private readonly LogPositions _positions;
    private readonly LogTerm _term;
    private readonly LogHealth _health;
    private readonly LogFiles _files;

    internal LogReplication(
        LogContext context,
        LogSettings settings,
        LogPositions positions,
        LogTerm term,
        LogHealth health,
        LogFiles files
    ) => (_context, _settings, _positions, _term, _health, _files) = (context, settings, positions, term, health, files);

    /// <summary>
    /// The bound on the high watermark: records at or above it are not readable or acknowledged to acks=all producers. The default is the
    /// maximum offset, which commits records once they are written (and flushed, if the topic requires it). Any thread may set it without
    /// blocking. Lowering it never uncommits records. A limit set before recovery also applies to the recovered records.
    /// </summary>
    public Offset CommitLimit
    {
        get => _positions.CommitLimit;
        set
        {
            _positions.LimitTo(value);
            _files.SettleCommitted();
        }
    }

    /// <summary>
    /// Like <see cref="LogFiles.RecoverAsync"/>, and treats a last batch with an impossible leader epoch as damaged. Call it before any
    /// change.
    /// </summary>
    /// <param name="newestAt">Returns the newest epoch in which the log can end at an offset, if that is known. Must not block.</param>
    public Task RecoverCheckedAsync(Func<Offset, LeaderEpoch> newestAt) =>
        _context.Io.Reads.RunAsync(_files.Demand.Recovery, () => _files.UnderLock(log =>
            {
                if (_files.LoneEpoch is { } lone && lone.Epoch == _term.LastEpoch && lone.Correct(newestAt(log.EndOffset)) is { } epoch)
                {
                    log.CorrectEpoch(lone.Offset, epoch);
                    _term.Correct(epoch);
                    if (log.StartOffset < log.EndOffset)
                    {
                        LogWrongEpoch(_context.Logger, _settings.Label, lone.Offset, log.EndOffset, lone.Epoch);
                        _context.Metrics.Damaged();
                        _health.NoteDamage(lone.Offset, log.StartOffset);
                    }
                }
                _files.LoneEpoch = null;
            }));

    /// <summary>
    /// Continues at a later offset, which the log is known to have reached. The offsets in between count as damage. Durable on completion.
    /// Call it before <see cref="BeginEpochAsync"/>.
    /// </summary>
    public Task SkipLostAsync(Offset end) => _context.Io.Appends.RunAsync(_files.Demand.Prompt, () =>
        {
            using (_files.Writer.Enter())
            {
                Offset from = _files.EnsureOpen().EndOffset;
                if (from >= end)
                {
                    // An earlier attempt failed after its last step, and recovery has found the hole.
                    return;
                }
                _health.ReportLost(from, end);
                _health.NoteDamage(from);
                _files.UnderLock(log => log.RollAfterHole(end));
                _files.Reopen();
            }
        });

    /// <summary>
    /// Begins to serve as leader in an epoch, which must be newer than any in the log. The caller holds the partition's leadership in
    /// that epoch.
    /// </summary>
    public Task BeginEpochAsync(LeaderEpoch epoch) => _context.Io.Appends.RunAsync(_files.Demand.Prompt, () =>
        {
            using (_files.Writer.Enter())
            {
                _term.Begin(epoch);
            }
        });

    /// <summary>
    /// Ends the leader's term without blocking. Uncommitted appends fail with <paramref name="error"/> because their outcome is unknown.
    /// Later appends fail with <see cref="ErrorCode.NotLeaderOrFollower"/> until <see cref="BeginEpochAsync"/>.
    /// </summary>
    public void EndEpoch(ErrorCode error, string message)
    {
        _term.End(error, message);
        _positions.Wake();
    }

    /// <summary>Fails the written but uncommitted appends without blocking. Their records stay in the log and the term continues.</summary>
    public void RefuseUncommitted(ErrorCode error, string message) => _term.Uncommitted.RefuseFrom(Offset.Zero, error, message);

    /// <summary>
    /// Truncates the log to an offset, rounded down to a batch boundary; durable on completion. In-flight appends are rejected and the log
    /// needs a new epoch.
    /// </summary>
    public Task TruncateAsync(Offset end) => _context.Io.Appends.RunAsync(_files.Demand.Prompt, () =>
        {
            using (_files.Writer.Enter())
            {
                _files.EnsureOpen();
                _files.Truncate(end, ErrorCode.NotLeaderOrFollower, "The log was truncated. Retry.");
            }
        });

    [LoggerMessage(
        LogEvents.Damage,
        LogLevel.Error,
        "{Directory}: offsets {From} up to {To} cannot be read: their batch has leader epoch {Epoch}, in which no leader wrote there. "
            + "Other offsets remain readable. Check the disk."
    )]
    private static partial void LogWrongEpoch(ILogger logger, string directory, Offset from, Offset to, LeaderEpoch epoch);
}
