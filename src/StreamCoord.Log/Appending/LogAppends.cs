using StreamCoord.Log.Producers;
using StreamCoord.Log.Scheduling;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Log.Appending;

/// <summary>
/// Appends to a leader's log, with group commit. Appends are written in the order of the calls. An acks=all append is acknowledged once it
/// is flushed, if the topic requires that, and committed (<see cref="LogReplication.CommitLimit"/>). Thread-safe; does not block.
/// </summary>
public sealed class LogAppends
{
    private readonly LogContext _context;
    private readonly LogSettings _settings;
    private readonly LogTerm _term;
    private readonly LogDemand _demand;
    private readonly GroupWriter _writer;
    private readonly AppendQueue _queue;

    internal LogAppends(LogContext context, LogSettings settings, LogTerm term, LogDemand demand, GroupWriter writer, AppendGate? gate)
    {
        (_context, _settings, _term, _demand, _writer) = (context, settings, term, demand, writer);
        _queue = new AppendQueue(
            context.Io.Appends,
            context.Time,
            context.Options.GroupBytesMax,
            context.Options.QueuedBytesMax,
            writer.Write,
            gate
        )
        {
            Shared = writer,
        };
    }

    /// <summary>The maximum decompressed size of an appended batch in bytes.</summary>
    public int DecompressedBytesMax => _context.Options.EffectiveDecompressedBytesMax;

    /// <summary>The producers verified to start a transaction in this partition.</summary>
    public TransactionAdmission Transactions => _term.Transactions;

    /// <summary>How long the last group of appends took to write, without its flush. Set before <see cref="ILogOwner.OnMoved"/>.</summary>
    public TimeSpan LastWriteTime => _writer.LastWriteTime;

    /// <summary>True if no append of that group waits for a flush, as with acks=1. The flush can then follow much later.</summary>
    public bool IsLastFlushPutOff => _writer.IsLastFlushPutOff;

    internal bool IsBusy => _queue.IsBusy;

    /// <summary>
    /// Appends a client's batches contiguously, either all or none. The log owns the memory until the task completes and writes the offsets
    /// and epoch into it. If <paramref name="onlyEpoch"/> is set and is not the current epoch, fails with
    /// <see cref="ErrorCode.FencedLeaderEpoch"/>. A coordinator's transactional batches need no sequence numbers.
    /// </summary>
    public Task<AppendReply> AppendAsync(
        RecordData data,
        RequiredAcks acks,
        LeaderEpoch? onlyEpoch = null,
        bool isFromCoordinator = false
    ) => EnqueueAsync(data.Bytes, acks, new AppendOrigin(onlyEpoch, isFromCoordinator));

    /// <summary>
    /// Appends a request's batches like <see cref="AppendAsync"/>, but one thread resumes all callers of a group commit in turn. It may be
    /// a disk thread, so the caller must not block when it resumes. If the batches are not queued, the task is complete on return.
    /// </summary>
    /// <param name="request">The request.</param>
    /// <param name="filter">Runs before this returns. If it refuses a record, the request is unchanged and may be repeated.</param>
    public Task<AppendReply> AppendInlineAsync(AppendRequest request, IRecordFilter? filter = null) =>
        EnqueueAsync(
            request.Data.Bytes,
            request.Acks,
            new AppendOrigin(request.Term, request.Term is not null, ResumesInline: true, filter)
            {
                FollowsUnconfirmed = request.FollowsUnconfirmed,
                BeginsAtZero = request.BeginsAtZero,
                Sender = request.Sender,
                Conditions = request.Conditions,
                ConditionOrigins = request.Origins,
            }
        );

    /// <summary>Appends a client's request like <see cref="AppendAsync"/>, but only in one leader epoch.</summary>
    public Task<AppendReply> AppendInEpochAsync(AppendRequest request, LeaderEpoch epoch) =>
        EnqueueAsync(
            request.Data.Bytes,
            request.Acks,
            new AppendOrigin(epoch, IsFromCoordinator: false)
            {
                ConflictsElsewhere = request.ConflictsElsewhere,
                FollowsUnconfirmed = request.FollowsUnconfirmed,
                BeginsAtZero = request.BeginsAtZero,
                Sender = request.Sender,
                Conditions = request.Conditions,
                ConditionOrigins = request.Origins,
            }
        );

    /// <summary>
    /// Appends another cluster's batches at their own offsets, like <see cref="AppendAsync"/> with acks=all. Fails with
    /// <see cref="ErrorCode.FencedLeaderEpoch"/> unless the log is mirrored, has this epoch and ends at <paramref name="end"/>.
    /// </summary>
    public Task<AppendReply> AppendMirroredAsync(Memory<byte> batches, Offset end, LeaderEpoch epoch) =>
        EnqueueAsync(MirrorAdmission.Admit(batches, end, epoch));

    /// <summary>
    /// Appends a commit or abort marker; durable on completion if the topic's flush policy requires it. Fails if the log has seen a newer
    /// producer epoch (<see cref="ErrorCode.InvalidProducerEpoch"/>) or coordinator epoch
    /// (<see cref="ErrorCode.TransactionCoordinatorFenced"/>).
    /// </summary>
    public async Task<AppendReply> AppendMarkerAsync(ProducerMarker end)
    {
        using RecordData batch = new TransactionMarker(end.IsCommit, end.CoordinatorEpoch).ToBatch(
            end.ProducerId,
            end.ProducerEpoch,
            _context.NowMs
        );
        return await EnqueueAsync(batch.Bytes, RequiredAcks.All, new AppendOrigin(OnlyEpoch: null, IsFromCoordinator: true));
    }

    private Task<AppendReply> EnqueueAsync(Memory<byte> bytes, RequiredAcks acks, AppendOrigin origin) =>
        _settings.RequiresEpoch && origin.OnlyEpoch is null
            ? Task.FromResult(AppendReply.Refused(ErrorCode.InvalidTopicException, "Only its own service can write to an internal topic."))
            : EnqueueAsync(BatchAdmission.Admit(bytes, acks, _settings.Config, DecompressedBytesMax, _context.Now, origin));

    private Task<AppendReply> EnqueueAsync((PendingAppend?, AppendReply?) admitted)
    {
        (PendingAppend? append, AppendReply? refusal) = admitted;
        if (append is null)
        {
            return Task.FromResult(refusal!);
        }
        _demand.NoteWriter(append.Sender, append.SizeBytes);
        // Uncommitted appends also hold memory while they wait for other nodes, so they are limited too.
        return _term.Uncommitted.SizeBytes > _context.Options.QueuedBytesMax || !_queue.TryEnqueue(append)
            ? Task.FromResult(AppendReply.Refused(ErrorCode.RequestTimedOut, "The partition has too many pending writes. Retry later."))
            : append.Reply;
    }
}
