using StreamCoord.Log;
using StreamCoord.Records;

namespace StreamCoord.Grains.Backups;

/// <summary>Reads the records of an internal topic from an archive's files. Pure.</summary>
internal static class ArchivedLog
{
    public static bool IsSegment(string file) => file.EndsWith(".log", StringComparison.Ordinal);

    /// <summary>
    /// Passes on each record if the file is a segment of the topic. A tombstone has an empty value. Damaged batches are skipped, because
    /// the archive's own check reports them.
    /// </summary>
    public static void Read(TopicId topicId, string file, ReadOnlySpan<byte> content, Action<ReadOnlySpan<byte>, ReadOnlySpan<byte>> take)
    {
        if (!IsSegment(file) || !file.StartsWith($"{LogLayout.Root}/{topicId}/", StringComparison.Ordinal))
        {
            return;
        }
        for (var batches = new BatchSequence(content); batches.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> batch); )
        {
            if (!header.IsControl && BatchValidator.CheckStored(batch) == BatchProblem.None)
            {
                using var records = new RecordReader(batch);
                while (records.MoveNext(out RecordView record))
                {
                    take(record.Key.Span, record.Value.Span);
                }
            }
        }
    }
}
