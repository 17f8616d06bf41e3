using StreamCoord.Coordination.Copies;
using StreamCoord.Coordination.Tree;
using StreamCoord.Records;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Grains.ZNodes.Copies;

/// <summary>Decodes fetched batches of another cluster's znode log. Pure.</summary>
internal static class SourceBatches
{
    /// <exception cref="CopyRefusedException">A batch is damaged or has an unknown format.</exception>
    public static List<SourceTransaction> Decode(ReadOnlySpan<byte> bytes, SubtreeSet subtrees)
    {
        List<SourceTransaction> transactions = [];
        var batches = new BatchSequence(bytes);
        try
        {
            while (batches.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> batch))
            {
                Check(BatchValidator.CheckStored(batch));
                var transaction = new SourceTransaction(subtrees, header.BaseOffset, header.NextOffset);
                using var records = new RecordReader(batch);
                while (records.MoveNext(out RecordView record))
                {
                    transaction.Add(record.Key.Span, record.Value.Span);
                }
                Check(records.Problem);
                transactions.Add(transaction);
            }
        }
        catch (TreeFormatException unknown)
        {
            throw new CopyRefusedException(ZNodeError.MarshallingError, $"{unknown.Message} Upgrade this cluster to the source's version.");
        }
        // A fetch may end within a batch, but not within its first.
        Check(transactions.Count == 0 ? batches.Problem : BatchProblem.None);
        return transactions;
    }

    private static void Check(BatchProblem problem)
    {
        if (problem != BatchProblem.None)
        {
            throw new CopyRefusedException(
                ZNodeError.MarshallingError,
                $"The source sent a damaged batch of znodes ({problem}). Check its disks."
            );
        }
    }
}
