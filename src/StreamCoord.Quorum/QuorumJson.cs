using System.Text.Json.Serialization;
using StreamCoord.Quorum.Discovery;
using StreamCoord.Quorum.Raft;
using StreamCoord.Quorum.Storage;

namespace StreamCoord.Quorum;

/// <summary>The file and wire format. Member names are part of it, and new members must have defaults.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    UseStringEnumConverter = true,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(QuorumFile.Header))]
[JsonSerializable(typeof(Save))]
[JsonSerializable(typeof(Envelope))]
[JsonSerializable(typeof(Hello))]
internal sealed partial class QuorumJson : JsonSerializerContext;
