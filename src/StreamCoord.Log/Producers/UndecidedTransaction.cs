using StreamCoord.Records;

namespace StreamCoord.Log.Producers;

/// <summary>A transaction that is open in a partition, or whose marker is not committed yet.</summary>
/// <param name="ProducerId">Its producer.</param>
/// <param name="From">The offset of its first record.</param>
/// <param name="Marker">The offset of its marker, or <see cref="Offset.None"/>.</param>
public readonly record struct UndecidedTransaction(long ProducerId, Offset From, Offset Marker)
{
    /// <summary>Returns the one that a batch belongs to, or null.</summary>
    internal static UndecidedTransaction? Of(in BatchHeader batch, UndecidedTransaction[] all)
    {
        foreach (UndecidedTransaction each in batch.IsTransactional ? all : [])
        {
            if (
                each.ProducerId == batch.ProducerId
                && each.From <= batch.BaseOffset
                && (each.Marker == Offset.None || batch.BaseOffset < each.Marker)
            )
            {
                return each;
            }
        }
        return null;
    }
}
