using System.Text.Json;

namespace StreamCoord.Security;

/// <summary>Reads the roles in a verified token. Pure.</summary>
public static class RoleClaim
{
    /// <summary>Returns the roles as principals, or null if there are none.</summary>
    /// <param name="claims">The token's payload.</param>
    /// <param name="name">A claim, or a path to one with dots, such as Keycloak's <c>realm_access.roles</c>.</param>
    /// <exception cref="SaslException">There are too many. Leaving some out could let the user pass an ACL that denies one.</exception>
    public static IReadOnlySet<string>? Read(JsonElement claims, string name)
    {
        IEnumerable<string> names = Find(claims, name) switch
        {
            { ValueKind: JsonValueKind.Array } list => list.EnumerateArray()
                .Where(each => each.ValueKind == JsonValueKind.String)
                .Select(each => each.GetString()!),
            { ValueKind: JsonValueKind.String } text => name is "scope" or "scp" ? text.GetString()!.Split(' ') : [text.GetString()!],
            _ => [],
        };
        HashSet<string> roles = [.. names.Where(role => role.Length > 0).Select(role => Role.Prefix + role)];
        return roles.Count > Role.CountMax
                ? throw new SaslException($"The token has {roles.Count} roles in '{name}'. Let the provider send at most {Role.CountMax}.")
            : roles.Count > 0 ? roles
            : null;
    }

    // A claim's own name can have dots, as a URL does.
    private static JsonElement Find(JsonElement claims, string name) =>
        claims.ValueKind != JsonValueKind.Object ? default
        : claims.TryGetProperty(name, out JsonElement value) ? value
        : name.Split('.', 2) is [var first, var rest] && claims.TryGetProperty(first, out JsonElement inner) ? Find(inner, rest)
        : default;
}
