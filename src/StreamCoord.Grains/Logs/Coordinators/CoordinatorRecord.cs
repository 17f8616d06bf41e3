using StreamCoord.Records;

namespace StreamCoord.Grains.Coordinators;

/// <summary>A record to append to a coordinator topic.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">The value; null for a tombstone.</param>
/// <param name="Headers">Its headers, if it has any.</param>
internal readonly record struct CoordinatorRecord(byte[] Key, byte[]? Value, RecordHeader[]? Headers = null)
{
    public int SizeBytes =>
        Key.Length + (Value?.Length ?? 0) + (Headers?.Sum(static header => header.Name.Length + (header.Value?.Length ?? 0)) ?? 0);
}
