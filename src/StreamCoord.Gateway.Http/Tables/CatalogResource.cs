using System.Text.Json;
using System.Text.Json.Nodes;
using StreamCoord.Security;
using StreamCoord.Tables;

namespace StreamCoord.Gateway.Http.Tables;

/// <summary>The read-only part of Iceberg's REST catalog. A table needs the permission to read its topic. Thread-safe.</summary>
internal sealed class CatalogResource(LoginTickets tickets, UserDirectory users, TimeProvider time)
{
    private const string Rows = "default";
    private const string Errors = "errors";
    private const string Region = "us-east-1";

    // Without this list, clients assume that the catalog has views and accepts changes.
    private static readonly string[] Endpoints =
    [
        "GET /v1/{prefix}/namespaces",
        "GET /v1/{prefix}/namespaces/{namespace}",
        "HEAD /v1/{prefix}/namespaces/{namespace}",
        "GET /v1/{prefix}/namespaces/{namespace}/tables",
        "GET /v1/{prefix}/namespaces/{namespace}/tables/{table}",
        "HEAD /v1/{prefix}/namespaces/{namespace}/tables/{table}",
        "GET /v1/{prefix}/namespaces/{namespace}/tables/{table}/credentials",
    ];

    public static Task GetConfigAsync(HttpContext context) =>
        WriteAsync(
            context,
            new()
            {
                ["defaults"] = new JsonObject(),
                ["overrides"] = new JsonObject(),
                ["endpoints"] = new JsonArray([.. Endpoints]),
            }
        );

    public static Task ListNamespacesAsync(HttpContext context) =>
        WriteAsync(
            context,
            new()
            {
                ["namespaces"] = RequestParameters.Query(context, "parent") is { Length: > 0 }
                    ? []
                    : new JsonArray(new JsonArray(Rows), new JsonArray(Errors)),
            }
        );

    public static Task GetNamespaceAsync(HttpContext context) =>
        WriteAsync(context, new() { ["namespace"] = new JsonArray(NamespaceOf(context)), ["properties"] = new JsonObject() });

    public static Task CheckNamespaceAsync(HttpContext context)
    {
        _ = NamespaceOf(context);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
        return Task.CompletedTask;
    }

    public static async Task ListTablesAsync(HttpContext context)
    {
        string space = NamespaceOf(context);
        IEnumerable<JsonNode> tables =
            from topic in await ListReadableAsync(context)
            select new JsonObject { ["namespace"] = new JsonArray(space), ["name"] = topic };
        await WriteAsync(context, new() { ["identifiers"] = new JsonArray([.. tables]) });
    }

    public static async Task CheckTableAsync(HttpContext context)
    {
        string topic = await ResolveAsync(context);
        context.Response.StatusCode = (await ListReadableAsync(context)).Contains(topic)
            ? StatusCodes.Status204NoContent
            : throw TableCalls.NoTable(topic);
    }

    public Task LoadTableAsync(HttpContext context) => LoadAsync(context, (json, table, location) =>
        {
            json.WriteString("metadata-location", $"{location}/metadata/{Path.GetFileName(table.MetadataLocation)}");
            json.WritePropertyName("metadata");
            json.WriteRawValue(table.Metadata.Span, skipInputValidation: true);
            WriteConfig(json, context, location, table.IsFresh);
        });

    /// <summary>For a job that outlives its token.</summary>
    public Task GetCredentialsAsync(HttpContext context) => LoadAsync(context, (json, table, location) =>
        {
            json.WriteStartArray("storage-credentials");
            json.WriteStartObject();
            json.WriteString("prefix", location);
            WriteConfig(json, context, location, table.IsFresh);
            json.WriteEndObject();
            json.WriteEndArray();
        });

