using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace StreamCoord.Gateway.Http;

/// <summary>Says why a body does not match its model. The serializer's own messages speak of .NET's types. Pure.</summary>
internal static class Mismatch
{
    /// <summary>Returns null unless a member is unknown, missing, null, or JSON in place of text.</summary>
    public static GatewayError? Find(ReadOnlySpan<byte> json, JsonTypeInfo model)
    {
        try
        {
            return Find(JsonElement.Parse(json), model, "");
        }
        catch (Exception unreadable) when (unreadable is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    private static GatewayError? Find(JsonElement value, JsonTypeInfo model, string path) =>
        (model.Kind, value.ValueKind) switch
        {
            (JsonTypeInfoKind.Object, JsonValueKind.Object) => FindInObject(value, model, path),
            (JsonTypeInfoKind.Enumerable, JsonValueKind.Array) => value
                .EnumerateArray()
                .Select((item, index) => FindInValue(item, model.ElementType!, $"{path}[{index}]"))
                .FirstOrDefault(error => error is not null),
            _ => null,
        };

    private static GatewayError? FindInValue(JsonElement value, Type type, string path) =>
        value.ValueKind == JsonValueKind.Null ? GatewayErrors.Unprocessable($"Payload error. '{path}' must not be null.")
        : type == typeof(string) && value.ValueKind is JsonValueKind.Object or JsonValueKind.Array
            ? GatewayErrors.Unprocessable($"Payload error. '{path}' must be a string. To send JSON there, put it into one.")
        : Find(value, RequestModels.Options.GetTypeInfo(type), path);

    private static GatewayError? FindInObject(JsonElement value, JsonTypeInfo model, string path)
    {
        string prefix = path.Length == 0 ? "" : $"{path}.";
        foreach (JsonProperty given in value.EnumerateObject())
        {
            if (model.Properties.FirstOrDefault(known => given.NameEquals(known.Name)) is not { } member)
            {
                return UnknownNames.Refuse("member", prefix, given.Name, [.. model.Properties.Select(known => known.Name)]);
            }
            if (
                !(member.IsGetNullable && given.Value.ValueKind == JsonValueKind.Null)
                && FindInValue(given.Value, member.PropertyType, prefix + member.Name) is { } error
            )
            {
                return error;
            }
        }
        return model.Properties.FirstOrDefault(member => member.IsRequired && !value.TryGetProperty(member.Name, out _)) is { } missing
            ? GatewayErrors.Unprocessable($"Payload error. '{prefix}{missing.Name}' is required.")
            : null;
    }
}
