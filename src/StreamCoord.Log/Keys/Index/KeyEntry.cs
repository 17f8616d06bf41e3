using System.IO.Hashing;
using System.Runtime.InteropServices;

namespace StreamCoord.Log.Keys;

/// <summary>The hash of the key that a record had, and its offset. Ordered by hash, then by offset. Stored as it is in memory.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct KeyEntry(ulong Hash, long Offset) : IComparable<KeyEntry>
{
    public const int SizeBytes = 16;

    /// <summary>Different keys can have the same hash, so a reader must compare the record's key.</summary>
    public static ulong HashOf(ReadOnlySpan<byte> key, LogOptions options) => XxHash3.HashToUInt64(key) & options.KeyHashMask;

    public int CompareTo(KeyEntry other) => Hash != other.Hash ? (Hash < other.Hash ? -1 : 1) : Offset.CompareTo(other.Offset);
}
