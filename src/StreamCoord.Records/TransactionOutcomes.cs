using StreamCoord.Partitions;

namespace StreamCoord.Records;

/// <summary>
/// Finds the outcome of each batch in one reply of <see cref="FetchAsync"/>. Batches must be passed in offset order. Not thread-safe.
/// </summary>
internal sealed class TransactionOutcomes(IReadOnlyList<AbortedTransaction> aborted, Offset lastStable, IsolationLevel isolation)
{
    private readonly CommittedFilter _filter = new(aborted);

    public TransactionOutcomes(FetchReply reply, IsolationLevel isolation)
        : this(reply.Aborted, reply.LastStableOffset, isolation) { }

    /// <summary>The outcome of the last batch.</summary>
    public TransactionOutcome Current { get; private set; }

    /// <summary>Fetches so that the reply names its aborted transactions at either isolation level.</summary>
    public static async Task<FetchReply> FetchAsync(FetchRequest request, Func<FetchRequest, Task<FetchReply>> fetchAsync)
    {
        while (true)
        {
            FetchReply reply = await fetchAsync(request).ConfigureAwait(false);
            if (request.Isolation == IsolationLevel.ReadCommitted || !HasEndedTransaction(reply))
            {
                return reply;
            }

            // Only a committed fetch names them. It is empty if a new leader does not know the last stable offset yet.
            reply.Data.Dispose();
            reply = await fetchAsync(request with { Isolation = IsolationLevel.ReadCommitted }).ConfigureAwait(false);
            if (reply is not { Error: ErrorCode.None, NeededBytes: 0, Data.Bytes.IsEmpty: true })
            {
                return reply;
            }
        }
    }

    /// <summary>Advances to a batch, and returns whether the reader gets its records.</summary>
    public bool Shows(in BatchHeader header, ReadOnlySpan<byte> batch)
    {
        Current =
            _filter.IsDropped(header, batch) ? TransactionOutcome.Aborted
            : header.IsTransactional && header.BaseOffset >= lastStable ? TransactionOutcome.Pending
            : TransactionOutcome.Committed;
        return !header.IsControl && (Current != TransactionOutcome.Aborted || isolation == IsolationLevel.ReadUncommitted);
    }

    private static bool HasEndedTransaction(FetchReply reply)
    {
        var batches = new BatchSequence(reply.Data.Bytes.Span);
        while (batches.MoveNext(out BatchHeader header, out _) && header.BaseOffset < reply.LastStableOffset)
        {
            if (header.IsTransactional && !header.IsControl)
            {
                return true;
            }
        }
        return false;
    }
}
