using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Api.Models;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Tables;

/// <summary>The routes that show tables, Iceberg's REST catalog, and the tables' files.</summary>
internal static class TableRoutes
{
    private const string Tag = "Tables";
    private const string CatalogTag = "Iceberg catalog";
    private const string Namespaces = $"{IcebergFormat.Catalog}/namespaces";
    private const string Namespace = $"{Namespaces}/{{namespace}}";
    private const string Table = $"{Namespace}/tables/{{table}}";
    private const string File = $"{IcebergFormat.Files}/{{topic}}/{{table}}/{{kind}}/{{file}}";

    private static readonly ApiAnswer NoContent = new(StatusCodes.Status204NoContent, null, "Done, or it exists.");

    public static void AddTableRoutes(this IServiceCollection services) =>
        services.AddSingleton<CatalogTokenResource>().AddSingleton<CatalogResource>().AddSingleton<TableFileResource>();

    public static void MapTableRoutes(this IEndpointRouteBuilder routes)
    {
        const string OfTopic = "/v1/topics/{topic}/table";
        routes.MapQuery("/v1/tables", TableResource.ListAsync, Tag, "List the Iceberg tables of topics");
        routes.MapQuery(
            OfTopic,
            TableResource.GetAsync,
            Tag,
            "Get a table's rows, files, lag and columns",
            new TopicNeeds(AclOperation.Describe)
        );
        MapPreviews(routes, OfTopic);
        routes.MapModel(
            "POST",
            $"{OfTopic}:verify",
            TableResource.VerifyAsync,
            Tag,
            "Read and check the files of a table's current snapshot",
            new ClusterNeeds(AclOperation.Alter),
            new ChangesNothing()
        );
        routes.Map(
            "DELETE",
            OfTopic,
            TableResource.DeleteAsync,
            Tag,
            "Delete a table. If the topic still asks for one, it is built again from the log",
            new TopicNeeds(AclOperation.Delete),
            NoContent
        );
        MapCatalog(routes, routes.ServiceProvider.GetRequiredService<CatalogResource>());
        routes.Map(
            "POST",
            IcebergFormat.Tokens,
            routes.ServiceProvider.GetRequiredService<CatalogTokenResource>().PostAsync,
            CatalogTag,
            "Exchange a user and password for a token that only the catalog accepts",
            new ChangesNothing(),
            ApiBody.Of<CatalogLogin>("The client's id and secret can also be sent with Basic.", "application/x-www-form-urlencoded") with
            {
                IsOptional = true,
            },
            new IgnoresUnknownNames(),
            Routes.Ok.Of<CatalogToken>()
        );
        foreach (string method in (string[])["GET", "HEAD"])
        {
            routes.Map(
                method,
                File,
                routes.ServiceProvider.GetRequiredService<TableFileResource>().GetAsync,
                CatalogTag,
                "Read a table's file, as from S3 with path-style access",
                new TopicNeeds(AclOperation.Read),
                new IgnoresUnknownNames(),
                new ApiParameter("Range", ParameterKind.Header, "One range of bytes."),
                new ApiAnswer(StatusCodes.Status200OK, "application/octet-stream", "The file, or with 206 the range.")
            );
        }
    }

    private static void MapPreviews(IEndpointRouteBuilder routes, string table)
    {
        routes.MapQuery(
            $"{table}/proposal",
            TablePreviewResource.ProposeAsync,
            Tag,
            "Propose a table's columns, or more of them, from a sample of the topic's records",
            new TopicNeeds(AclOperation.Read),
            new ApiParameter("mode", ParameterKind.Text, "append or upsert. By default, upsert if the topic is compacted.")
        );
        routes.MapQuery(
            $"{table}/rows",
            TablePreviewResource.GetRowsAsync,
            Tag,
            "Get ten of a table's rows as text, the newest first",
            new TopicNeeds(AclOperation.Read),
            new ApiParameter("offset", ParameterKind.Number, "The rows to skip: 0 to 990."),
            new ApiParameter("namespace", ParameterKind.Text, "default, or errors for the bad records.")
        );
    }

    private static void MapCatalog(IEndpointRouteBuilder routes, CatalogResource catalog)
    {
        object[] open = [new CallerNeeded(), new ChangesNothing(), new IgnoresUnknownNames()];
        MapGet($"{IcebergFormat.Catalog}/config", CatalogResource.GetConfigAsync, "Get the routes that the catalog has");
        MapGet(Namespaces, CatalogResource.ListNamespacesAsync, "List the namespaces: default and errors");
        MapGet(Namespace, CatalogResource.GetNamespaceAsync, "Get a namespace");
        MapCheck("HEAD", Namespace, CatalogResource.CheckNamespaceAsync, "Check that a namespace exists");
        MapGet($"{Namespace}/tables", CatalogResource.ListTablesAsync, "List the tables that the caller may read");
        MapGet(Table, catalog.LoadTableAsync, "Commit what a table lacks, and get its metadata");
        MapGet($"{Table}/credentials", catalog.GetCredentialsAsync, "Get a new token for a table's files");
        MapCheck("HEAD", Table, CatalogResource.CheckTableAsync, "Check that a table exists");
        MapCheck("POST", $"{Table}/metrics", CatalogResource.CheckTableAsync, "Accept and ignore a scan's report");

        void MapGet<T>(string path, Func<HttpContext, Task<T>> get, string summary) =>
            routes.MapModel("GET", path, get, CatalogTag, summary, open);

        void MapCheck(string method, string path, RequestDelegate check, string summary) =>
            routes.Map(method, path, check, CatalogTag, summary, [.. open, NoContent]);
    }
}
