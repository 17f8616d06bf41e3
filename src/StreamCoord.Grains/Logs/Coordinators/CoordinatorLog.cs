using Microsoft.Extensions.Logging;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Replicas;
using StreamCoord.Groups.Storage;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Grains.Coordinators;

/// <summary>
/// Loads a coordinator partition, and is its single writer for one term. Records that arrive during an append are written together.
/// </summary>
/// <remarks>
/// Thread-safe; shared by all groups or transactions in the partition. After a successful append, the records are durable on the in-sync
/// replicas and <c>apply</c> has run. The callbacks run one at a time, in log order.
/// <para>A failed append ends the term, because its outcome is unknown. The next term reloads the log, and its epoch fences late writes
/// from this one. Only an append rejected for a stale producer or coordinator epoch is known not to have been written.</para>
/// </remarks>
internal sealed partial class CoordinatorLog : IDisposable
{
    /// <summary>
    /// The size limit of one request's batch. Fits the offsets of a few hundred thousand partitions, or the metadata of ten thousand
    /// members.
    /// </summary>
    public const int BatchBytesMax = 16 * 1024 * 1024;

    private const int GroupBytesMax = BatchBytesMax;

    private readonly InternalLog _log;
    private readonly LeaderTerm _leader;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;

    // Guards _waiting, _builder, _gathering and _isAppending.
    private readonly Lock _lock = new();
    private readonly Queue<AppendGroup> _waiting = new();
    private readonly RecordBatchBuilder _builder = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // The last group in _waiting, which new batches may join; null once the append loop has taken it.
    private AppendGroup? _gathering;

    // True while the append loop runs. There is at most one.
    private bool _isAppending;

    /// <summary>Begins a term.</summary>
    /// <param name="partition">Serves the load.</param>
    /// <param name="leader">The leadership that this term ends with. Another silo may write as soon as that has ended.</param>
    /// <param name="time">The clock.</param>
    /// <param name="logger">Logs why the term ends.</param>
    public CoordinatorLog(IPartitionGrain partition, LeaderTerm leader, TimeProvider time, ILogger logger)
    {
        (_leader, _time, _logger) = (leader, time, logger);
        // A leader serves no reads until the in-sync replicas have acknowledged its new epoch, so the load retries.
        _log = new(partition, (_, reason, _) => Unavailable(reason))
        {
            Rules = new()
            {
                Retries = new(
                    error => error is ErrorCode.NotLeaderOrFollower or ErrorCode.OffsetNotAvailable,
                    new Retry(time, TimeSpan.FromSeconds(5), PauseMs: 20)
                ),
            },
        };
        leader.Ended.Register(Dispose);
    }

    /// <summary>The partition's leader epoch for this term.</summary>
    public LeaderEpoch Epoch => _leader.Epoch;

    /// <inheritdoc cref="PartitionReplica.Doubts"/>
    public DoubtedTransactions Doubts => _leader.Doubts;

    /// <summary>Completes when the term ends.</summary>
    public Task Ended => _ended.Task;

    public bool HasEnded => _ended.Task.IsCompleted || _leader.HasEnded;

    /// <summary>True if no other coordinator can have written. An answer that needs no append is current only then.</summary>
    public bool HoldsLease => _leader.HoldsLease;

    /// <summary>Waits until it is certain that no other coordinator has written since the term began.</summary>
    /// <exception cref="CoordinatorUnavailableException">The lease has not returned.</exception>
    public async ValueTask RequireLeaseAsync()
    {
        if (!await _leader.AwaitLeaseAsync(_time))
        {
            throw new CoordinatorUnavailableException(
                ErrorCode.CoordinatorNotAvailable,
                "This silo cannot reach the in-sync replicas, so another may be the coordinator. Find the coordinator and retry."
            );
        }
    }

