using System.Text.Json;
using StreamCoord.Client.Objects;
using StreamCoord.EventSourcing.Journals;

namespace StreamCoord.EventSourcing;

/// <summary>Stores events as JSON. Safe for concurrent use.</summary>
/// <param name="options">
/// The format, which is used unchecked. The default has camel-case names and public fields, and throws
/// <see cref="NotSupportedException"/> for an event that would not come back as it is. It also refuses a stored event with a
/// property that seems to have been renamed.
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
        (options is null ? ReadChecked(value, type) : JsonSerializer.Deserialize(value, type, options))
        ?? throw new JsonException("The event is null.");

    private static object? ReadChecked(ReadOnlySpan<byte> value, Type type)
    {
        object? read = ObjectJson.Web.Read(value, type);
        var reader = new Utf8JsonReader(value);
        using var stored = JsonDocument.ParseValue(ref reader);
        return RenamedProperties.Find(stored.RootElement, ObjectJson.Web.Options.GetTypeInfo(type)) is { } problem
            ? throw new RenamedPropertyException(problem)
            : read;
    }
}
