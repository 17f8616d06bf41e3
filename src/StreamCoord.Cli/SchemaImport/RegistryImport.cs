using System.Text.Json.Nodes;
using StreamCoord.Api;

namespace StreamCoord.Cli.SchemaImport;

/// <summary>Writes to a registry what it lacks of another. Only the scopes that change are in import mode meanwhile.</summary>
internal sealed class RegistryImport(ApiClient target, RegistryContents source, RegistryContents present, CancellationToken stop)
{
    private const string ImportMode = "IMPORT";

    // The target's modes right now.
    private readonly Dictionary<string, string?> _modes = new(present.Modes);

    private readonly HashSet<ListedVersion> _refused = [];

    /// <summary>A sentence for each version that was refused, or was stored but cannot be used.</summary>
    public List<string> Problems { get; } = [];

    public int RefusedCount => _refused.Count;

    /// <summary>Returns the number of versions added. After a failure, the target has its earlier modes.</summary>
    public async Task<int> RunAsync()
    {
        List<ListedVersion> ordered = ReferencesFirst();
        foreach (ListedVersion version in ordered)
        {
            await RequireNoConflictAsync(version);
        }
        List<ListedVersion> missing = ordered.FindAll(version => !present.Versions.ContainsKey(version.Key));
        RegistryContents final = present;
        try
        {
            foreach (ListedVersion version in missing)
            {
                await SetModeAsync(version.Subject, ImportMode);
                await AddAsync(version);
            }
            // Last, and referrers first, because only live versions can be referred to.
            foreach (
                ListedVersion version in ordered
                    .Except(_refused)
                    .Where(version => version.IsDeleted && present.Versions.GetValueOrDefault(version.Key) is not { IsDeleted: true })
                    .Reverse()
            )
            {
                await SetModeAsync(version.Subject, ImportMode);
                await SendAsync(version, RegistryApi.Relative.RemoveVersion(version.Subject, version.Number), null);
            }
            foreach (string scope in source.Scopes.Where(scope => !JsonNode.DeepEquals(source.Configs[scope], present.Configs[scope])))
            {
                await CopyConfigAsync(scope);
            }
            final = RefusedCount == 0 ? source : present;
            return missing.Count - RefusedCount;
        }
        finally
        {
            foreach (string scope in source.Scopes)
            {
                await SetModeAsync(scope, final.Modes[scope]);
            }
        }
    }

    private async Task AddAsync(ListedVersion version)
    {
        try
        {
            await SendAsync(version, RegistryApi.Relative.Register(version.Subject), version.Body);
        }
        catch (CliException refusal) when (refusal.ExitCode == ExitCodes.Refused)
        {
            _refused.Add(version);
            Problems.Add(refusal.Message);
            return;
        }
        if (await target.FindAsync(SchemaApi.Describe(version.Subject, version.Number), stop) is { Problem: { } problem })
        {
            Problems.Add($"Imported {version}, but its records cannot be decoded here. {problem}");
        }
    }

    private List<ListedVersion> ReferencesFirst()
    {
        List<ListedVersion> ordered = [];
        HashSet<(string, int)> done = [];
        List<ListedVersion> waiting = [.. source.Versions.Values];
        while (waiting.Count > 0)
        {
            foreach (ListedVersion version in waiting.Where(version => version.References.All(done.Contains)))
            {
                done.Add(version.Key);
                ordered.Add(version);
            }
            if (waiting.RemoveAll(version => done.Contains(version.Key)) == 0)
            {
                throw Refuse(waiting[0], "The source does not list all its references. Check the permissions of --from-user.");
            }
        }
        return ordered;
    }

    private async Task RequireNoConflictAsync(ListedVersion version)
    {
        if (present.Versions.GetValueOrDefault(version.Key) is not { } other)
        {
            return;
        }
        // The source may format the same schema differently, which only a lookup can tell.
        if (
            other.Id != version.Id
            || (
                !JsonNode.DeepEquals(other.Body["schema"], version.Body["schema"])
                && !JsonNode.DeepEquals(
                    other.Body["schema"],
                    (await SendAsync(version, RegistryApi.Relative.LookUp(version.Subject, deleted: true), version.Body))?["schema"]
                )
            )
        )
        {
            throw Refuse(version, $"This registry has another schema there, with id {other.Id}. Delete it permanently first.");
        }
    }

    private async Task CopyConfigAsync(string scope)
    {
        string name = RegistryContents.Shorten(scope);
        // A read-only scope refuses a config.
        await SetModeAsync(scope, ImportMode);
        if (present.Configs[scope] is not null)
        {
            await target.SendAsync(RegistryApi.Relative.ResetConfig(name), stop);
        }
        if (source.Configs[scope]?.DeepClone() is { } config)
        {
            config["compatibility"] = config["compatibilityLevel"]?.DeepClone();
            await target.SendAsync(RegistryApi.Relative.SetConfig(name), ApiClient.Json(config), stop);
        }
    }

    // Not cancelable, so that an interrupted import restores the modes.
    private async Task SetModeAsync(string scope, string? mode)
    {
        if (_modes[scope] != mode)
        {
            string name = RegistryContents.Shorten(scope);
            using HttpContent? body = mode is null ? null : ApiClient.Json(new JsonObject { ["mode"] = mode });
            await target.SendAsync(
                mode is null ? RegistryApi.Relative.ResetMode(name, force: true) : RegistryApi.Relative.SetMode(name, force: true),
                body,
                CancellationToken.None
            );
            _modes[scope] = mode;
        }
    }

    private async Task<JsonNode?> SendAsync(ListedVersion version, ApiRoute route, JsonNode? body)
    {
        try
        {
            return await target.SendAsync(route, body is null ? null : ApiClient.Json(body), stop);
        }
        catch (CliException refusal) when (refusal.ExitCode == ExitCodes.Refused)
        {
            throw Refuse(version, $"{refusal.Message} Check that no other schema here has this id or version, and repeat the import.");
        }
    }

    private static CliException Refuse(ListedVersion version, string reason) =>
        new(ExitCodes.Refused, $"Cannot import {version}. {reason}");
}
