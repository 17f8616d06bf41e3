using StreamCoord.Log.Following;
using StreamCoord.Log.Keys;
using StreamCoord.Log.Maintenance;
using StreamCoord.Log.Producers;
using StreamCoord.Log.Segments;
using StreamCoord.Records;

namespace StreamCoord.Log.Appending;

/// <summary>
/// Writes batches to the active segment of an open log, and decides when to roll it. Requires the log's lock and an I/O thread.
/// </summary>
internal sealed class BatchAppender(OpenLog log, LogContext context, Lazy<PartitionKeys> keys)
{
    // An offset delta within a segment's index is an unsigned 32-bit number; Kafka keeps to the signed range.
    private const long OffsetSpanMax = int.MaxValue;

    // The buffers for the next write to the active segment. All _gathered fields are guarded by the log's lock and cleared together by
    // WriteGathered.
    private readonly List<ReadOnlyMemory<byte>> _gathered = [];

    // The headers of the gathered batches, in offset order.
    private readonly List<BatchHeader> _gatheredHeaders = [];

    // The transactions aborted by gathered markers. They are indexed after the write succeeds.
    private readonly List<AbortedRange> _gatheredAborts = [];

    private readonly FirstGaps _gaps = new();

    // The total size of the batches in _gatheredHeaders.
    private int _gatheredBytes;

    /// <summary>
    /// Assigns offsets and writes the requests, with one write per segment. Requests that fail producer validation or a condition
    /// are rejected, and duplicates get their original offsets; neither is written. Returns the bytes written. Throws on a disk failure;
    /// the caller must then truncate the log to its previous end.
    /// </summary>
    public long Append(List<PendingAppend> group, LeaderEpoch epoch, LogConfig config, TransactionAdmission transactions, HeldBytes held)
    {
        OpenKeys();
        Offset next = log.EndOffset;
        long sizeBytes = 0;
        foreach (PendingAppend request in group)
        {
            bool isSettled =
                request.IsMirrored || config.Mirror is not null
                    ? MirrorAdmission.TrySettle(request, config.Mirror, log.StartOffset, next)
                    : IsSettledByProducer(request, epoch, transactions, held) || IsSettledByConditions(request, next, config);
            if (isSettled)
            {
                continue;
            }
            request.BaseOffset = next;
            foreach (AdmittedBatch batch in request.Batches)
            {
                if (NeedsRoll(batch.Header, next, config))
                {
                    WriteGathered(config);
                    log.Roll();
                }
                next = Gather(batch, next, epoch);
            }
            request.LastOffset = next + -1;
            sizeBytes += request.SizeBytes;
        }
        WriteGathered(config);
        return sizeBytes;
    }

    /// <summary>
    /// Appends a leader's batches unchanged. Call <see cref="OpenLog.AllowGapsBelow"/> first if they have offset gaps. Throws on a disk
    /// failure, like <see cref="Append"/>.
    /// </summary>
    public void AppendFollowed(FollowedBatches batches, LogConfig config)
    {
        OpenKeys();
        int from = 0;
        foreach (BatchHeader header in batches.Headers)
        {
            if (NeedsRoll(header, header.BaseOffset, config))
            {
                WriteFollowed(batches, ref from, config);
                // A gap before the batch is permanent, so the new segment can start at the batch. A log without segments keeps its start
                // offset.
                bool canKeepStart =
                    log.Segments.Length == 0 && header.BaseOffset >= log.EndOffset && header.LastOffset - log.EndOffset <= OffsetSpanMax;
                log.RollAt(canKeepStart ? log.EndOffset : header.BaseOffset);
            }
            Collect(header, batches.Bytes.Span.Slice(from + _gatheredBytes, header.SizeBytes));
        }
        WriteFollowed(batches, ref from, config);
    }

    // Opens or closes the key index as the configuration says.
    private void OpenKeys()
    {
        if (log.Settings.Config.IndexesKeys || log.Keys is not null)
        {
            keys.Value.Indexer.Open(log);
        }
    }

