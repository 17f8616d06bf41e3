using System.Text.Json.Serialization;

namespace StreamCoord.Gateway.Http.Security;

/// <summary>The body of PUT on a user.</summary>
internal sealed record PasswordBody(string? Password);

/// <summary>The JSON serializer context for this body.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(PasswordBody))]
internal sealed partial class UserRequestJson : JsonSerializerContext;
