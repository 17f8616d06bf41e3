using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Log.Tests;

internal static class CommittedScan
{
    /// <summary>Reads a whole log as a consumer with read_committed does.</summary>
    public static async Task<List<(long Offset, TestRecord Record)>> ReadAsync(PartitionLog log, int maxBytes)
    {
        List<(long, TestRecord)> records = [];
        for (Offset at = log.StartOffset; at < log.LastStableOffset; )
        {
            FetchReply reply = await log.Reads.ReadAsync(at, maxBytes, IsolationLevel.ReadCommitted);
            using RecordData data = reply.Data;
            Assert.False(data.Bytes.IsEmpty, $"Nothing at {at}: {reply.Message}");
            var committed = new CommittedFilter(reply.Aborted);
            for (
                var batches = new BatchSequence(data.Bytes.Span);
                batches.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> batch);
                at = header.NextOffset
            )
            {
                records.AddRange(
                    committed.IsDropped(header, batch) || header.IsControl
                        ? []
                        : TestRecord.Decode(batch.ToArray()).Where(each => each.Offset >= at.Value)
                );
            }
        }
        return records;
    }
}
