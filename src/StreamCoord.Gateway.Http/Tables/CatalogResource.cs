using System.Text.Json;
using StreamCoord.Api.Models;
using StreamCoord.Security;
using StreamCoord.Tables;

namespace StreamCoord.Gateway.Http.Tables;

/// <summary>The read-only part of Iceberg's REST catalog. A table needs the permission to read its topic. Thread-safe.</summary>
internal sealed class CatalogResource(LoginTickets tickets, UserDirectory users, TimeProvider time)
{
    private const string Rows = "default";
    private const string Errors = "errors";
    private const string Region = "us-east-1";

    private static readonly Dictionary<string, string> None = [];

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

    public static Task<CatalogConfig> GetConfigAsync(HttpContext _) => Task.FromResult(new CatalogConfig(None, None, Endpoints));

    public static Task<CatalogNamespaces> ListNamespacesAsync(HttpContext context) =>
        Task.FromResult(
            new CatalogNamespaces(
                RequestParameters.Query(context, "parent") is { Length: > 0 }
                    ? []
                    :
                    [
                        [Rows],
                        [Errors],
                    ]
            )
        );

    public static Task<CatalogNamespace> GetNamespaceAsync(HttpContext context) =>
        Task.FromResult(new CatalogNamespace([NamespaceOf(context)], None));

    public static Task CheckNamespaceAsync(HttpContext context)
    {
        _ = NamespaceOf(context);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
        return Task.CompletedTask;
    }

    public static async Task<CatalogTables> ListTablesAsync(HttpContext context)
    {
        string space = NamespaceOf(context);
        return new CatalogTables([.. (await ListReadableAsync(context)).Select(topic => new CatalogTableName([space], topic))]);
    }

    public static async Task CheckTableAsync(HttpContext context)
    {
        string topic = await ResolveAsync(context);
        context.Response.StatusCode = (await ListReadableAsync(context)).Contains(topic)
            ? StatusCodes.Status204NoContent
            : throw TableCalls.NoTable(topic);
    }

    public async Task<CatalogTable> LoadTableAsync(HttpContext context)
    {
        (bool isErrors, string topic) = (NamespaceOf(context) == Errors, await ResolveAsync(context));
        LoadedTable table = await context.CallTablesAsync(tables => tables.LoadAsync(topic, isErrors, context.RequestAborted))
            ?? throw TableCalls.NoTable(topic);
        var metadata = JsonElement.Parse(table.Metadata.Span, new() { MaxDepth = int.MaxValue });
        string location = LocationOf(metadata);
        context.Response.Headers.CacheControl = "no-store";
        return new CatalogTable(
            $"{location}/metadata/{Path.GetFileName(table.MetadataLocation)}",
            metadata,
            ConfigOf(context, location, table.IsFresh)
        );
    }

    /// <summary>For a job that outlives its token.</summary>
    public async Task<CatalogCredentials> GetCredentialsAsync(HttpContext context)
    {
        CatalogTable table = await LoadTableAsync(context);
        return new CatalogCredentials([new(LocationOf(table.Metadata), table.Config)]);
    }

    private static string LocationOf(JsonElement metadata) => metadata.GetProperty("location").GetString()!;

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

    // The reader gets the files from this listener. Its keys are not checked; the session token says who it is.
    private Dictionary<string, string> ConfigOf(HttpContext context, string location, bool isFresh)
    {
        // The location ends with the topic's name, which may be a former one, and the table's id.
        string topic = location.Split('/')[^2];
        HttpRequest request = context.Request;
        string scheme = request.Headers["X-Forwarded-Proto"] == Uri.UriSchemeHttps ? Uri.UriSchemeHttps : request.Scheme;
        Dictionary<string, string> config = [];
        // Without the slash, ClickHouse asks for the metadata file under a doubled path.
        config.Add("s3.endpoint", $"{scheme}://{request.Host}/");
        config.Add("s3.path-style-access", "true");
        config.Add("s3.region", Region);
        config.Add("client.region", Region);
        config.Add("s3.access-key-id", "streamcoord");
        config.Add("s3.secret-access-key", "unused");
        if (context.Features.Get<HttpCaller>() is { } caller && caller.Principal != Principal.Anonymous)
        {
            // Only a login with a password can be revoked by a new one.
            bool isOfProvider = caller.ClaimedRoles is not null || !users.HasPassword(caller.Principal.Name);
            long expires = (time.GetUtcNow() + LoginTickets.LifetimeOf(isOfProvider)).ToUnixTimeSeconds();
            config.Add("s3.session-token-expires-at-ms", $"{expires * 1_000}");
            config.Add(
                "client.refresh-credentials-endpoint",
                $"{scheme}://{request.Host}{IcebergFormat.Catalog}/namespaces/{Rows}/tables/{request.RouteValues["table"]}/credentials"
            );
            config.Add(
                "s3.session-token",
                tickets.Issue(caller.Principal.Name, caller.ClaimedRoles, isOfProvider, IcebergFormat.ScopeOfFiles(topic))
            );
        }
        config.Add("streamcoord.fresh", isFresh ? "true" : "false");
        return config;
    }
}
