using StreamCoord.Grains.Transactions;
using StreamCoord.Groups.Storage;
using StreamCoord.Groups.Transactions;
using StreamCoord.Transactions;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Grains.Backups;

/// <summary>
/// The transactions that were writing to a topic at a backup's instant. A commit is acknowledged before its markers are written, so the
/// topic's own batches do not tell every outcome. Pure; not thread-safe.
/// </summary>
internal sealed class ArchivedTransactions(string topic)
{
    private readonly Dictionary<string, TransactionImage> _unfinished = [];

    /// <summary>Whether a znode may decide a transaction. The service's znodes may be below any root.</summary>
    public static bool IsVote(string path) => path.Contains(TransactionVotes.ParentPath, StringComparison.Ordinal);

    /// <summary>Takes the archive's files in their order.</summary>
    public void Take(string file, ReadOnlyMemory<byte> content) =>
        ArchivedLog.Read(TransactionHosting.TransactionStateId, file, content.Span, TakeRecord);

    /// <summary>Returns the producers whose transactions the coordinator or a znode had committed.</summary>
    public long[] ListCommitted(IReadOnlyDictionary<string, WholeZNode> znodes) =>
        [.. _unfinished.Values.Where(image => IsCommitted(image, znodes)).Select(image => image.ProducerId)];

    private static bool IsCommitted(TransactionImage image, IReadOnlyDictionary<string, WholeZNode> znodes) =>
        image.IsDecided
            ? image.State == TransactionState.PrepareCommit
            : image.VotePath is { } path && znodes.TryGetValue(path, out WholeZNode? vote) && TransactionVote.IsFor(vote.Data?.AsMemory());

    private void TakeRecord(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (TransactionRecords.ReadKey(key) is not { } id)
        {
            return;
        }
        _unfinished.Remove(id);
        if (!value.IsEmpty && TransactionRecords.ReadValue(value) is var image && image.Partitions.Any(each => each.Topic == topic))
        {
            _unfinished.Add(id, image);
        }
    }
}
