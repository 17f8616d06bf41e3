using System.Buffers;

namespace StreamCoord.Processing;

/// <summary>
/// Serializes and deserializes keys or values. Must be safe for concurrent use, because all tasks of a process share one instance.
/// </summary>
/// <remarks>Equal keys must serialize to the same bytes, because partitioning, stores and compaction compare only bytes.</remarks>
/// <typeparam name="T">The serialized type. The serde is never called for a null key or value.</typeparam>
public interface ISerde<T>
{
    /// <summary>Appends the serialized value to the target.</summary>
    void Write(T value, IBufferWriter<byte> target);

    /// <summary>
    /// Deserializes a value. Any exception marks the record as unreadable.
    /// </summary>
    /// <param name="bytes">The complete serialized value. Valid only during the call.</param>
    T Read(ReadOnlySpan<byte> bytes);
}
