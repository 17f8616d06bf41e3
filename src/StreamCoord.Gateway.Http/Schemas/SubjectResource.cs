using System.Text.Json.Nodes;
using StreamCoord.Schemas.Registry;
using StreamCoord.Schemas.Writing;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Schemas;

/// <summary>The routes under <c>/subjects</c> and <c>/compatibility</c>. Rights apply to the subject that an alias leads to.</summary>
internal static class SubjectResource
{
    public static Task ListAsync(RegistryCall call) =>
        call.ReadAsync(state =>
        {
            string prefix = call.Prefix(SubjectNames.AnyContext);
            bool listsAll = call.Http.MayListAll();
            return call.ReplyAsync(
                state
                    .Subjects.Where(pair =>
                        SubjectNames.HasPrefix(pair.Key, prefix)
                        && call.Lists(pair.Value.All(version => version.Deleted))
                        && (listsAll || call.Http.MayRead(pair.Key))
                    )
                    .Select(pair => pair.Key)
                    .Order(StringComparer.Ordinal)
            );
        });

    public static Task ListVersionsAsync(RegistryCall call) =>
        call.ReadAsync(state =>
        {
            string subject = state.Get(Located(call, state), RegistryQueries.Latest, call.Lists(isDeleted: true)).Subject;
            return call.ReplyAsync(
                state.VersionsOf(subject).Where(version => call.Lists(version.Deleted)).Select(version => version.Version)
            );
        });

    public static Task GetVersionAsync(RegistryCall call) =>
        call.ReadAsync(state =>
        {
            string? part = call.Path.ElementAtOrDefault(4);
            SchemaVersion version = state.Get(
                Located(call, state),
                call.Version(3),
                call.IncludesDeleted || (part == "referencedby" && call.Version(3) > 0)
            );
            return part switch
            {
                null => call.ReplyAsync(state, version),
                "schema" => call.ReplyTextAsync(state, version),
                _ => call.ReplyAsync(
                    state
                        .Links()
                        .Where(link => link.Target == (version.Subject, version.Version) && call.Lists(link.Referrer.Deleted))
                        .Select(link => link.Referrer.Id)
                        .Distinct()
                        .Order()
                ),
            };
        });

    public static Task FindByMetadataAsync(RegistryCall call) =>
        FindAsync(call, (state, subject) =>
            Array.FindLast(state.VersionsOf(subject), version =>
                call.Lists(version.Deleted)
                && call.Http.Request.Query["key"]
                    .Zip(call.Http.Request.Query["value"])
                    .All(pair => version.Metadata?.Find(pair.First!) == pair.Second)
            )
        );

    public static async Task LookUpAsync(RegistryCall call)
    {
        SchemaRequest request = await call.ReadBodyAsync(RegistryJson.Default.SchemaRequest);
        await FindAsync(call, async (state, subject) =>
        {
            using ParserMemory? memory = await ParserMemory.TakeAsync(call.Http, call.Parser, state, subject, request);
            return Parse(call, state, subject, request, isNew: false).FindMatches(call.IncludesDeleted).FirstOrDefault();
        });
    }

    public static async Task CheckAsync(RegistryCall call)
    {
        SchemaRequest request = await call.ReadBodyAsync(RegistryJson.Default.SchemaRequest);
        await call.ReadAsync(async state =>
        {
            string subject = call.Http.RequireSubject(AclOperation.Read, state.FollowAlias(call.Qualify(call.Path[2])));
            int? number = call.Path.Length > 4 ? call.Version(4) : null;
            SchemaVersion? against = number is null ? null : state.Find(subject, number.Value);
            if (number > 0 && against is null)
            {
                throw new RegistryException(RegistryError.VersionNotFound, $"Version {number} not found.");
            }
            using ParserMemory? memory = await ParserMemory.TakeAsync(call.Http, call.Parser, state, subject, request);
            IReadOnlyList<string> problems = Parse(call, state, subject, request, isNew: true).FindProblems(against, call.Flag("plain"));
            var verdict = new JsonObject { ["is_compatible"] = problems.Count == 0 };
            if (call.Flag("verbose"))
            {
                verdict["messages"] = new JsonArray([.. problems.Select(problem => (JsonNode)problem)]);
            }
            await call.ReplyAsync(verdict);
        });
    }

