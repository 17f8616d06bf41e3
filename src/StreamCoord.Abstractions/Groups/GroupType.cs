namespace StreamCoord.Groups;

/// <summary>A group's rebalance protocol. The lowercase names match those in Kafka's tools.</summary>
public enum GroupType
{
    /// <summary>Members join generations and the leader assigns partitions. Also used for groups that never had members.</summary>
    Classic = 0,

    /// <summary>The coordinator assigns partitions and each member reconciles independently (KIP-848).</summary>
    Consumer = 1,

    /// <summary>Members share partitions, and lock single records (KIP-932).</summary>
    Share = 2,

    /// <summary>The coordinator assigns the tasks of a Kafka Streams application (KIP-1071).</summary>
    Streams = 3,
}