    private static async Task LoadAsync(HttpContext context, Action<Utf8JsonWriter, LoadedTable, string> write)
    {
        (bool isErrors, string topic) = (NamespaceOf(context) == Errors, await ResolveAsync(context));
        LoadedTable table = await context.CallTablesAsync(tables => tables.LoadAsync(topic, isErrors, context.RequestAborted))
            ?? throw TableCalls.NoTable(topic);
        string location = JsonElement.Parse(table.Metadata.Span, new() { MaxDepth = int.MaxValue }).GetProperty("location").GetString()!;
        context.Response.Headers.CacheControl = "no-store";
        await JsonReply.WriteAsync(context, StatusCodes.Status200OK, json =>
        {
            json.WriteStartObject();
            write(json, table, location);
            json.WriteEndObject();
        });
    }

    private static string NamespaceOf(HttpContext context) =>
        RequestParameters.Route(context, "namespace") is var name && name is Rows or Errors
            ? name
            : throw new RequestException(
                GatewayErrors.NotFound($"There is no namespace '{name}'. Tables are in '{Rows}', and their bad records in '{Errors}'.") with
                {
                    // Java takes "clicks.snapshots" for a table in "default.clicks", and tries "clicks" only after NoSuchTableException.
                    Code = context.Request.RouteValues.ContainsKey("table") ? IcebergFormat.NoSuchTable : IcebergFormat.NoSuchNamespace,
                }
            );

    private static async Task<IEnumerable<string>> ListReadableAsync(HttpContext context) =>
        (await context.CallTablesAsync(tables => tables.ListAsync())).Where(context.TopicReading());

    // Some engines turn a name into lower case, or cannot have a dot in it.
    private static async Task<string> ResolveAsync(HttpContext context)
    {
        _ = NamespaceOf(context);
        string name = RequestParameters.Route(context, "table");
        string[] alike =
        [
            .. (await ListReadableAsync(context)).Where(topic =>
                TopicName.Fold(topic).Equals(TopicName.Fold(name), StringComparison.OrdinalIgnoreCase)
            ),
        ];
        string topic = alike is [var only] ? only : name;
        context.RequireTopic(AclOperation.Read, TopicName.Check(topic) is null ? topic : throw TableCalls.NoTable(topic));
        return topic;
    }

    private static Task WriteAsync(HttpContext context, JsonObject body) =>
        JsonReply.WriteAsync(context, StatusCodes.Status200OK, json => body.WriteTo(json));

    // The reader gets the files from this listener. Its keys are not checked; the session token says who it is.
    private void WriteConfig(Utf8JsonWriter json, HttpContext context, string location, bool isFresh)
    {
        // The location ends with the topic's name, which may be a former one, and the table's id.
        string topic = location.Split('/')[^2];
        HttpRequest request = context.Request;
        string scheme = request.Headers["X-Forwarded-Proto"] == Uri.UriSchemeHttps ? Uri.UriSchemeHttps : request.Scheme;
        json.WriteStartObject("config");
        // Without the slash, ClickHouse asks for the metadata file under a doubled path.
        json.WriteString("s3.endpoint", $"{scheme}://{request.Host}/");
        json.WriteString("s3.path-style-access", "true");
        json.WriteString("s3.region", Region);
        json.WriteString("client.region", Region);
        json.WriteString("s3.access-key-id", "streamcoord");
        json.WriteString("s3.secret-access-key", "unused");
        if (context.Features.Get<HttpCaller>() is { } caller && caller.Principal != Principal.Anonymous)
        {
            // Only a login with a password can be revoked by a new one.
            bool isOfProvider = caller.ClaimedRoles is not null || !users.HasPassword(caller.Principal.Name);
            long expires = (time.GetUtcNow() + LoginTickets.LifetimeOf(isOfProvider)).ToUnixTimeSeconds();
            json.WriteString("s3.session-token-expires-at-ms", $"{expires * 1_000}");
            json.WriteString(
                "client.refresh-credentials-endpoint",
                $"{scheme}://{request.Host}{IcebergFormat.Catalog}/namespaces/{Rows}/tables/{request.RouteValues["table"]}/credentials"
            );
            json.WriteString(
                "s3.session-token",
                tickets.Issue(caller.Principal.Name, caller.ClaimedRoles, isOfProvider, IcebergFormat.ScopeOfFiles(topic))
            );
        }
        json.WriteString("streamcoord.fresh", isFresh ? "true" : "false");
        json.WriteEndObject();
    }
}
