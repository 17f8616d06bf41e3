using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using StreamCoord.Client.Objects;

namespace StreamCoord.Processing.Serialization;

/// <summary>JSON in UTF-8 that refuses an object which would not come back as it is. Safe for concurrent use.</summary>
internal sealed class ObjectSerde<T>(ObjectJson format) : ICheckedSerde<T>
{
    private readonly Lazy<(JsonTypeInfo<T> Contract, Func<object?, bool>? IsPlain)> _type = new(() =>
    {
        format.Options.MakeReadOnly();
        JsonTypeInfo<T> contract = format.Options.GetTypeInfo<T>();
        return (contract, PlainData.TestOf(contract));
    });

    // Set by the first read. Concurrent ones may each create it.
    private JsonMembers? _members;

    /// <summary>What the serializer writes in place of half a surrogate pair.</summary>
    private static ReadOnlySpan<byte> Replacement => @"\uFFFD"u8;

    public void Write(T value, IBufferWriter<byte> target)
    {
        (JsonTypeInfo<T> contract, Func<object?, bool>? isPlain) = _type.Value;
        byte[]? json = isPlain?.Invoke(value) == true ? JsonSerializer.SerializeToUtf8Bytes(value, contract) : null;
        target.Write(json is not null && json.AsSpan().IndexOf(Replacement) < 0 ? json : format.Write(value));
    }

    public T Read(ReadOnlySpan<byte> bytes)
    {
        T value = ReadUnchecked(bytes);
        (_members ??= format.MembersOf(typeof(T))).RequireShared(JsonBytes.Unwrap(bytes));
        return value;
    }

    public T ReadUnchecked(ReadOnlySpan<byte> bytes) =>
        format.Read<T>(JsonBytes.Unwrap(bytes)) ?? throw new FormatException("It is the JSON value null.");

    /// <summary>Returns why the serializer cannot create the type at all, or null.</summary>
    public string? FindReadObstacle()
    {
        try
        {
            _ = _type.Value.Contract is { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null } ? format.Read<T>("{}"u8) : default;
            return null;
        }
#pragma warning disable CA1031 // The type's own code may refuse an empty object in any way.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            return failure is InvalidOperationException or NotSupportedException && failure.Source == typeof(JsonSerializer).Namespace
                ? failure.Message
                : null;
        }
    }
}
