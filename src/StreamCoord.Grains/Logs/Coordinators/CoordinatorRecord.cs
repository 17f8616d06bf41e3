using StreamCoord.Records;

namespace StreamCoord.Grains.Coordinators;

/// <summary>A record to append to a coordinator topic.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">The value; null for a tombstone.</param>
/// <param name="Header">A header, if it has one.</param>
internal readonly record struct CoordinatorRecord(byte[] Key, byte[]? Value, RecordHeader? Header = null)
{
    public int SizeBytes => Key.Length + (Value?.Length ?? 0) + (Header?.Name.Length ?? 0) + (Header?.Value?.Length ?? 0);
}
