using System.Diagnostics.CodeAnalysis;
using StreamCoord.Log;
using StreamCoord.Log.Storage;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// A partition's leadership in one epoch on this silo. Coordinators, queues, mirrors, the tier and change feeds hold it while they work for
/// the partition, so that none of them has to work out whether it still leads. Thread-safe.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The token has no timer, and its holders use it after the term has ended.")]
internal sealed class LeaderTerm(PartitionReplica replica, LeaderEpoch epoch)
{
    /// <summary>Longer than it takes to remove a dead follower from the in-sync replicas.</summary>
    private static readonly TimeSpan LeaseWaitMax = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan LeaseCheckInterval = TimeSpan.FromMilliseconds(20);

    private readonly CancellationTokenSource _ended = new();

    public LeaderEpoch Epoch => epoch;

    /// <summary>The log. An append that names <see cref="Epoch"/> is refused once the term has ended.</summary>
    public PartitionLog Log => replica.Log;

    /// <inheritdoc cref="PartitionReplica.Settings"/>
    public TopicSettings Settings => replica.Settings;

    /// <inheritdoc cref="PartitionReplica.Doubts"/>
    public DoubtedTransactions Doubts => replica.Doubts;

    /// <summary>Cancelled when the replica steps down, hands over, is removed or needs a new epoch after a disk failure.</summary>
    public CancellationToken Ended => _ended.Token;

    public bool HasEnded => _ended.IsCancellationRequested;

    public int ReplicationFactor => replica.Row.Assignment.Target.Count;

    /// <summary>True if reads are current: no other replica can have become the leader.</summary>
    public bool HoldsLease => !HasEnded && replica.Admission.CheckRead() is null;

    /// <summary>
    /// Waits for <see cref="HoldsLease"/>, which shows that no other replica has led since the term began. The lease also lapses when only
    /// a follower has failed. Returns false if the term ends, or the lease does not return within seconds.
    /// </summary>
    public async ValueTask<bool> AwaitLeaseAsync(TimeProvider time)
    {
        for (long since = time.GetTimestamp(); !HoldsLease; await Task.Delay(LeaseCheckInterval, time))
        {
            if (HasEnded || time.GetElapsedTime(since) >= LeaseWaitMax)
            {
                return false;
            }
        }
        return true;
    }

    /// <summary>Returns the reason why appends with <c>acks=all</c> are rejected, or null.</summary>
    public (ErrorCode Error, string Message)? CheckAppend() => replica.Admission.CheckAppend(RequiredAcks.All);

    /// <summary>
    /// Appends the service's own batches with <c>acks=all</c>, without the partition's grain. The caller may resume on a disk or network
    /// thread, so it must not block.
    /// </summary>
    /// <exception cref="TimeoutException">The disk has stalled. The batches may still be appended.</exception>
    public async Task<AppendReply> AppendAsync(RecordData batches)
    {
        try
        {
            return CheckAppend() is var (error, message)
                ? AppendReply.Refused(error, message)
                : await Log
                    .Stalls.WaitAsync(Log.Appends.AppendInlineAsync(new AppendRequest(batches, RequiredAcks.All, epoch)), batches)
                    .ConfigureAwait(false);
        }
        catch (IOException failure)
        {
            return AppendReply.Refused(ErrorCode.KafkaStorageError, DiskErrors.Describe(failure));
        }
        catch (ObjectDisposedException)
        {
            return AppendReply.Refused(ErrorCode.NotLeaderOrFollower, "The replica was removed, or the silo is stopping.");
        }
    }

    /// <summary>
    /// Removes committed records from an offset on, and ends the term. See <see cref="ReplicaLeadership.TruncateAsync"/>.
    /// </summary>
    public Task TruncateAsync(Offset end) => replica.Leadership.TruncateAsync(end, epoch);

    // Called under locks, so the token's callbacks run on the pool.
    internal void End() => _ended.CancelAsync().Ignore();
}
