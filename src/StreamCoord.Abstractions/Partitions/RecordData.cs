using System.Buffers;

namespace StreamCoord.Partitions;

/// <summary>
/// A sequence of whole v2 record batches, in their disk and wire format. Passed by reference within a silo and serialized once between
/// silos.
/// </summary>
/// <remarks>
/// Owns its memory. A caller that receives it from a grain must call <see cref="Dispose"/> after the last use of <see cref="Bytes"/>;
/// otherwise the pool only loses a buffer. After passing it to <see cref="IPartitionGrain.Append"/>, do not use it until the reply arrives:
/// the leader writes each batch's base offset and leader epoch in place. Not thread-safe.
/// </remarks>
[GenerateSerializer, Immutable, Alias("StreamCoord.RecordData")]
public sealed class RecordData : IDisposable
{
    [NonSerialized]
    private IMemoryOwner<byte>? _owner;

    [NonSerialized]
    private volatile Sends _sends;

    /// <summary>Wraps memory that the garbage collector owns.</summary>
    public RecordData(Memory<byte> bytes) => Bytes = bytes;

    /// <summary>Wraps the start of a pooled buffer and takes ownership of it.</summary>
    public RecordData(IMemoryOwner<byte> owner, int sizeBytes)
    {
        _owner = owner;
        Bytes = owner.Memory[..sizeBytes];
    }

    /// <summary>Wraps a slice of a pooled buffer and takes ownership of it.</summary>
    public RecordData(IMemoryOwner<byte> owner, int startBytes, int sizeBytes)
    {
        _owner = owner;
        Bytes = owner.Memory.Slice(startBytes, sizeBytes);
    }

    /// <summary>No batches at all.</summary>
    public static RecordData Empty { get; } = new(Memory<byte>.Empty);

    /// <summary>The batches.</summary>
    [field: NonSerialized]
    public Memory<byte> Bytes { get; private set; }

    /// <summary>For the serializer, which reads it each time that Orleans writes the message to a connection.</summary>
    [Id(0)]
    internal Memory<byte> SentBytes
    {
        get =>
            Interlocked.CompareExchange(ref _sends, Sends.NoMore, Sends.One) == Sends.NoMore
                ? throw new OrleansException("A connection broke while the records were sent. They may have arrived.")
                : Bytes;
        set => Bytes = value;
    }

    /// <summary>Returns the memory to its pool. Idempotent.</summary>
    public void Dispose()
    {
        IMemoryOwner<byte>? owner = Interlocked.Exchange(ref _owner, null);
        if (owner is not null)
        {
            Bytes = default;
            owner.Dispose();
        }
    }

    /// <summary>
    /// Orleans sends an app's call again if a connection breaks, and a later leader could accept what an earlier one has stored or refused.
    /// After this, a second copy of the next call fails in the app instead, like a lost response.
    /// </summary>
    internal void SendOnlyOnce() => _sends = Sends.One;

    /// <summary>Ends <see cref="SendOnlyOnce"/>. An embedded app shares this object with its silo, which may try several leaders.</summary>
    internal void Arrive() => _sends = Sends.Any;

    /// <summary>Leaves the memory to the garbage collector, because an abandoned write may still use it.</summary>
    internal void KeepFromPool() => Volatile.Write(ref _owner, null);

    private enum Sends
    {
        Any,
        One,
        NoMore,
    }
}
