using System.Text.Json;

namespace StreamCoord.EventSourcing;

/// <summary>Stores events as JSON. Safe for concurrent use.</summary>
/// <param name="options">The format; null for <see cref="JsonSerializerOptions.Web"/>.</param>
public sealed class JsonEventSerializer(JsonSerializerOptions? options = null) : IEventSerializer
{
    private readonly JsonSerializerOptions _options = options ?? JsonSerializerOptions.Web;

    /// <inheritdoc/>
    public byte[] Serialize(object value) => JsonSerializer.SerializeToUtf8Bytes(value, value.GetType(), _options);

    /// <inheritdoc/>
    public object Deserialize(ReadOnlySpan<byte> value, Type type) =>
        JsonSerializer.Deserialize(value, type, _options) ?? throw new JsonException("The event is null.");
}
