using System.Collections;

namespace StreamCoord.Schemas.Registry;

/// <summary>
/// A dictionary that is cheap to copy: a copy shares each shard until it changes it. It loads several times faster than an immutable
/// dictionary. A map must not change after it has been copied or published.
/// </summary>
internal sealed class SharedMap<TKey, TValue> : IEnumerable<KeyValuePair<TKey, TValue>>
    where TKey : notnull
    where TValue : class
{
    private const int Shards = 256;

    private readonly Dictionary<TKey, TValue>?[] _shards = new Dictionary<TKey, TValue>[Shards];
    private readonly BitArray _owned = new(Shards);

    public IEnumerable<TKey> Keys => this.Select(pair => pair.Key);

    /// <summary>Null stands for an absent key.</summary>
    public TValue? this[TKey key]
    {
        get => _shards[ShardOf(key)] is { } shard && shard.TryGetValue(key, out TValue? value) ? value : null;
        set
        {
            int at = ShardOf(key);
            if (!_owned[at])
            {
                (_shards[at], _owned[at]) = (new Dictionary<TKey, TValue>(_shards[at] ?? []), true);
            }
            if (value is null)
            {
                _shards[at]!.Remove(key);
            }
            else
            {
                _shards[at]![key] = value;
            }
        }
    }

    public bool ContainsKey(TKey key) => this[key] is not null;

    public SharedMap<TKey, TValue> Copy()
    {
        var copy = new SharedMap<TKey, TValue>();
        _shards.CopyTo(copy._shards, 0);
        return copy;
    }

    public IEnumerator<KeyValuePair<TKey, TValue>> GetEnumerator() =>
        _shards.OfType<Dictionary<TKey, TValue>>().SelectMany(shard => shard).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private static int ShardOf(TKey key) => key.GetHashCode() & (Shards - 1);
}
