namespace StreamCoord.Client;

/// <summary>A record with its deserialized key and value.</summary>
public readonly struct TypedRecord<TKey, TValue>
{
    internal TypedRecord(TKey? key, TValue? value, in ConsumedRecord record)
    {
        (Key, Value) = (key, value);
        Record = record;
    }

    /// <summary>The key; the type's default if the record has none.</summary>
    public TKey? Key { get; }

    /// <summary>The value; the type's default for a tombstone.</summary>
    public TValue? Value { get; }

    /// <summary>Whether the record has no value, which marks its key as deleted.</summary>
    public bool IsTombstone => Record.Value is null;

    /// <summary>The partition, offset, timestamp, headers and bytes.</summary>
    public ConsumedRecord Record { get; }
}
