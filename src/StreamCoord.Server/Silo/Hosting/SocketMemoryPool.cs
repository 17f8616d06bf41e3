using System.Buffers;
using System.Collections.Concurrent;

namespace StreamCoord.Silo.Hosting;

/// <summary>
/// Pools socket memory in blocks of <see cref="BlockBytes"/>. A record batch takes one or two system calls, instead of sixteen with
/// Kestrel's 4 KiB blocks. An idle connection holds no block.
/// </summary>
/// <remarks>
/// Thread-safe. Blocks are on the pinned heap. At most <see cref="KeptMax"/> free blocks are kept; the rest are garbage collected.
/// </remarks>
internal sealed class SocketMemoryPool : MemoryPool<byte>
{
    /// <summary>The size of a block.</summary>
    public const int BlockBytes = 64 * 1024;

    /// <summary>How many unused blocks are kept: 8 MiB.</summary>
    public const int KeptMax = 128;

    private readonly ConcurrentQueue<Block> _free = new();

    // Tracks the size of _free with Interlocked. Can briefly exceed it during a rent or return.
    private int _freeCount;

    /// <inheritdoc/>
    public override int MaxBufferSize => BlockBytes;

    /// <summary>How many unused blocks there are.</summary>
    public int FreeCount => Volatile.Read(ref _freeCount);

    /// <inheritdoc/>
    public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(minBufferSize, BlockBytes);
        if (_free.TryDequeue(out Block? block))
        {
            Interlocked.Decrement(ref _freeCount);
            block.Reuse();
            return block;
        }
        return new Block(this);
    }

    /// <inheritdoc/>
    protected override void Dispose(bool disposing) => _free.Clear();

    private void Return(Block block)
    {
        if (Interlocked.Increment(ref _freeCount) > KeptMax)
        {
            Interlocked.Decrement(ref _freeCount);
            return;
        }
        _free.Enqueue(block);
    }

    /// <summary>A block, owned by the caller that rented it.</summary>
    private sealed class Block(SocketMemoryPool pool) : IMemoryOwner<byte>
    {
        private readonly byte[] _bytes = GC.AllocateUninitializedArray<byte>(BlockBytes, pinned: true);

        // 1 once disposed. Set with Interlocked, so that a block is returned only once.
        private int _isReturned;

        public Memory<byte> Memory => _bytes;

        public void Reuse() => _isReturned = 0;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _isReturned, 1) == 0)
            {
                pool.Return(this);
            }
        }
    }
}