    public static async Task RegisterAsync(RegistryCall call)
    {
        SchemaRequest request = await call.ReadBodyAsync(RegistryJson.Default.SchemaRequest);
        await call.ReadAsync(state => RegisterAsync(call, state, Target(call, state, AclOperation.Write), request));
    }

    public static async Task TagAsync(RegistryCall call)
    {
        TagRequest edit = await call.ReadBodyAsync(RegistryJson.Default.TagRequest);
        RegistryState state = await call.Services.Registry.SyncAsync();
        string subject = Target(call, state, AclOperation.Write);
        await RegisterAsync(call, state, subject, edit.ApplyTo(state.Get(subject, call.Version(3))));
    }

    public static async Task DeleteAsync(RegistryCall call)
    {
        RegistryState state = await call.Services.Registry.SyncAsync();
        var delete = new Delete(
            Target(call, state, AclOperation.Delete),
            call.Path.Length > 2 ? call.Version(3) : null,
            call.Flag("permanent")
        );
        Outcome outcome = await call.WriteAsync(delete, delete.IsPermanent ? "Deleted" : "SoftDeleted", done =>
            $"versions={done.Deleted![0]} to {done.Deleted[^1]}"
        );
        await (delete.Version is null ? call.ReplyAsync(outcome.Deleted!) : call.ReplyAsync(outcome.Deleted![0]));
    }

    private static async Task RegisterAsync(RegistryCall call, RegistryState state, string subject, SchemaRequest request)
    {
        call.Http.RequireReferences(subject, request);
        using ParserMemory? memory = await ParserMemory.TakeAsync(call.Http, call.Parser, state, subject, request);
        var register = new Register(subject, request, call.Flag("normalize"));
        SchemaVersion version = register.FindRegistered(state, call.Parser)
            ?? (
                await call.WriteAsync(register, "Registered", done => $"version={done.Registered!.Version} id={done.Registered.Id}")
            ).Registered!;
        await call.ReplyAsync(state, version, SchemaView.Registered);
    }

    private static Task FindAsync(RegistryCall call, Func<RegistryState, string, SchemaVersion?> find) =>
        FindAsync(call, (state, subject) => Task.FromResult(find(state, subject)));

    private static Task FindAsync(RegistryCall call, Func<RegistryState, string, Task<SchemaVersion?>> find) =>
        call.ReadAsync(async state =>
        {
            string subject = state.Get(Located(call, state), RegistryQueries.Latest, call.IncludesDeleted).Subject;
            await call.ReplyAsync(
                state,
                await find(state, subject)
                    ?? throw new RegistryException(RegistryError.SchemaNotFound, $"Schema not found in subject '{subject}'.")
            );
        });

    private static Draft Parse(RegistryCall call, RegistryState state, string subject, SchemaRequest request, bool isNew)
    {
        call.Http.RequireReferences(subject, request);
        return new Draft(state, call.Parser, subject, request, call.Flag("normalize"), isNew);
    }

    private static string Target(RegistryCall call, RegistryState state, AclOperation operation) =>
        call.Http.RequireSubject(operation, state.FollowAlias(call.Qualify(call.Path[1])));

    private static string Located(RegistryCall call, RegistryState state)
    {
        string subject = state.FollowAlias(call.Qualify(call.Path[1]));
        return call.Http.RequireSubject(
            AclOperation.Read,
            call.Context is null && !SubjectNames.IsQualified(call.Path[1]) ? state.Locate(subject) : subject
        );
    }
}