    private bool IsSettledByProducer(PendingAppend request, LeaderEpoch epoch, TransactionAdmission transactions, HeldBytes held)
    {
        ProducerVerdict verdict = CheckProducer(request, transactions);
        if (request.Sender is not null && verdict.Error is ErrorCode.None or ErrorCode.OutOfOrderSequenceNumber)
        {
            BatchHeader first = request.Batches[0].Header;
            ProducerEntry? known = log.Producers.Producers.GetValueOrDefault(first.ProducerId);
            verdict = first.HasProducer && _gaps.MustRetry(first, known, verdict.Error, epoch, log.Epochs) ? AskForOrder(first) : verdict;
        }
        // A retry still gets its first response. A batch that follows a refused one is out of order for the same reason.
        if (
            verdict is { Error: ErrorCode.None or ErrorCode.OutOfOrderSequenceNumber, Duplicate: null }
            && !request.IsFromCoordinator
            && held.Refusal is { } full
        )
        {
            string partition = log.Settings.FindName?.Invoke() is { } name ? $"partition {name}" : "the partition";
            verdict = ProducerVerdict.Refuse(ErrorCode.PolicyViolation, $"Cannot write to {partition}. {full.Message}");
        }
        if (verdict.Error != ErrorCode.None)
        {
            request.Refuse(verdict.Error, verdict.Message!);
            return true;
        }
        if (verdict.Duplicate is { } duplicate)
        {
            request.BaseOffset = duplicate.BaseOffset;
            request.LastOffset = duplicate.LastOffset;
            return true;
        }
        return false;
    }

    // After the producer's checks, so that the retry of a written batch does not conflict with that batch.
    private bool IsSettledByConditions(PendingAppend request, Offset next, LogConfig config)
    {
        if (request.Conditions is null)
        {
            return false;
        }
        if (keys.Value.Conditions.NeedsUnwritten(request.Conditions, log, next))
        {
            WriteGathered(config);
        }
        return keys.Value.Conditions.TrySettle(request, log, next);
    }

    private static ProducerVerdict AskForOrder(in BatchHeader batch) =>
        ProducerVerdict.Refuse(
            ErrorCode.NotLeaderOrFollower,
            $"This leader lacks the previous batch of producer {batch.ProducerId}. Send them again in order."
        );

    private ProducerVerdict CheckProducer(PendingAppend request, TransactionAdmission transactions)
    {
        AdmittedBatch first = request.Batches[0];
        if (request.FollowsUnconfirmed && !log.Producers.Producers.ContainsKey(first.Header.ProducerId))
        {
            // librdkafka would take a success as the acknowledgement of the missing batch too.
            return AskForOrder(first.Header);
        }
        if (request.BeginsAtZero && first.Header.BaseSequence > 0 && !log.Producers.Producers.ContainsKey(first.Header.ProducerId))
        {
            return ProducerVerdict.Refuse(
                ErrorCode.OutOfOrderSequenceNumber,
                $"Producer {first.Header.ProducerId} begins with sequence {first.Header.BaseSequence}; a transaction must begin with 0."
            );
        }
        if (!request.IsFromCoordinator)
        {
            // Forgetting an old producer instead would let its retry in as a new batch.
            if (
                first.Header.HasProducer
                && !log.Producers.Producers.ContainsKey(first.Header.ProducerId)
                && context.AdmitProducer?.Invoke(request.Sender) is { } refusal
            )
            {
                return ProducerVerdict.Refuse(ErrorCode.PolicyViolation, refusal);
            }
            return log.Producers.Check(
                first.Header,
                first.Header.IsTransactional && transactions.IsKnown(first.Header.ProducerId, first.Header.ProducerEpoch)
            );
        }
        TransactionMarker? marker = first.Header.IsControl ? TransactionMarker.TryRead(first.Bytes.Span) : null;
        ProducerVerdict verdict = log.Producers.CheckCoordinator(first.Header, marker);
        if (verdict.Error == ErrorCode.None && first.Header.IsControl)
        {
            transactions.Forget(first.Header.ProducerId);
        }
        return verdict;
    }

