using System.Globalization;
using StreamCoord.Clocks;
using StreamCoord.Log.Keys;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Topics;

namespace StreamCoord.Log.Appending;

/// <summary>
/// Applies the rules that need no log state: Kafka's append validation, the timestamp rules and <c>compression.type</c>. Pure, except that
/// it stamps batches in place. Runs on the caller's thread, so the log writer only assigns offsets and writes.
/// </summary>
internal static class BatchAdmission
{
    /// <summary>Returns either the append to queue or an error reply. If a batch is invalid, none has been stamped.</summary>
    public static (PendingAppend? Append, AppendReply? Refusal) Admit(
        Memory<byte> bytes,
        RequiredAcks acks,
        LogConfig config,
        int decompressedBytesMax,
        ClockReading now,
        AppendOrigin origin
    )
    {
        if (!config.IndexesKeys || origin.IsFromCoordinator || origin.Conditions == ConditionHandling.Ignored)
        {
            return origin.Conditions == ConditionHandling.Required
                ? Refuse(
                    ErrorCode.InvalidRequest,
                    $"The topic has no key index, which conditions need. Set {TopicConfigs.KeyIndex}=true on it."
                )
                : Validate(bytes, acks, config, decompressedBytesMax, now, origin);
        }
        var conditions = new ConditionCollector(origin.Filter);
        (PendingAppend? append, AppendReply? refusal) = Validate(
            bytes,
            acks,
            config,
            decompressedBytesMax,
            now,
            origin with
            {
                Filter = conditions,
            }
        );
        if (append is null || conditions.Refusal is not null)
        {
            return (null, refusal ?? conditions.Refusal);
        }
        append.Conditions = conditions.Finish(append.Batches, origin.ConditionOrigins);
        return (append, null);
    }

