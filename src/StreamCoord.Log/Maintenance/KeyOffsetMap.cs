using System.Buffers.Binary;
using System.Security.Cryptography;

namespace StreamCoord.Log.Maintenance;

/// <summary>
/// Maps each key to its latest offset. Stores 128 bits of the key's SHA-256, so clients cannot force collisions and memory use is
/// independent of key size. Not thread-safe.
/// </summary>
internal sealed class KeyOffsetMap(int keysMax)
{
    private readonly Dictionary<(ulong, ulong), long> _offsets = [];

    /// <summary>True when no further key fits.</summary>
    public bool IsFull => _offsets.Count >= keysMax;

    public int Count => _offsets.Count;

    /// <summary>Records a key's offset. Offsets must be added in ascending order.</summary>
    public void Put(ReadOnlySpan<byte> key, Offset offset) => _offsets[Digest(key)] = offset.Value;

    /// <summary>True when a record of that key at that offset is the newest one known.</summary>
    public bool IsNewest(ReadOnlySpan<byte> key, Offset offset) =>
        !_offsets.TryGetValue(Digest(key), out long newest) || offset.Value >= newest;

    // UInt128 would pad each entry by half.
    private static (ulong, ulong) Digest(ReadOnlySpan<byte> key)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(key, hash);
        return (BinaryPrimitives.ReadUInt64BigEndian(hash), BinaryPrimitives.ReadUInt64BigEndian(hash[sizeof(ulong)..]));
    }
}