    private bool NeedsRoll(in BatchHeader batch, Offset next, LogConfig config)
    {
        if (log.Segments is not [.., Segment active])
        {
            return true;
        }
        long sizeBytes = (long)active.SizeBytes + _gatheredBytes;
        if (sizeBytes == 0)
        {
            return false;
        }
        long firstTimestampMs = active.SizeBytes > 0 ? active.FirstTimestampMs : _gatheredHeaders[0].MaxTimestampMs;
        // As in Kafka, a segment without timestamps ages by the clock.
        long ageMs = firstTimestampMs >= 0 ? batch.MaxTimestampMs - firstTimestampMs : log.ActiveAgeMs;
        return sizeBytes + batch.SizeBytes > config.SegmentBytes
            || next + batch.LastOffsetDelta - active.BaseOffset > OffsetSpanMax
            || active.IndexSizeBytes + 3 * SegmentIndex.EntrySizeBytes > config.SegmentIndexBytes
            || ageMs > config.SegmentMs - JitterMs(active, config);
    }

    // Derive the jitter from the base offset so that it stays the same after a restart.
    private static long JitterMs(Segment active, LogConfig config) =>
        config.SegmentJitterMs == 0
            ? 0
            : (long)((ulong)active.BaseOffset.Value * 0x9E3779B97F4A7C15 % (ulong)Math.Min(config.SegmentJitterMs, config.SegmentMs));

    private Offset Gather(AdmittedBatch batch, Offset baseOffset, LeaderEpoch epoch)
    {
        Span<byte> bytes = batch.Bytes.Span;
        BatchPatch.SetBaseOffset(bytes, baseOffset);
        BatchPatch.SetLeaderEpoch(bytes, epoch);
        bool isBatch = BatchHeader.TryRead(bytes, out BatchHeader header);
        Invariant.Holds(isBatch);
        _gathered.Add(batch.Bytes);
        Collect(header, bytes);
        return header.NextOffset;
    }

    private void Collect(in BatchHeader header, ReadOnlySpan<byte> bytes)
    {
        if (log.Producers.Appended(header, bytes) is { } aborted)
        {
            _gatheredAborts.Add(aborted);
        }
        if (log.Keys is { } index)
        {
            keys.Value.Indexer.Follow(index, header, bytes);
        }
        _gatheredHeaders.Add(header);
        _gatheredBytes += header.SizeBytes;
    }

    private void WriteFollowed(FollowedBatches batches, ref int from, LogConfig config)
    {
        if (_gatheredBytes > 0)
        {
            _gathered.Add(batches.Bytes.Slice(from, _gatheredBytes));
            from += _gatheredBytes;
            WriteGathered(config);
        }
    }

    private void WriteGathered(LogConfig config)
    {
        if (_gathered.Count == 0)
        {
            return;
        }
        try
        {
            Segment active = log.PrepareWrite();
            active.MarkTail(_gatheredHeaders[0].BaseOffset);
            active.Write(_gathered);
            active.Validated.Add(active.SizeBytes, active.SizeBytes + _gatheredBytes);
            foreach (BatchHeader header in _gatheredHeaders)
            {
                log.Epochs.Append(header.LeaderEpoch, header.BaseOffset);
                active.Note(header, config.IndexIntervalBytes);
            }
            active.WriteIndex();
            active.Aborted.Add(_gatheredAborts);
            log.EndOffset = active.NextOffset;
        }
        finally
        {
            _gathered.Clear();
            _gatheredHeaders.Clear();
            _gatheredAborts.Clear();
            _gatheredBytes = 0;
        }
    }
}
