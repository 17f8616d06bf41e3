using System.Text.Json.Serialization;
using StreamCoord.Schemas.Writing;

namespace StreamCoord.Schemas.Registry;

/// <summary>The JSON of requests, of the topic's records, and of calls between silos.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    NumberHandling = JsonNumberHandling.AllowReadingFromString
)]
[JsonSerializable(typeof(RecordKey))]
[JsonSerializable(typeof(RecordValue))]
[JsonSerializable(typeof(TagRequest))]
[JsonSerializable(typeof(Command))]
[JsonSerializable(typeof(Outcome))]
internal sealed partial class RegistryJson : JsonSerializerContext;
