using System.Text.Json.Nodes;
using StreamCoord.Api;

namespace StreamCoord.Cli.SchemaImport;

/// <summary>A version as a registry returns it, which is also the request that imports it.</summary>
internal sealed record ListedVersion(string Subject, int Number, bool IsDeleted, JsonNode Body)
{
    public (string Subject, int Number) Key => (Subject, Number);

    public int? Id => (int?)Body["id"];

    public IEnumerable<(string, int)> References =>
        (Body["references"]?.AsArray() ?? []).Select(reference =>
            (RegistryContents.Qualify((string)reference!["subject"]!, Subject), (int)reference["version"]!)
        );

    public override string ToString() => $"version {Number} of subject '{Body["subject"]}' (id {Id})";
}

/// <summary>
/// What a registry's HTTP API reveals. All names have the form <c>:.context:subject</c>. A scope is a subject or, without one, a context.
/// </summary>
internal sealed class RegistryContents
{
    public const string DefaultScope = ":.:";
    private const int PageSize = 1_000;

    public OrderedDictionary<(string, int), ListedVersion> Versions { get; } = [];

    public HashSet<string> Scopes { get; } = [DefaultScope, ":.__GLOBAL:"];

    public Dictionary<string, JsonNode?> Configs { get; } = [];

    /// <summary>Null for a scope that inherits its mode.</summary>
    public Dictionary<string, string?> Modes { get; } = [];

    public static string Qualify(string subject, string referrer = DefaultScope) =>
        subject is [':', '.', ..] ? subject : referrer[..(referrer.IndexOf(':', 1) + 1)] + subject;

    public static async Task<RegistryContents> ReadAsync(ApiClient registry, IEnumerable<string> moreScopes, CancellationToken stop)
    {
        var contents = new RegistryContents();
        string[] subjects = Values<string>(await registry.SendAsync(RegistryApi.Relative.Subjects(deleted: true), stop));
        string[] contexts = Values<string>(await registry.FindAsync(RegistryApi.Relative.Contexts(), stop));
        contents.Scopes.UnionWith([.. moreScopes, .. subjects.Select(name => Qualify(name)), .. contexts.Select(name => $":{name}:")]);
        foreach (string subject in subjects)
        {
            // A registry with contexts searches all of them for a short name. Other registries know only short names.
            await contents.ReadSubjectAsync(registry, contexts.Length > 1 ? Qualify(subject) : subject, stop);
        }
        await contents.ReadAliasesAsync(registry, subjects.Length, stop);
        foreach (string scope in contents.Scopes)
        {
            contents.Configs[scope] = await registry.FindAsync(RegistryApi.Relative.Config(Shorten(scope)), stop);
            string? mode = (string?)(await registry.FindAsync(RegistryApi.Relative.Mode(Shorten(scope)), stop))?["mode"];
            // Setting this mode would take the topic over from a registry that still writes it.
            contents.Modes[scope] = (scope, mode) is (DefaultScope, "READWRITE") ? null : mode;
        }
        return contents;
    }

    public static string Shorten(string scope) =>
        scope.StartsWith(DefaultScope, StringComparison.Ordinal) ? scope[DefaultScope.Length..] : scope;

    private static T[] Values<T>(JsonNode? list) => [.. (list?.AsArray() ?? []).GetValues<T>()];

    private async Task ReadSubjectAsync(ApiClient registry, string subject, CancellationToken stop)
    {
        HashSet<int> live = [.. Values<int>(await registry.FindAsync(RegistryApi.Relative.Versions(subject), stop))];
        int[] all = Values<int>(await registry.SendAsync(RegistryApi.Relative.Versions(subject, deleted: true), stop));
        if (!live.IsSupersetOf(all))
        {
            // A version that was registered between the two requests must not pass for deleted.
            live.UnionWith(Values<int>(await registry.FindAsync(RegistryApi.Relative.Versions(subject), stop)));
        }
        foreach (int number in all.Order())
        {
            var version = new ListedVersion(
                Qualify(subject),
                number,
                !live.Contains(number),
                await registry.SendAsync(RegistryApi.Relative.Version(subject, number, deleted: true), stop)
            );
            Versions[version.Key] =
                Qualify((string?)version.Body["subject"] ?? subject) == version.Subject
                    ? version
                    : throw new CliException(
                        ExitCodes.Refused,
                        $"An alias hides the versions of subject '{subject}' at {registry.Address}. Remove the alias for the import."
                    );
        }
    }

    private async Task ReadAliasesAsync(ApiClient registry, int subjectCount, CancellationToken stop)
    {
        for (int offset = 0; offset < subjectCount; offset += PageSize)
        {
            JsonNode? page = await registry.FindAsync(
                RegistryApi.Relative.Schemas(subjectPrefix: ":*:", offset, PageSize, aliases: true, latestOnly: true),
                stop
            );
            Scopes.UnionWith(
                (page?.AsArray() ?? []).SelectMany(schema => Values<string>(schema?["aliases"])).Select(name => Qualify(name))
            );
        }
    }
}
