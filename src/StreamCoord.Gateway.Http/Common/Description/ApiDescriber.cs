using System.Globalization;
using Microsoft.AspNetCore.Mvc.ApiExplorer;
using Microsoft.OpenApi;
using StreamCoord.Api.Models;

namespace StreamCoord.Gateway.Http;

/// <summary>Builds the OpenAPI document from the routes' metadata.</summary>
internal static class ApiDescriber
{
    private const string BasicScheme = "basic";

    public static void Describe(OpenApiDocument document, IReadOnlyList<ApiDescriptionGroup> groups)
    {
        DescribeService(document);
        var schemas = new ApiSchemas(document);
        (string Method, string Path, IList<object> Metadata)[] routes =
        [
            .. from route in groups.SelectMany(each => each.Items)
            where route.ActionDescriptor.EndpointMetadata.OfType<ApiAnswer>().Any()
            select (route.HttpMethod!, $"/{route.RelativePath}", route.ActionDescriptor.EndpointMetadata),
        ];
        foreach ((string method, string path, IList<object> metadata) in routes)
        {
            OpenApiOperation operation = Find(method, path);
            operation.OperationId = OperationIds.Of(method, path[1..]);
            operation.Parameters = [.. PathParameters(path), .. metadata.OfType<ApiParameter>().Select(ParameterOf)];
            operation.RequestBody = metadata.OfType<ApiBody>().FirstOrDefault() is { } body ? BodyOf(body, schemas) : null;
        }
        foreach ((string method, string path, IList<object> metadata) in routes)
        {
            Find(method, path).Responses = ResponsesOf(metadata.OfType<ApiAnswer>().Last(), path, schemas);
        }

        OpenApiOperation Find(string method, string path) => document.Paths[TemplateOf(path)].Operations![HttpMethod.Parse(method)];
    }

    private static string TemplateOf(string path) => path.Replace("*", "", StringComparison.Ordinal);

    private static void DescribeService(OpenApiDocument document)
    {
        document.Components ??= new OpenApiComponents();
        document.Components.SecuritySchemes = new Dictionary<string, IOpenApiSecurityScheme>
        {
            [BasicScheme] = new OpenApiSecurityScheme
            {
                Type = SecuritySchemeType.Http,
                Scheme = "basic",
                Description = "A cluster user, if access control is enabled.",
            },
        };
        document.Security =
        [
            new OpenApiSecurityRequirement(),
            new OpenApiSecurityRequirement { [new OpenApiSecuritySchemeReference(BasicScheme, document)] = [] },
        ];
        document.Info = new OpenApiInfo
        {
            Title = "StreamCoord",
            Version = "v1",
            Description =
                "Records, topics and znodes. /v1 is the native API and returns RFC 9457 problem details with a 'code'. "
                + "/v3 and unprefixed paths follow the Confluent REST Proxy.",
        };
    }

    private static IEnumerable<IOpenApiParameter> PathParameters(string path) =>
        from segment in TemplateOf(path).Split('/')
        where segment.StartsWith('{')
        let name = segment[1..segment.IndexOf('}', StringComparison.Ordinal)]
        select new OpenApiParameter
        {
            Name = name,
            In = ParameterLocation.Path,
            Required = true,
            Description = name == "path" ? "The znode's path without its first slash. The other slashes may be escaped." : null,
            Schema = SchemaOf(name is "partition" or "offset" ? ParameterKind.Number : ParameterKind.Text),
        };

    private static IOpenApiParameter ParameterOf(ApiParameter parameter) =>
        new OpenApiParameter
        {
            Name = parameter.Name,
            In = parameter.Kind == ParameterKind.Header ? ParameterLocation.Header : ParameterLocation.Query,
            Description = parameter.Description,
            Schema = SchemaOf(parameter.Kind),
        };

    private static OpenApiSchema SchemaOf(ParameterKind kind) =>
        kind switch
        {
            ParameterKind.Number => new() { Type = JsonSchemaType.Integer, Format = "int64" },
            ParameterKind.Flag => new() { Type = JsonSchemaType.Boolean },
            ParameterKind.Texts => new() { Type = JsonSchemaType.Array, Items = SchemaOf(ParameterKind.Text) },
            _ => new() { Type = JsonSchemaType.String },
        };

    private static OpenApiRequestBody BodyOf(ApiBody body, ApiSchemas schemas) =>
        new()
        {
            Description = body.Description is "" ? null : body.Description,
            Required = !body.IsOptional,
            Content = ContentOf(body.Model is null ? ApiSchemas.Bytes : schemas.OfRequest(body.Model), body.ContentTypes),
        };

    private static OpenApiResponses ResponsesOf(ApiAnswer answer, string path, ApiSchemas schemas)
    {
        var address = new PathString(path);
        (string errorType, Type? error) =
            IcebergFormat.IsFile(address) ? ("application/xml", null)
            : path == IcebergFormat.Tokens ? ("application/json", typeof(OAuthError))
            : IcebergFormat.AppliesTo(address) ? ("application/json", typeof(CatalogError))
            : ApiVersions.IsV3(address) ? ("application/json", typeof(ConfluentError))
            : ApiVersions.IsV2(address) ? (MediaTypes.Plain, typeof(ConfluentError))
            : ("application/problem+json", typeof(ApiError));
        return new OpenApiResponses
        {
            [answer.Status.ToString(CultureInfo.InvariantCulture)] = new OpenApiResponse
            {
                Description = answer.Description,
                Content = answer.ContentType is null
                    ? null
                    : ContentOf(
                        answer.Model is null ? ApiSchemas.Bytes : schemas.OfResponse(answer.Model, answer.Views),
                        answer.ContentType
                    ),
            },
            ["default"] = new OpenApiResponse
            {
                Description = "An error.",
                Content = ContentOf(error is null ? ApiSchemas.Bytes : schemas.OfResponse(error), errorType),
            },
        };
    }

    private static Dictionary<string, IOpenApiMediaType> ContentOf(IOpenApiSchema schema, params string[] types) =>
        types.ToDictionary(type => type, IOpenApiMediaType (_) => new OpenApiMediaType { Schema = schema });
}
