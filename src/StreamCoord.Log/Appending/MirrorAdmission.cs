using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Log.Appending;

/// <summary>
/// Admits the batches of a mirror's source. They keep their offsets, and the topic's rules do not apply to them. Gaps get empty batches, so
/// that recovery and replication see a log without gaps. Pure.
/// </summary>
internal static class MirrorAdmission
{
    // A gap needs one segment for every 2^31 offsets, until retention deletes them.
    private const long GapMax = 1L << 42;

    public static (PendingAppend? Append, AppendReply? Refusal) Admit(Memory<byte> bytes, Offset end, LeaderEpoch epoch)
    {
        List<AdmittedBatch> batches = [];
        var sequence = new BatchSequence(bytes.Span);
        Offset next = end;
        long gapsLeft = GapMax;
        while (sequence.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> batch))
        {
            if (BatchValidator.CheckStored(batch) is not BatchProblem.None and var problem)
            {
                return Refuse($"The source's batch at offset {header.BaseOffset} is damaged: {problem.Describe()}");
            }
            if (header.BaseOffset < next || (gapsLeft -= header.BaseOffset - next) < 0)
            {
                return Refuse($"The source's batch at offset {header.BaseOffset} cannot follow offset {next}.");
            }
            while (next < header.BaseOffset)
            {
                byte[] filler = MirrorBatches.Filler(next, (int)Math.Min(header.BaseOffset - next, int.MaxValue));
                _ = BatchHeader.TryRead(filler, out BatchHeader empty);
                batches.Add(new AdmittedBatch(empty, filler));
                next = empty.NextOffset;
            }
            // An older silo or its backup can have a batch that Java cannot read. Refusing it would stop the mirror or the restore.
            Memory<byte> stored = BatchRewriter.TryReframe(batch)?.AsMemory()
                ?? bytes.Slice(sequence.ConsumedBytes - batch.Length, batch.Length);
            _ = BatchHeader.TryRead(stored.Span, out header);
            batches.Add(new AdmittedBatch(header, stored));
            next = header.NextOffset;
        }
        var origin = new AppendOrigin(epoch, IsFromCoordinator: false) { IsMirrored = true };
        return batches.Count == 0 || sequence.Problem != BatchProblem.None
            ? Refuse($"The source's batch after offset {next} is incomplete.")
            : (new PendingAppend([.. batches], batches.Sum(batch => batch.Bytes.Length), RequiredAcks.All, -1, origin), null);
    }

    /// <summary>
    /// Completes an append that must not be written, because only a mirror writes a mirrored log. Returns whether it did.
    /// </summary>
    public static bool TrySettle(PendingAppend append, string? mirror, Offset start, Offset end)
    {
        BatchHeader first = append.Batches[0].Header;
        if (append.IsMirrored)
        {
            if (mirror is null || first.BaseOffset != end)
            {
                append.Refuse(ErrorCode.FencedLeaderEpoch, $"The log does not end at offset {first.BaseOffset}, or is no longer mirrored.");
            }
        }
        else if (first.IsControl)
        {
            // A local transaction must be able to end, although its records were refused.
            append.Acknowledge(start);
        }
        else
        {
            append.Refuse(ErrorCode.PolicyViolation, Mirrors.MirrorMessages.ReadOnly(mirror!));
        }
        return append.IsAnswered;
    }

    private static (PendingAppend?, AppendReply?) Refuse(string message) => (null, AppendReply.Refused(ErrorCode.CorruptMessage, message));
}
