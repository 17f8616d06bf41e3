using System.Text.Json.Serialization;

namespace StreamCoord.Silo.Data;

/// <summary>JSON serialization for the silo's files in the data directory.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(DirectoryIdentity))]
[JsonSerializable(typeof(Dictionary<string, string>))]
internal sealed partial class DataJson : JsonSerializerContext;
