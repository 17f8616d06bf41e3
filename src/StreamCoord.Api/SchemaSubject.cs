using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using StreamCoord.Api.Models;

namespace StreamCoord.Api;

/// <summary>Reads and changes one subject of the schema registry. The empty name stands for the registry's defaults.</summary>
public sealed class SchemaSubject(ApiClient api, string name, CancellationToken stop = default)
{
    /// <summary>The value of a setting that removes the subject's own.</summary>
    public const string Inherited = "default";

    private static readonly RegistryApi Registry = RegistryApi.OfSilo;

    /// <summary>The route of a <see cref="SchemaDetail"/>, by default of the latest version.</summary>
    public string PathOf(long? version = null) => Describe(version).Url;

    internal ApiRoute<SchemaDetail> Describe(long? version = null) => SchemaApi.Describe(name, version);

    /// <summary>Reads a reference of the form name=subject:version. Without a version, it is to the latest.</summary>
    /// <exception cref="FormatException">The text has no name.</exception>
    public static SchemaLink ParseReference(string text) =>
        text.Split('=', 2, StringSplitOptions.TrimEntries) is not [var imported, var target]
            ? throw new FormatException($"'{text}' is not a reference of the form name=subject:version.")
        : target.LastIndexOf(':') is > 0 and var colon && int.TryParse(target[(colon + 1)..], CultureInfo.InvariantCulture, out int version)
            ? new(imported, target[..colon], version)
        : new(imported, target, -1);

    /// <summary>Lists in plain words why a schema cannot be registered. Empty if it is compatible.</summary>
    public async Task<IReadOnlyList<string>> CheckAsync(string type, string text, IReadOnlyList<SchemaLink> references)
    {
        JsonNode verdict = await PostAsync(Registry.Check(name, verbose: true, plain: true), type, text, references);
        return [.. verdict["messages"]!.AsArray().GetValues<string>()];
    }

    /// <summary>Whether one of the subject's versions is this schema. False also if the schema is invalid.</summary>
    public async Task<bool> HasAsync(string type, string text, IReadOnlyList<SchemaLink> references)
    {
        using HttpRequestMessage request = Registry.LookUp(name).ToRequest(BodyOf(type, text, references));
        return await api.SendIfExistsAsync(request, stop, orIsInvalid: true);
    }

    /// <summary>Registers a schema unless the subject has it, and returns its id.</summary>
    public async Task<int> RegisterAsync(string type, string text, IReadOnlyList<SchemaLink> references) =>
        (int)(await PostAsync(Registry.Register(name), type, text, references))["id"]!;

    /// <summary>Returns the compatibility level and the mode that are in force.</summary>
    public async Task<(string Level, string Mode)> ReadSettingsAsync() =>
        (
            (string)(await api.SendAsync(Registry.Config(name, defaultToGlobal: true), stop))["compatibilityLevel"]!,
            (string)(await api.SendAsync(Registry.Mode(name, defaultToGlobal: true), stop))["mode"]!
        );

    /// <summary>Changes those of the two settings that are not null.</summary>
    public async Task ConfigureAsync(string? level, string? mode)
    {
        // A read-only subject refuses a new level.
        bool isLocking = mode?.StartsWith("READONLY", StringComparison.OrdinalIgnoreCase) == true;
        await (mode is null || isLocking ? Task.CompletedTask : SetModeAsync(mode));
        if (level is not null)
        {
            var config = new JsonObject { ["compatibility"] = level == Inherited ? null : level };
            await api.SendAsync(Registry.SetConfig(name), ApiClient.Json(config), stop);
        }
        await (isLocking ? SetModeAsync(mode!) : Task.CompletedTask);
    }

    private async Task SetModeAsync(string mode)
    {
        if (mode != Inherited)
        {
            await api.SendAsync(Registry.SetMode(name), ApiClient.Json(new JsonObject { ["mode"] = mode }), stop);
        }
        else if (await api.FindAsync(Registry.Mode(name), stop) is not null)
        {
            await api.SendAsync(Registry.ResetMode(name), stop);
        }
    }

    /// <summary>Deletes a version, or all. Only what is soft-deleted can be deleted permanently.</summary>
    public Task DeleteAsync(int? version, bool isPermanent) => api.SendAsync(Remove(version, isPermanent), stop);

    internal ApiRoute Remove(int? version, bool isPermanent) =>
        version is { } number ? Registry.RemoveVersion(name, number, isPermanent) : Registry.RemoveSubject(name, isPermanent);

    private static HttpContent BodyOf(string type, string text, IReadOnlyList<SchemaLink> references) =>
        ApiClient.Json(
            new JsonObject
            {
                ["schemaType"] = type,
                ["schema"] = text,
                ["references"] = JsonSerializer.SerializeToNode(references, ApiJson.Of<IReadOnlyList<SchemaLink>>()),
            }
        );

    private Task<JsonNode> PostAsync(ApiRoute route, string type, string text, IReadOnlyList<SchemaLink> references) =>
        api.SendAsync(route, BodyOf(type, text, references), stop);
}
