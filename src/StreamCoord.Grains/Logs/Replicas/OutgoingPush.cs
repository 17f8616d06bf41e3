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
    public int SizeBytes => Data.Bytes.Length;

    /// <summary>Builds the message for the follower.</summary>
    public ReplicaPush ToMessage() => new(Replica.TopicId, Replica.Partition, Push, Data);

    /// <summary>Reports the result to the leader replica. The reply is null if the push failed or its outcome is unknown.</summary>
    public void End(PushReply? reply) => Replica.PushEnded(this, reply);
}
