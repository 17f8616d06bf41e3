using StreamCoord.Api.Models;
using StreamCoord.Configuration;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Topics;

/// <summary>Parses config changes from requests. Durations and sizes can have units.</summary>
internal static class ConfigChanges
{
    /// <summary>Reads the new value of one config from the body.</summary>
    public static async Task<ConfigChange> ReadValueAsync(HttpContext context, string name) =>
        Of(name, (await JsonBody.ReadAsync<ConfigValueBody>(context)).Value);

    /// <summary>A null value restores the default.</summary>
    public static ConfigChange Of(string name, string? value) => new(name, value is null ? null : Units.Expand(name, value));

    /// <summary>Returns the configs of something new.</summary>
    public static Dictionary<string, string> Of(IEnumerable<KeyValuePair<string, string>>? configs) =>
        (configs ?? []).ToDictionary(config => config.Key, config => Units.Expand(config.Key, config.Value));

    /// <summary>Reads a list of changes from the body.</summary>
    /// <param name="context">The request.</param>
    /// <param name="require">Returns a config's name, or throws if the config is unknown.</param>
    public static async Task<(IReadOnlyList<ConfigChange> Changes, bool ValidateOnly)> ReadListAsync(
        HttpContext context,
        Func<string, string> require
    )
    {
        AlterConfigsBody body = await JsonBody.ReadAsync<AlterConfigsBody>(context);
        return ([.. body.Data.Select(operation => ChangeOf(operation, require))], body.ValidateOnly ?? false);
    }

    private static ConfigChange ChangeOf(ConfigOperationBody operation, Func<string, string> require)
    {
        if (operation.Name is not { Length: > 0 } name)
        {
            throw new RequestException(GatewayErrors.Unprocessable("Payload error. Each change needs a 'name'."));
        }
        string config = require(name);
        return operation.Operation switch
        {
            null or "SET" => Of(
                config,
                operation.Value
                    ?? throw new RequestException(
                        GatewayErrors.Unprocessable($"Payload error. The change of '{config}' needs a 'value', or the operation DELETE.")
                    )
            ),
            "DELETE" => new ConfigChange(config, null),
            _ => throw new RequestException(
                GatewayErrors.InvalidRequest($"The operation '{operation.Operation}' does not exist: use SET or DELETE.")
            ),
        };
    }
}
