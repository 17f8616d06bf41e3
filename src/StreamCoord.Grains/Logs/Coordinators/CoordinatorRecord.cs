namespace StreamCoord.Grains.Coordinators;

/// <summary>A record to append to a coordinator topic.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">The value; null for a tombstone.</param>
internal readonly record struct CoordinatorRecord(byte[] Key, byte[]? Value);
