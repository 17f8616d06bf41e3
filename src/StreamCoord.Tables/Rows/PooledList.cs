using System.Buffers;
using System.Runtime.CompilerServices;

namespace StreamCoord.Tables.Rows;

/// <summary>A list in pooled memory, so that a commit leaves no large arrays for the garbage collector. Must not be copied.</summary>
internal struct PooledList<T>() : IDisposable
    where T : unmanaged
{
    private T[] _items = [];

    /// <summary>Can be lowered to remove the last items.</summary>
    public int Count { get; set; }

    public readonly Span<T> Span => _items.AsSpan(0, Count);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(T item)
    {
        if (Count == _items.Length)
        {
            Grow(1);
        }
        _items[Count++] = item;
    }

    public void Add(ReadOnlySpan<T> items)
    {
        if (items.Length > _items.Length - Count)
        {
            Grow(items.Length);
        }
        items.CopyTo(_items.AsSpan(Count));
        Count += items.Length;
    }

    public void Dispose()
    {
        ArrayPool<T>.Shared.Return(_items);
        (_items, Count) = ([], 0);
    }

    private void Grow(int more)
    {
        T[] larger = ArrayPool<T>.Shared.Rent(checked(Count + Math.Max(Count, more)));
        Span.CopyTo(larger);
        ArrayPool<T>.Shared.Return(_items);
        _items = larger;
    }
}