    private static (PendingAppend?, AppendReply?) Validate(
        Memory<byte> bytes,
        RequiredAcks acks,
        LogConfig config,
        int decompressedBytesMax,
        ClockReading now,
        AppendOrigin origin
    )
    {
        if (acks is not (RequiredAcks.All or RequiredAcks.None or RequiredAcks.Leader))
        {
            return Refuse(ErrorCode.InvalidRequiredAcks, $"acks must be -1, 0 or 1, not {(short)acks}.");
        }
        BatchRules rules = RulesOf(config, now) with
        {
            IsFromCoordinator = origin.IsFromCoordinator,
            DecompressedBytesMax = decompressedBytesMax,
            Filter = origin.Filter,
        };
        var batches = new AdmittedBatch[Count(bytes.Span)];
        Span<long> maxTimestampsMs = batches.Length == 1 ? stackalloc long[1] : new long[batches.Length];
        int at = 0;
        int? conditionIndex = null;
        for (int count = 0; at < bytes.Length; count++)
        {
            BatchProblem problem = CutNext(bytes.Span[at..], out BatchHeader header);
            if (problem != BatchProblem.None)
            {
                return Refuse(problem.ToErrorCode(), problem.Describe());
            }
            Memory<byte> batch = bytes.Slice(at, header.SizeBytes);
            // Topic limits apply only to client batches: they must never prevent a transaction from ending.
            bool isMarker = header.IsControl && origin.IsFromCoordinator;
            BatchCheckResult check = BatchValidator.Check(batch.Span, isMarker ? rules with { BatchSizeBytesMax = int.MaxValue } : rules);
            if (!check.IsValid)
            {
                int? index = check.RecordIndex >= 0 && count == 0 ? check.RecordIndex : null;
                return (null, AppendReply.Refused(check.Error, check.Message) with { InvalidRecordIndex = index });
            }
            (batches[count], maxTimestampsMs[count]) = (new AdmittedBatch(header, batch), check.MaxTimestampMs);
            conditionIndex ??= check.ConditionIndex;
            at += header.SizeBytes;
        }
        int totalBytes = 0;
        for (int i = 0; i < batches.Length; i++)
        {
            AdmittedBatch admitted = batches[i] = Stamp(batches[i], maxTimestampsMs[i], config, now.NowMs);
            // max.message.bytes applies to the batch as sent. Recompression may exceed it, but not without bound.
            if (admitted.Bytes.Length > Math.Max(config.MaxMessageBytes, BatchCompression.DecompressedBytesMaxDefault))
            {
                return Refuse(
                    ErrorCode.MessageTooLarge,
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"The batch has {admitted.Bytes.Length} bytes in the topic's compression.type, "
                            + $"and max.message.bytes is {config.MaxMessageBytes}. Send smaller batches."
                    )
                );
            }
            totalBytes += admitted.Bytes.Length;
        }
        if (
            conditionIndex is not null
            && config.ExpectsNoConditions
            && origin is { IsFromCoordinator: false, Conditions: not ConditionHandling.Ignored }
        )
        {
            string message =
                $"Record {conditionIndex} of the batch has a condition, but the topic has no key index. {LogConfig.ConditionRemedy}";
            return (null, AppendReply.Refused(ErrorCode.InvalidRecord, message) with { InvalidRecordIndex = conditionIndex });
        }
        return batches.Length == 0
            ? Refuse(ErrorCode.InvalidRecord, "The request contains no batch.")
            : Complete(batches, totalBytes, acks, config, now.NowMs, origin);
    }

    private static (PendingAppend?, AppendReply?) Complete(
        AdmittedBatch[] batches,
        int totalBytes,
        RequiredAcks acks,
        LogConfig config,
        long nowMs,
        AppendOrigin origin
    )
    {
        if (batches.Length > 1 && Array.Exists(batches, batch => batch.Header.HasProducer))
        {
            return Refuse(ErrorCode.InvalidRecord, "An idempotent producer must send only one batch per partition per request.");
        }
        if (totalBytes > config.SegmentBytes && !(origin.IsFromCoordinator && batches[0].Header.IsControl))
        {
            return Refuse(
                ErrorCode.RecordListTooLarge,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"The request's {totalBytes} bytes exceed the topic's segment.bytes ({config.SegmentBytes})."
                )
            );
        }
        return (new PendingAppend(batches, totalBytes, acks, config.UsesLogAppendTime ? nowMs : -1, origin), null);
    }

    private static AdmittedBatch Stamp(AdmittedBatch valid, long maxTimestampMs, LogConfig config, long nowMs)
    {
        (BatchHeader header, Memory<byte> batch) = valid;
        if (config.Compression is { } codec && codec != header.Compression && !header.IsControl)
        {
            batch = Recompress(batch, codec, config.CompressionLevel);
        }
        if (config.UsesLogAppendTime)
        {
            BatchPatch.StampLogAppendTime(batch.Span, nowMs);
        }
        else if (header.MaxTimestampMs != maxTimestampMs)
        {
            BatchPatch.SetMaxTimestamp(batch.Span, maxTimestampMs);
        }
        _ = BatchHeader.TryRead(batch.Span, out BatchHeader stamped);
        return new AdmittedBatch(stamped, batch);
    }

    private static Memory<byte> Recompress(Memory<byte> batch, CompressionCodec codec, int? level)
    {
        // The result is handed to the log writer and left to the garbage collector, so it cannot be pooled.
        using var output = new PooledBuffer();
        BatchProblem problem = BatchRewriter.Recompress(batch.Span, codec, level, output);
        Invariant.Holds(problem == BatchProblem.None);
        return output.WrittenSpan.ToArray();
    }

    // Counts complete batches only. Admit rejects a truncated batch before it needs an array slot.
    private static int Count(ReadOnlySpan<byte> bytes)
    {
        var sequence = new BatchSequence(bytes);
        int count = 0;
        while (sequence.MoveNext(out _, out _))
        {
            count++;
        }
        return count;
    }

    private static BatchProblem CutNext(ReadOnlySpan<byte> bytes, out BatchHeader header)
    {
        var sequence = new BatchSequence(bytes);
        _ = sequence.MoveNext(out header, out _);
        return sequence.Problem;
    }

    // A clock adjustment widens the accepted range instead of moving it. INVALID_TIMESTAMP is not retriable: librdkafka reacts with a new
    // producer epoch and resends its other pending batches, which then cannot be recognized as duplicates.
    private static BatchRules RulesOf(LogConfig config, ClockReading now) =>
        new()
        {
            BatchSizeBytesMax = config.MaxMessageBytes,
            RequiresKey = config.Compacts,
            ChecksTimestamps = !config.UsesLogAppendTime,
            NowMs = now.NowMs,
            TimestampBeforeMaxMs = Widen(config.TimestampBeforeMaxMs, now.SetForwardMs),
            TimestampAfterMaxMs = Widen(config.TimestampAfterMaxMs, now.SetBackMs),
        };

    private static long Widen(long limitMs, long byMs) => limitMs + Math.Min(byMs, long.MaxValue - limitMs);

    private static (PendingAppend?, AppendReply?) Refuse(ErrorCode error, string message) => (null, AppendReply.Refused(error, message));
}
