using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using StreamCoord.Schemas.Registry;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Schemas;

/// <summary>The routes under <c>/schemas</c>.</summary>
internal static class SchemaResource
{
    private const int ListedMax = 1_000;

    public static Task GetAsync(RegistryCall call) => FindAsync(call, (state, version) => call.ReplyAsync(state, version, SchemaView.ById));

    public static Task GetTextAsync(RegistryCall call) => FindAsync(call, call.ReplyTextAsync);

    public static Task ListUsesAsync(RegistryCall call) =>
        call.ReadAsync(state =>
        {
            SchemaVersion found = Get(call, state);
            IEnumerable<SchemaVersion> uses = Sorted(
                state.WithId(found.Context, found.Id).Where(use => call.Lists(use.Deleted) && call.Http.MayRead(use.Subject))
            );
            return call.Path[3] == "subjects"
                ? call.ReplyAsync(uses.Select(use => use.Subject).Distinct())
                : call.ReplyAsync(uses.Select(use => new JsonObject { ["subject"] = use.Subject, ["version"] = use.Version }));
        });

    public static Task ListIdsAsync(RegistryCall call) =>
        call.ReadAsync(state =>
            call.ReplyAsync(
                state
                    .WithGuid(Get(call, state).Guid)
                    .Where(use => call.Http.MayRead(use.Subject))
                    .DistinctBy(use => (use.Context, use.Id))
                    .Select(use => new JsonObject { ["context"] = use.Context, ["id"] = use.Id })
            )
        );

    public static Task ListAsync(RegistryCall call) =>
        call.ReadAsync(state =>
            JsonReply.StreamAsync(call.Http, json => WriteAll(call, state, json), RegistryFormat.TypeFor(call.Http.Request))
        );

    private static IEnumerable<SchemaVersion> WriteAll(RegistryCall call, RegistryState state, Utf8JsonWriter json)
    {
        string prefix = call.Prefix("");
        ILookup<string, string> aliases = state
            .Configs.Where(pair =>
                pair.Value.Alias is not null
                && call.Flag("aliases")
                && call.Http.MayRead(pair.Key)
                && SubjectNames.HasPrefix(pair.Key, prefix)
            )
            .ToLookup(pair => state.FollowAlias(pair.Key), pair => pair.Key);
        IEnumerable<SchemaVersion> listed = state
            .Subjects.Where(pair => (SubjectNames.HasPrefix(pair.Key, prefix) || aliases.Contains(pair.Key)) && call.Http.MayRead(pair.Key))
            .SelectMany(pair =>
                pair.Value.Where(version => call.Lists(version.Deleted)).TakeLast(call.Flag("latestOnly") ? 1 : int.MaxValue)
            );
        IEnumerable<SchemaVersion> page = call.Page(Sorted(listed), ListedMax);
        json.WriteStartArray();
        foreach (SchemaVersion version in page)
        {
            call.Write(json, state, version, SchemaView.Version, [.. aliases[version.Subject]]);
            yield return version;
        }
        json.WriteEndArray();
    }

    private static IEnumerable<SchemaVersion> Sorted(IEnumerable<SchemaVersion> versions) =>
        versions.OrderBy(version => version.Subject, StringComparer.Ordinal).ThenBy(version => version.Version);

    // An id never changes its meaning, so a hit needs no sync. But a subject that lacks the id may have just been given it in its context.
    private static Task FindAsync(RegistryCall call, Func<RegistryState, SchemaVersion, Task> answer)
    {
        RegistryState known = call.Services.Registry.Current;
        return
            Find(call, known) is { } version
            && (call.Text("subject") is not { } subject || call.Qualify(subject) == version.Subject)
            && call.Http.MayRead(version.Subject)
            && !version.Deleted
            && !call.Flag("fetchMaxId")
            ? answer(known, version)
            : call.ReadAsync(state => answer(state, Get(call, state)));
    }

    private static SchemaVersion? Find(RegistryCall call, RegistryState state) =>
        call.Path[1] switch
        {
            "guids" when Guid.TryParse(call.Path[2], out Guid guid) => state.WithGuid(guid).FirstOrDefault(),
            "ids" when int.TryParse(call.Path[2], CultureInfo.InvariantCulture, out int id) => state.FindById(
                id,
                (call.Text("subject") ?? call.Context) is null ? null : state.FollowAlias(call.Qualify(call.Text("subject") ?? ""))
            ),
            _ => null,
        };

    // The right to read any one of the schema's subjects is enough.
    private static SchemaVersion Get(RegistryCall call, RegistryState state)
    {
        SchemaVersion found = Find(call, state)
            ?? throw new RegistryException(RegistryError.SchemaNotFound, $"Schema {call.Path[2]} not found.");
        IEnumerable<SchemaVersion> uses = call.Path[1] == "guids" ? state.WithGuid(found.Guid) : state.WithId(found.Context, found.Id);
        found = uses.Prepend(found).FirstOrDefault(use => call.Http.MayRead(use.Subject), found);
        call.Http.RequireSubject(AclOperation.Read, found.Subject, shownAs: $"schema {call.Path[2]}");
        return found;
    }
}
