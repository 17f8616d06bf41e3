namespace StreamCoord.Api.Models;

/// <summary>The state of tiered storage.</summary>
/// <param name="Location">The directory or bucket; null if the silo has no tier.</param>
/// <param name="Backups">The scheduled backups that keep objects from being deleted.</param>
public sealed record TierSummary(string? Location, int Backups, IReadOnlyList<TierTopic> Topics, IReadOnlyList<string> Problems);

/// <summary>A tiered topic's bytes: on its leaders' disks, in the tier, and not yet uploaded.</summary>
public sealed record TierTopic(string Name, int Partitions, long LocalBytes, long RemoteBytes, long PendingBytes);

/// <summary>
/// Where a partition's records are. The tier has those from the start to the remote end, and the leader's disk those from the local start.
/// </summary>
/// <param name="Reason">Why bytes are still local.</param>
public sealed record TierPartitionDetail(
    int Partition,
    long StartOffset,
    long LocalStartOffset,
    long RemoteEndOffset,
    long LocalBytes,
    long RemoteBytes,
    long PendingBytes,
    string Reason
);

/// <summary>A topic's intact objects, and the problems with the others.</summary>
public sealed record TierVerification(string Topic, int Objects, long SizeBytes, IReadOnlyList<string> Problems);
