using System.Xml.Linq;
using Microsoft.AspNetCore.Routing;
using StreamCoord.Api.Models;

namespace StreamCoord.Gateway.Http;

/// <summary>The paths that Iceberg's clients use, and the errors that they expect: the catalog's JSON, and S3's XML for files.</summary>
internal static class IcebergFormat
{
    public const string Catalog = "/iceberg/v1";
    public const string Tokens = $"{Catalog}/oauth/tokens";
    public const string Files = "/iceberg/files";

    /// <summary>The <see cref="GatewayError.Code"/> of a 404 that is not about a table.</summary>
    public const string NoSuchNamespace = "NoSuchNamespaceException";
    public const string NoSuchTable = "NoSuchTableException";

    /// <summary>The scope of a ticket that only the catalog accepts.</summary>
    public const string ScopeOfCatalog = "catalog";

    public static bool AppliesTo(PathString path) => path.StartsWithSegments("/iceberg", StringComparison.OrdinalIgnoreCase);

    public static bool IsFile(PathString path) => path.StartsWithSegments(Files, StringComparison.OrdinalIgnoreCase);

    /// <summary>The scope of a ticket that is valid only for the files of one topic's table.</summary>
    public static string ScopeOfFiles(string topic) => $"files/{topic}";

    public static Task WriteErrorAsync(HttpContext context, GatewayError error)
    {
        bool isUnmapped = context.GetEndpoint() is not RouteEndpoint;
        if (
            isUnmapped
            && RequestSource.IsChange(context)
            && error.Status is StatusCodes.Status404NotFound or StatusCodes.Status405MethodNotAllowed
        )
        {
            error = GatewayErrors.OfStatus(
                StatusCodes.Status403Forbidden,
                "This catalog is read-only. To change a table, write to its topic."
            );
        }
        (string type, string code) = error.Status switch
        {
            StatusCodes.Status401Unauthorized => ("NotAuthorizedException", "AccessDenied"),
            StatusCodes.Status403Forbidden => ("ForbiddenException", "AccessDenied"),
            StatusCodes.Status404NotFound => (error.Code == NoSuchNamespace ? NoSuchNamespace : NoSuchTable, "NoSuchKey"),
            StatusCodes.Status416RangeNotSatisfiable => ("BadRequestException", "InvalidRange"),
            StatusCodes.Status429TooManyRequests or StatusCodes.Status503ServiceUnavailable => ("ServiceUnavailableException", "SlowDown"),
            >= StatusCodes.Status500InternalServerError => ("InternalServerError", "InternalError"),
            _ => ("BadRequestException", "InvalidRequest"),
        };
        if (!IsFile(context.Request.Path))
        {
            context.Response.StatusCode = error.Status;
            return JsonReply.WriteModelAsync(context, new CatalogError(new(error.Detail, type, error.Status)));
        }
        (context.Response.StatusCode, context.Response.ContentType) = (error.Status, "application/xml");
        string message = string.Concat(error.Detail.Where(System.Xml.XmlConvert.IsXmlChar));
        return context.Response.WriteAsync($"{new XElement("Error", new XElement("Code", code), new XElement("Message", message))}");
    }
}
