using System.Globalization;
using System.Text.Json;

namespace StreamCoord.Security;

/// <summary>A token that a provider has granted to this silo. <c>ToString</c> does not reveal it.</summary>
/// <param name="Text">The token, which is printable ASCII.</param>
/// <param name="Lifetime">How long it is valid.</param>
public sealed record AccessToken(string Text, TimeSpan Lifetime)
{
    // Providers may omit the lifetime. None of the common ones grants less.
    private const int AssumedSeconds = 60;

    /// <summary>Reads a token endpoint's response (RFC 6749, section 5). Pure.</summary>
    /// <exception cref="SaslException">It has no token. The message does not quote it, because the caller chose the endpoint.</exception>
    public static AccessToken Read(int status, ReadOnlySpan<byte> body)
    {
        JsonElement response = Parse(body);
        if (status != 200 || Field(response, "access_token") is not { Length: > 0 } text || text.Any(each => each is < '!' or > '~'))
        {
            throw new SaslException($"It responded with status {status}{Explain(status, Field(response, "error"))}");
        }
        bool isStated = int.TryParse(Field(response, "expires_in"), NumberStyles.None, CultureInfo.InvariantCulture, out int seconds);
        return new(text, TimeSpan.FromSeconds(isStated && seconds > 0 ? seconds : AssumedSeconds));
    }

    /// <inheritdoc/>
    public override string ToString() => nameof(AccessToken);

    private static JsonElement Parse(ReadOnlySpan<byte> body)
    {
        try
        {
            return JsonElement.Parse(body);
        }
        catch (JsonException)
        {
            return default;
        }
    }

    // Some providers send the lifetime as a string.
    private static string? Field(JsonElement response, string name)
    {
        try
        {
            return
                response.ValueKind == JsonValueKind.Object
                && response.TryGetProperty(name, out JsonElement value)
                && value.ValueKind is JsonValueKind.String or JsonValueKind.Number
                ? value.ToString()
                : null;
        }
        catch (InvalidOperationException)
        {
            // The string is not valid Unicode.
            return null;
        }
    }

    private static string Explain(int status, string? error) =>
        error switch
        {
            "invalid_client" or "invalid_grant" => $" and {error}. Check the client id and the secret.",
            "unauthorized_client" or "unsupported_grant_type" => $" and {error}. Allow the client the grant client_credentials.",
            "invalid_scope" or "invalid_request" => $" and {error}. Check the scope.",
            _ when status is 401 or 403 => ". Check the client id and the secret.",
            _ when status is 429 or >= 500 => ". Check the provider.",
            _ => ", and without a token. Check the URL. Redirects are not followed.",
        };
}
