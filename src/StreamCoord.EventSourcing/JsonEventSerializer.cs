using System.Text.Json;
using StreamCoord.Client.Objects;

namespace StreamCoord.EventSourcing;

/// <summary>Stores events as JSON. Safe for concurrent use.</summary>
/// <param name="options">
/// The format, which is used unchecked. The default has camel-case names and public fields, and throws
/// <see cref="NotSupportedException"/> for an event that would not come back as it is.
/// </param>
public sealed class JsonEventSerializer(JsonSerializerOptions? options = null) : IEventSerializer
{
    /// <inheritdoc/>
    public byte[] Serialize(object value) =>
        options is null
            ? ObjectJson.Web.Write(value, value.GetType())
            : JsonSerializer.SerializeToUtf8Bytes(value, value.GetType(), options);

    /// <inheritdoc/>
    public object Deserialize(ReadOnlySpan<byte> value, Type type) =>
        (options is null ? ObjectJson.Web.Read(value, type) : JsonSerializer.Deserialize(value, type, options))
        ?? throw new JsonException("The event is null.");
}
