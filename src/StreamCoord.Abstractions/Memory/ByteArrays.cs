using System.Buffers;

namespace StreamCoord.Memory;

/// <summary>
/// Provides arrays for records and requests from the shared pool. Large arrays are garbage collected instead, because the pool would retain
/// one per thread long after the memory is needed elsewhere. Thread-safe.
/// </summary>
internal static class ByteArrays
{
    /// <summary>The largest pooled size: 8 MiB, the most that a consumer fetches from a partition at once.</summary>
    public const int PooledBytesMax = 8 * 1024 * 1024;

    /// <summary>Rents an uninitialized array of at least the given size.</summary>
    public static byte[] Rent(int sizeBytes) =>
        sizeBytes <= PooledBytesMax ? ArrayPool<byte>.Shared.Rent(sizeBytes) : GC.AllocateUninitializedArray<byte>(sizeBytes);

    /// <summary>Returns an array. It must not be used afterwards.</summary>
    public static void Return(byte[] array)
    {
        if (array.Length <= PooledBytesMax)
        {
            ArrayPool<byte>.Shared.Return(array);
        }
    }

    /// <summary>Like <see cref="Rent"/>, but disposing the owner returns the memory.</summary>
    public static IMemoryOwner<byte> RentOwned(int sizeBytes) =>
        sizeBytes <= PooledBytesMax
            ? MemoryPool<byte>.Shared.Rent(sizeBytes)
            : new Collected(GC.AllocateUninitializedArray<byte>(sizeBytes));

    private sealed class Collected(byte[] array) : IMemoryOwner<byte>
    {
        private byte[] _array = array;

        public Memory<byte> Memory => _array;

        public void Dispose() => _array = [];
    }
}
