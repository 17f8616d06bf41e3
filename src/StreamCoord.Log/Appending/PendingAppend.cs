using StreamCoord.Log.Keys;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Log.Appending;

/// <summary>The properties of an append that depend on its caller.</summary>
/// <param name="OnlyEpoch">The only epoch in which it may be written; null for any.</param>
/// <param name="IsFromCoordinator">True for coordinator writes, which follow different producer rules.</param>
/// <param name="ResumesInline">True if the caller never blocks, so one thread, even a disk thread, may resume its whole group.</param>
/// <param name="Filter">A further rule for its records.</param>
internal readonly record struct AppendOrigin(
    LeaderEpoch? OnlyEpoch,
    bool IsFromCoordinator,
    bool ResumesInline = false,
    IRecordFilter? Filter = null
)
{
    /// <summary>True for a mirror's batches, which already have their offsets.</summary>
    public bool IsMirrored { get; init; }

    /// <inheritdoc cref="AppendRequest.FollowsUnconfirmed"/>
    public bool FollowsUnconfirmed { get; init; }

    /// <inheritdoc cref="AppendRequest.BeginsAtZero"/>
    public bool BeginsAtZero { get; init; }

    /// <inheritdoc cref="AppendRequest.Sender"/>
    public string? Sender { get; init; }

    /// <inheritdoc cref="AppendRequest.Conditions"/>
    public ConditionHandling Conditions { get; init; }

    /// <inheritdoc cref="AppendRequest.Origins"/>
    public IReadOnlyList<ConditionOrigin>? ConditionOrigins { get; init; }

    /// <inheritdoc cref="AppendRequest.ConflictsElsewhere"/>
    public IReadOnlyDictionary<int, AppendConflict>? ConflictsElsewhere { get; init; }
}

/// <summary>
/// An in-flight append: created by the caller, assigned offsets by the log writer, and completed once. Not thread-safe; the queue transfers
/// ownership.
/// </summary>
internal sealed class PendingAppend(AdmittedBatch[] batches, int sizeBytes, RequiredAcks acks, long logAppendTimeMs, AppendOrigin origin)
    : IThreadPoolWorkItem
{
    private readonly TaskCompletionSource<AppendReply> _completion = new(
        origin.ResumesInline ? TaskCreationOptions.None : TaskCreationOptions.RunContinuationsAsynchronously
    );

    // The AppendReply or Exception that Execute delivers; null until the append is answered. Set once, atomically.
    private object? _outcome;

    public AdmittedBatch[] Batches => batches;

    public int SizeBytes => sizeBytes;

    public RequiredAcks Acks => acks;

    public LeaderEpoch? OnlyEpoch => origin.OnlyEpoch;

    public bool IsFromCoordinator => origin.IsFromCoordinator;

    public bool IsMirrored => origin.IsMirrored;

    public bool FollowsUnconfirmed => origin.FollowsUnconfirmed;

    public bool BeginsAtZero => origin.BeginsAtZero;

    public string? Sender => origin.Sender;

    public IReadOnlyDictionary<int, AppendConflict>? ConflictsElsewhere => origin.ConflictsElsewhere;

    /// <summary>The conditions of its records, or null.</summary>
    public IReadOnlyList<RecordCondition>? Conditions { get; set; }

    /// <summary>Set if conditions did not hold. It is then not written, and refused where it would be acknowledged.</summary>
    public IReadOnlyList<AppendConflict>? Conflicts { get; set; }

    /// <summary>When it was queued, by the log's clock.</summary>
    public long QueuedTimestamp { get; set; }

    public Offset BaseOffset { get; set; } = Offset.None;

    public Offset LastOffset { get; set; } = Offset.None;

    public Task<AppendReply> Reply => _completion.Task;

    public bool IsAnswered => Volatile.Read(ref _outcome) is not null;

    /// <summary>Completes the append with an error.</summary>
    public void Refuse(ErrorCode error, string message) => Complete(AppendReply.Refused(error, message));

    /// <summary>Completes the append with its assigned offsets, or its conflicts.</summary>
    public void Acknowledge(Offset logStartOffset) =>
        Complete(
            Conflicts is [var first, ..]
                ? AppendReply.Refused(ErrorCode.PolicyViolation, first.Message) with
                {
                    Conflicts = Conflicts,
                }
                : Success(logStartOffset)
        );

    /// <summary>Fails the append with an exception that has no error code.</summary>
    public void Fail(Exception exception) => Complete(exception);

    /// <summary>Resumes the caller of an answered append.</summary>
    public void Execute() =>
        _ = _outcome is AppendReply reply ? _completion.TrySetResult(reply) : _completion.TrySetException((Exception)_outcome!);

    private AppendReply Success(Offset logStartOffset) =>
        new(ErrorCode.None, null, BaseOffset, LastOffset, logAppendTimeMs, logStartOffset);

    // Called under locks, so it never runs the caller's continuation itself.
    private void Complete(object outcome)
    {
        if (Interlocked.CompareExchange(ref _outcome, outcome, null) is not null)
        {
            return;
        }
        if (origin.ResumesInline)
        {
            AnsweredAppends.Add(this);
        }
        else
        {
            Execute();
        }
    }
}
