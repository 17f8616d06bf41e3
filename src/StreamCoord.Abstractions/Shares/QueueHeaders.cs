namespace StreamCoord.Shares;

/// <summary>The record headers that share groups read and write. All values are text.</summary>
internal static class QueueHeaders
{
    /// <summary>The earliest time of delivery: milliseconds since 1970, or a time such as 2026-01-31T14:05:00Z.</summary>
    public const string NotBefore = "streamcoord-not-before";

    /// <summary>The only share group that gets the record. A redrive sets it.</summary>
    public const string OnlyGroup = "streamcoord-share-group";

    /// <summary>
    /// The record that <see cref="OnlyGroup"/> is meant for: its topic and a checksum of its value. Workers often copy a job's headers to
    /// its result, which every group must get.
    /// </summary>
    public const string Redriven = "streamcoord-redriven";

    /// <summary>The prefix of a dead letter's headers (KIP-1191): topic, partition, offset, group, delivery.count and message.</summary>
    public const string DeadLetter = "__dlq.errors.";
}
