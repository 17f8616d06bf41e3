using System.Collections;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using StreamCoord.Api;

namespace StreamCoord.Gateway.Http;

/// <summary>
/// Parses a request as its model. Clients read responses leniently, so that a newer silo can add members. A request is read strictly,
/// because a misspelt member would otherwise become a default. Pure.
/// </summary>
internal static class RequestModels
{
    // An item of three bytes can become an object of a hundred, so the size of a body does not bound its memory.
    private const int ItemsMaxDefault = 100_000;

    public static JsonSerializerOptions Options { get; } =
        new(ApiJson.Default.Options)
        {
            UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
            AllowDuplicateProperties = false,
            RespectNullableAnnotations = true,
            Converters = { new EmbeddedJson() },
            TypeInfoResolver = ApiJson.Default.WithAddedModifier(Tighten),
        };

    /// <summary>Returns null for the JSON value null.</summary>
    /// <param name="json">The body.</param>
    /// <param name="itemsMax">The length of the longest list that the route's own limit may allow.</param>
    /// <exception cref="RequestException">The body is not JSON, or does not match the model.</exception>
    public static T? Parse<T>(ReadOnlySpan<byte> json, int itemsMax = 0)
    {
        json = StrictText.WithoutMark(json);
        JsonTypeInfo<T> model = Options.GetTypeInfo<T>();
        try
        {
            RequireFewItems(json, Math.Max(itemsMax, ItemsMaxDefault));
            return JsonSerializer.Deserialize(json, model);
        }
        catch (JsonException failure)
        {
            throw new RequestException(Mismatch.Find(json, model) ?? FailureTranslation.InvalidJson(failure));
        }
    }

    private static void RequireFewItems(ReadOnlySpan<byte> json, int itemsMax)
    {
        var reader = new Utf8JsonReader(json);
        int items = 0;
        while (json.Length > itemsMax && reader.Read())
        {
            items = reader.CurrentDepth < 2 ? 0 : items + (reader is { CurrentDepth: 2, TokenType: JsonTokenType.StartObject } ? 1 : 0);
            if (items > itemsMax)
            {
                throw new RequestException(GatewayErrors.TooLarge($"A list has more than {itemsMax} items. Send less at a time."));
            }
        }
    }

    private static void Tighten(JsonTypeInfo model)
    {
        foreach (JsonPropertyInfo member in model.Properties)
        {
            member.IsRequired = member.AssociatedParameter is { IsNullable: false, HasDefaultValue: false, IsMemberInitializer: false };
        }
        if (model is { Kind: JsonTypeInfoKind.Enumerable, ElementType.IsValueType: false })
        {
            model.OnDeserialized = list =>
            {
                if (((IEnumerable)list).Cast<object?>().Contains(null))
                {
                    throw new JsonException("A list has null as an item.");
                }
            };
        }
    }

    /// <summary>A record's JSON is the client's data. As in Confluent's proxy, it may repeat a name.</summary>
    private sealed class EmbeddedJson : JsonConverter<JsonElement>
    {
        public override JsonElement Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonElement.ParseValue(ref reader);

        public override void Write(Utf8JsonWriter writer, JsonElement value, JsonSerializerOptions options) => value.WriteTo(writer);
    }
}
