using System.Buffers;
using StreamCoord.Client.Objects;

namespace StreamCoord.Processing.Serialization;

/// <summary>JSON in UTF-8 that refuses an object which would not come back as it is. Safe for concurrent use.</summary>
internal sealed class ObjectSerde<T>(ObjectJson format) : ISerde<T>
{
    public void Write(T value, IBufferWriter<byte> target) => target.Write(format.Write(value));

    public T Read(ReadOnlySpan<byte> bytes) => format.Read<T>(bytes) ?? throw new FormatException("It is the JSON value null.");
}
