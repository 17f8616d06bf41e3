using System.Collections.Concurrent;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Groups.Storage;
using StreamCoord.Groups.Transactions;

namespace StreamCoord.Grains.Transactions;

/// <summary>
/// One coordinator term for a partition of <c>__transaction_state</c>. Holds an in-memory view of the durable transaction state and appends
/// changes.
/// </summary>
/// <remarks>Owns the view, which is updated in log order. Thread-safe: all ids of the partition share it.</remarks>
internal sealed class TransactionsTerm(CoordinatorLog log, ConcurrentDictionary<string, TransactionImage> images) : ICoordinatorTerm
{
    /// <summary>The epoch that markers carry.</summary>
    public int CoordinatorEpoch => log.Epoch.Value;

    /// <inheritdoc cref="CoordinatorLog.Ended"/>
    public Task Ended => log.Ended;

    /// <inheritdoc/>
    public bool HasEnded => log.HasEnded;

    /// <inheritdoc cref="CoordinatorLog.HoldsLease"/>
    public bool HoldsLease => log.HoldsLease;

    /// <inheritdoc cref="CoordinatorLog.RequireLeaseAsync"/>
    public ValueTask RequireLeaseAsync() => log.RequireLeaseAsync();

    /// <summary>All known transactional ids.</summary>
    public IEnumerable<KeyValuePair<string, TransactionImage>> All => images;

    public int Count => images.Count;

    /// <summary>Returns the durable state of an id, or null if it is unknown.</summary>
    public TransactionImage? Find(string transactionalId) => images.GetValueOrDefault(transactionalId);

    /// <summary>
    /// Writes an id's new state, or a tombstone for null. Returns <see cref="ErrorCode.None"/> once it is durable and in the view; any
    /// error means that the term has ended.
    /// </summary>
    public Task<ErrorCode> WriteAsync(string transactionalId, TransactionImage? image) =>
        log.AppendAsync(
            [new CoordinatorRecord(TransactionRecords.Key(transactionalId), image is null ? null : TransactionRecords.Value(image))],
            _ =>
            {
                if (image is null)
                {
                    images.TryRemove(transactionalId, out TransactionImage? _);
                }
                else
                {
                    images[transactionalId] = image;
                }
            }
        );

    /// <inheritdoc/>
    public void Dispose() => log.Dispose();
}
