using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using StreamCoord.Schemas.Registry;
using StreamCoord.Schemas.Writing;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Schemas;

/// <summary>The routes under <c>/config</c>, <c>/mode</c>, <c>/contexts</c> and <c>/v1/metadata</c>.</summary>
internal static class SettingsResource
{
    public static Task GetConfigAsync(RegistryCall call) =>
        call.ReadAsync(state =>
        {
            string scope = Scope(call, AclOperation.DescribeConfigs);
            SubjectConfig inForce = state.ConfigOf(scope, call.Parser.Options);
            SubjectConfig config =
                Inherits(call) ? inForce
                : state.Configs.GetValueOrDefault(scope) is { } own ? own with { CompatibilityLevel = inForce.CompatibilityLevel }
                : throw new RegistryException(
                    RegistryError.NoSubjectConfig,
                    $"Subject '{scope}' has no config of its own. Add defaultToGlobal=true."
                );
            return call.ReplyAsync(config.ToJson());
        });

    public static async Task PutConfigAsync(RegistryCall call)
    {
        string scope = Scope(call, AclOperation.AlterConfigs);
        Dictionary<string, JsonElement> fields = await call.ReadBodyAsync(RegistryJson.Default.DictionaryStringJsonElement);
        // Reports fields of the wrong type here, and not on the writer's silo.
        new SubjectConfig().Update(fields);
        Outcome outcome = await call.WriteAsync(new SetConfig(scope, fields), "Configured", done =>
            $"compatibility={done.Config!.CompatibilityLevel}"
        );
        JsonObject reply = (outcome.Config! with { CompatibilityLevel = null }).ToJson();
        if (outcome.Config.CompatibilityLevel is { } level)
        {
            reply.Insert(0, "compatibility", level);
        }
        await call.ReplyAsync(reply);
    }

    public static async Task DeleteConfigAsync(RegistryCall call)
    {
        Outcome outcome = await call.WriteAsync(new SetConfig(Scope(call, AclOperation.AlterConfigs), null), "Configured", _ =>
            "config=inherited"
        );
        await call.ReplyAsync(outcome.Config!.ToJson());
    }

    public static Task GetModeAsync(RegistryCall call) =>
        call.ReadAsync(state =>
        {
            string scope = Scope(call, AclOperation.DescribeConfigs);
            string mode = Inherits(call)
                ? (state.HasOtherWriter ? Modes.ReadOnly : state.ModeOf(scope))
                : state.Modes.GetValueOrDefault(scope)
                    ?? throw new RegistryException(
                        RegistryError.NoSubjectMode,
                        $"Subject '{scope}' has no mode of its own. Add defaultToGlobal=true."
                    );
            return call.ReplyAsync(new JsonObject { ["mode"] = mode });
        });

    public static async Task ChangeModeAsync(RegistryCall call)
    {
        string scope = Scope(call, AclOperation.AlterConfigs);
        string? mode = HttpMethods.IsPut(call.Http.Request.Method)
            ? Modes.Parse((await call.ReadBodyAsync(RegistryJson.Default.RecordValue)).Mode)
            : null;
        Command command = mode is null ? new DeleteMode(scope, call.Flag("recursive")) : new SetMode(scope, mode, call.Flag("force"));
        if (mode == Modes.Import)
        {
            // Imports choose ids, which all subjects share.
            call.Http.RequireSubject(AclOperation.AlterConfigs, SubjectNames.DefaultScope);
        }
        Outcome outcome = await call.WriteAsync(command, "Configured", _ => $"mode={mode ?? "inherited"}");
        await call.ReplyAsync(new JsonObject { ["mode"] = outcome.Mode });
    }

    public static Task ListContextsAsync(RegistryCall call) =>
        call.ReadAsync(state =>
        {
            HashSet<string> readable =
            [
                SubjectNames.DefaultContext,
                .. state.Subjects.Keys.Where(call.Http.MayRead).Select(SubjectNames.ContextOf),
            ];
            string prefix = SubjectNames.ParseContext(call.Text("contextPrefix") ?? "");
            return call.ReplyAsync(
                state.Contexts.Where(context =>
                    context.StartsWith(prefix, StringComparison.Ordinal)
                    && (readable.Contains(context) || call.Http.MayRead(SubjectNames.DefaultScope))
                )
            );
        });

    public static async Task DeleteContextAsync(RegistryCall call)
    {
        string scope = call.Http.RequireSubject(AclOperation.Delete, $":{SubjectNames.ParseContext(call.Path[1]).Split(':')[0]}:");
        await call.WriteAsync(new DeleteContext(scope), "Deleted", _ => null);
        call.Http.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    public static Task DescribeServerAsync(RegistryCall call)
    {
        string[] build = typeof(SettingsResource)
            .Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!
            .InformationalVersion.Split('+');
        var clusters = new JsonObject
        {
            ["kafka-cluster"] = call.Services.Identity.ClusterId,
            ["schema-registry-cluster"] = "schema-registry",
        };
        return call.ReplyAsync(
            call.Path[2] switch
            {
                "id" => new JsonObject
                {
                    ["scope"] = new JsonObject { ["path"] = new JsonArray(), ["clusters"] = clusters },
                },
                "version" => new JsonObject { ["version"] = build[0], ["commitId"] = build.ElementAtOrDefault(1) ?? "unknown" },
                _ => new JsonObject { ["attributes"] = new JsonArray() },
            }
        );
    }

    private static string Scope(RegistryCall call, AclOperation operation) =>
        call.Http.RequireSubject(operation, call.Qualify(call.Path.ElementAtOrDefault(1) ?? ""));

    private static bool Inherits(RegistryCall call) => call.Path.Length == 1 || call.Flag("defaultToGlobal");
}
