using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Schemas.Formats;
using StreamCoord.Schemas.Registry;

namespace StreamCoord.Gateway.Http.Schemas;

/// <summary>
/// The schema registry's routes. They are matched on the raw path, because a subject may contain <c>%2F</c>, and every route also exists
/// under <c>/contexts/{context}</c>.
/// </summary>
internal static class RegistryRoutes
{
    private static readonly string[] Roots =
    [
        "subjects",
        "schemas",
        "compatibility",
        "config",
        "mode",
        "contexts",
        "associations",
        "v1/metadata",
    ];
    private static readonly string[] Methods = ["GET", "POST", "PUT", "DELETE"];

    public static void MapSchemaRegistry(this IEndpointRouteBuilder routes)
    {
        SchemaBrowser.Map(routes);

        // Without a registry, as in a gateway that is hosted alone, Confluent's routes do not exist.
        if (routes.ServiceProvider.GetService<RegistryServices>() is not { } services)
        {
            return;
        }
        foreach (string root in Roots)
        {
            // Some POSTs only read, so RegistryCall.WriteAsync enforces a read-only API.
            routes
                .Map($"/{root}/{{**rest}}", context => ServeAsync(context, services))
                .WithMetadata(new RegistryFormat(), new CallerNeeded(), new ChangesNothing());
        }
    }

    private static async Task ServeAsync(HttpContext context, RegistryServices services)
    {
        var call = new RegistryCall(context, services);
        Func<RegistryCall, Task> handle = Match(context.Request.Method is "HEAD" ? "GET" : context.Request.Method, call.Path)
            ?? throw Unmatched(call);
        try
        {
            await handle(call);
        }
        catch (SchemaException invalid)
        {
            throw RegistryException.InvalidSchema(invalid.Message);
        }
    }

    public static Func<RegistryCall, Task>? Match(string method, string[] path) =>
        (method, path) switch
        {
            ("GET", ["schemas", "ids", _]) => SchemaResource.GetAsync,
            ("GET", ["schemas", "ids", _, "schema"]) => SchemaResource.GetTextAsync,
            ("GET", ["schemas", "ids", _, "subjects" or "versions"]) => SchemaResource.ListUsesAsync,
            ("GET", ["schemas", "guids", _]) => SchemaResource.GetAsync,
            ("GET", ["schemas", "guids", _, "ids"]) => SchemaResource.ListIdsAsync,
            ("GET", ["schemas", "types"]) => call => call.ReplyAsync(SchemaTypes.Names),
            ("GET", ["schemas"]) => SchemaResource.ListAsync,

            ("GET", ["subjects"]) => SubjectResource.ListAsync,
            ("POST", ["subjects", _]) => SubjectResource.LookUpAsync,
            ("GET", ["subjects", _, "metadata"]) => SubjectResource.FindByMetadataAsync,
            ("GET", ["subjects", _, "versions"]) => SubjectResource.ListVersionsAsync,
            ("POST", ["subjects", _, "versions"]) => SubjectResource.RegisterAsync,
            ("GET", ["subjects", _, "versions", _] or ["subjects", _, "versions", _, "schema" or "referencedby"]) =>
                SubjectResource.GetVersionAsync,
            ("POST", ["subjects", _, "versions", _, "tags"]) => SubjectResource.TagAsync,
            ("DELETE", ["subjects", _] or ["subjects", _, "versions", _]) => SubjectResource.DeleteAsync,
            ("POST", ["compatibility", "subjects", _, "versions", .. { Length: < 2 }]) => SubjectResource.CheckAsync,

            ("GET", ["config"] or ["config", _]) => SettingsResource.GetConfigAsync,
            ("PUT", ["config"] or ["config", _]) => SettingsResource.PutConfigAsync,
            ("DELETE", ["config"] or ["config", _]) => SettingsResource.DeleteConfigAsync,
            ("GET", ["mode"] or ["mode", _]) => SettingsResource.GetModeAsync,
            ("PUT" or "DELETE", ["mode"] or ["mode", _]) => SettingsResource.ChangeModeAsync,
            ("GET", ["contexts"]) => SettingsResource.ListContextsAsync,
            ("DELETE", ["contexts", _]) => SettingsResource.DeleteContextAsync,
            ("GET", ["v1", "metadata", "id" or "version" or "deployment"]) => SettingsResource.DescribeServerAsync,

            // Associations cannot be created, so serializers find none and name subjects after topics.
            ("GET", ["associations", "resources" or "subjects", _, ..]) => call => call.ReplyAsync(Array.Empty<string>()),
            _ => null,
        };

    private static RequestException Unmatched(RegistryCall call)
    {
        string[] allowed = Array.FindAll(Methods, method => Match(method, call.Path) is not null);
        call.Http.Response.Headers.Allow = allowed;
        return new RequestException(
            GatewayErrors.OfStatus(allowed.Length > 0 ? StatusCodes.Status405MethodNotAllowed : StatusCodes.Status404NotFound)
        );
    }
}
