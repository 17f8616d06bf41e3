namespace StreamCoord.Log.Tiering;

/// <summary>The objects with a partition's records in one backup. The next backup extends it (ADR 0070). Immutable.</summary>
/// <param name="Start">The first offset that counts. The first object may have earlier ones.</param>
/// <param name="End">The offset after the last.</param>
/// <param name="LastEpoch">The leader epoch of the last record. A log that has it in another epoch has lost these records.</param>
/// <param name="Term">The epoch of the leader that was last known to be compacted as these records are.</param>
/// <param name="CleanedTo">How far the log was compacted when the first object was uploaded.</param>
/// <param name="Entries">The pages and objects, by offset.</param>
public sealed record LogCopy(long Start, long End, int LastEpoch, int Term, long CleanedTo, IReadOnlyList<TierEntry> Entries);

/// <summary>A <see cref="LogCopy"/> on its way to a backup's instant. Immutable.</summary>
/// <param name="Copy">What is uploaded so far; null if nothing is.</param>
/// <param name="IsFresh">Whether it was begun for this instant. No pass of compaction has begun since.</param>
/// <param name="IsComplete">Whether it has reached the instant.</param>
public sealed record CopyState(LogCopy? Copy, bool IsFresh = false, bool IsComplete = false);

/// <summary>An object without batches, such as a part of a file. Immutable.</summary>
/// <param name="Key">Its key.</param>
/// <param name="SizeBytes">Its size.</param>
/// <param name="Crc">The CRC-32C of its content.</param>
public sealed record StoredBytes(string Key, int SizeBytes, uint Crc);
