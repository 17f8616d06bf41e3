using StreamCoord.Log.Scheduling;
using StreamCoord.Partitions;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>A push in flight. Immutable; owns its data.</summary>
/// <param name="Replica">The leader replica that sent it.</param>
/// <param name="Term">The term in which it was sent.</param>
/// <param name="Plan">Its plan.</param>
/// <param name="Push">The push.</param>
/// <param name="Data">Its batches.</param>
internal sealed record OutgoingPush(PartitionReplica Replica, LeaderReplica Term, PushPlan Plan, Push Push, RecordData Data)
{
    /// <summary>The size of the batches.</summary>
    public int SizeBytes { get; } = Data.Bytes.Length;

    /// <summary>Its queue, and the part of <see cref="PushMemory"/> that it holds.</summary>
    public DiskClass Class { get; init; }

    /// <summary>Builds the message for the follower.</summary>
    public ReplicaPush ToMessage() => new(Replica.TopicId, Replica.Partition, Push, Data);

    /// <summary>Reports the result to the leader replica.</summary>
    /// <param name="reply">Null if the push failed or its outcome is unknown.</param>
    /// <param name="window">How many pushes to this follower may be in flight from now on.</param>
    public void End(PushReply? reply, int window = 1) => Replica.PushEnded(this, reply, window);
}