    /// <summary>Visits everything below an offset in order, waiting for it to be committed.</summary>
    /// <exception cref="CoordinatorUnavailableException">
    /// The log cannot be read or parsed completely. With partial state, consumers would repeat or skip records.
    /// </exception>
    public async Task LoadAsync(Offset end, RecordVisitor visit, Action<long, TransactionMarker>? visitMarker = null)
    {
        await foreach (LogChunk chunk in _log.ReadAsync(Offset.Zero, end))
        {
            if (chunk.IsReset && chunk.From > Offset.Zero)
            {
                throw Unavailable($"Offset {chunk.From} was deleted during the load.");
            }
            _log.Visit(chunk, Parse, visitMarker);
        }

        void Parse(in BatchHeader batch, in RecordView record)
        {
            try
            {
                visit(batch, record);
            }
            catch (GroupFormatException malformed)
            {
                throw Unavailable($"The record at offset {record.Offset}: {malformed.Message}");
            }
        }
    }

    /// <summary>
    /// Appends records atomically. Returns <see cref="ErrorCode.None"/> once they are durable and <paramref name="apply"/> has run with the
    /// first offset, or <see cref="ErrorCode.MessageTooLarge"/> if they exceed one batch. Any other error means that the term has ended.
    /// </summary>
    public Task<ErrorCode> AppendAsync(IReadOnlyList<CoordinatorRecord> records, Action<Offset> apply) => AppendAsync(records, apply, null);

    /// <summary>
    /// Appends records atomically within a producer's transaction. Also returns <see cref="ErrorCode.InvalidProducerEpoch"/> if the
    /// producer is fenced.
    /// </summary>
    public Task<ErrorCode> AppendAsync(IReadOnlyList<CoordinatorRecord> records, Action<Offset> apply, (long Id, short Epoch)? producer)
    {
        lock (_lock)
        {
            if (HasEnded)
            {
                return Task.FromResult(ErrorCode.NotCoordinator);
            }
            (_builder.ProducerId, _builder.ProducerEpoch) = producer ?? (-1, -1);
            _builder.IsTransactional = producer is not null;
            long nowMs = _time.GetUtcNow().ToUnixTimeMilliseconds();
            foreach (CoordinatorRecord record in records)
            {
                _builder.Append(nowMs, record.Key, record.Value, record.Headers ?? []);
            }
            if (_builder.SizeBytes > BatchBytesMax)
            {
                _builder.Reset();
                return Task.FromResult(ErrorCode.MessageTooLarge);
            }
            AppendGroup group = Gather(_builder.SizeBytes, isAlone: producer is not null);
            _builder.BuildInto(group.Bytes);
            return Add(group, records.Count, apply);
        }
    }

    /// <summary>
    /// Appends a transaction marker. Besides the results of a normal append, returns <see cref="ErrorCode.InvalidProducerEpoch"/> or
    /// <see cref="ErrorCode.TransactionCoordinatorFenced"/> for a stale epoch.
    /// </summary>
    public Task<ErrorCode> AppendMarkerAsync(ProducerMarker end, Action<Offset> apply)
    {
        lock (_lock)
        {
            if (HasEnded)
            {
                return Task.FromResult(ErrorCode.NotCoordinator);
            }
            using RecordData batch = new TransactionMarker(end.IsCommit, end.CoordinatorEpoch).ToBatch(
                end.ProducerId,
                end.ProducerEpoch,
                _time.GetUtcNow().ToUnixTimeMilliseconds()
            );
            AppendGroup group = Gather(batch.Bytes.Length, isAlone: true);
            group.Bytes.Write(batch.Bytes.Span);
            return Add(group, 1, apply);
        }
    }

    /// <summary>Splits records into consecutive ranges that each fit in one batch.</summary>
    public static IEnumerable<Range> Split(IReadOnlyList<CoordinatorRecord> records)
    {
        const int RecordOverheadBytesMax = 32;
        int from = 0;
        long sizeBytes = 0;
        for (int i = 0; i < records.Count; i++)
        {
            int recordBytes = RecordOverheadBytesMax + records[i].SizeBytes;
            if (i > from && BatchLayout.HeaderSizeBytes + sizeBytes + recordBytes > BatchBytesMax)
            {
                yield return from..i;
                (from, sizeBytes) = (i, 0);
            }
            sizeBytes += recordBytes;
        }
        if (from < records.Count)
        {
            yield return from..records.Count;
        }
    }

    /// <summary>Ends the term. Queued appends fail with NOT_COORDINATOR.</summary>
    public void Dispose() => End(null);

    private static CoordinatorUnavailableException Unavailable(string reason) =>
        new(ErrorCode.CoordinatorNotAvailable, $"The coordinator's log is unavailable: {reason}");

    // A batch that the log can reject without ending the term is appended alone, so that no other batch fails with it.
    private AppendGroup Gather(int sizeBytes, bool isAlone)
    {
        if (_gathering is null || isAlone || _gathering.IsAlone || _gathering.Bytes.WrittenBytes + sizeBytes > GroupBytesMax)
        {
            _waiting.Enqueue(_gathering = new AppendGroup(isAlone));
        }
        return _gathering;
    }

    private Task<ErrorCode> Add(AppendGroup group, int recordCount, Action<Offset> apply)
    {
        group.Applies.Add((group.RecordCount, apply));
        group.RecordCount += recordCount;
        if (!_isAppending)
        {
            _isAppending = true;
            _ = Task.Run(AppendWaitingAsync);
        }
        return group.Done.Task;
    }

    private async Task AppendWaitingAsync()
    {
        while (TakeWaiting() is { } group)
        {
            (ErrorCode error, string? problem) = await TryAppendAsync(group);
            if (problem is not null)
            {
                End(problem);
            }
            group.Done.SetResult(error);
        }
    }

    private AppendGroup? TakeWaiting()
    {
        lock (_lock)
        {
            if (HasEnded || !_waiting.TryDequeue(out AppendGroup? group))
            {
                _isAppending = false;
                return null;
            }
            _gathering = ReferenceEquals(_gathering, group) ? null : _gathering;
            return group;
        }
    }

    private async Task<(ErrorCode Error, string? Problem)> TryAppendAsync(AppendGroup group)
    {
        using var data = new RecordData(group.Bytes, group.Bytes.WrittenBytes);
        try
        {
            AppendReply reply = await _leader.AppendAsync(data);
            if (group.IsAlone && reply.Error is ErrorCode.InvalidProducerEpoch or ErrorCode.TransactionCoordinatorFenced)
            {
                return (reply.Error, null);
            }
            if (reply.Error != ErrorCode.None)
            {
                return (ErrorCode.NotCoordinator, reply.Message ?? reply.Error.WireName());
            }
            foreach ((int recordsBefore, Action<Offset> apply) in group.Applies)
            {
                apply(reply.BaseOffset + recordsBefore);
            }
            return (ErrorCode.None, null);
        }
#pragma warning disable CA1031 // Any failure leaves the outcome unknown, so the term must end.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            return (ErrorCode.NotCoordinator, exception.Message);
        }
    }

    // A null reason means that the leadership has ended, or the silo is shutting down.
    private void End(string? reason)
    {
        lock (_lock)
        {
            if (!_ended.TrySetResult())
            {
                return;
            }
            foreach (AppendGroup group in _waiting)
            {
                group.Bytes.Dispose();
                group.Done.SetResult(ErrorCode.NotCoordinator);
            }
            _waiting.Clear();
            _builder.Dispose();
        }
        if (reason is not null)
        {
            LogEnded(_logger, Epoch, reason);
        }
    }

    [LoggerMessage(2601, LogLevel.Warning, "A coordinator stopped serving in leader epoch {Epoch}: {Reason}")]
    private static partial void LogEnded(ILogger logger, LeaderEpoch epoch, string reason);

    /// <summary>Batches that are written by one append.</summary>
    private sealed class AppendGroup(bool isAlone)
    {
        public bool IsAlone => isAlone;

        public PooledBuffer Bytes { get; } = new();

        public List<(int RecordsBefore, Action<Offset> Apply)> Applies { get; } = [];

        public int RecordCount { get; set; }

        public TaskCompletionSource<ErrorCode> Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
