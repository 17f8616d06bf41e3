using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;
using StreamCoord.Api;

namespace StreamCoord.Gateway.Http;

/// <summary>Builds the OpenAPI document from endpoint metadata.</summary>
internal static class ApiDescriber
{
    private const string BasicScheme = "basic";

    /// <summary>Adds the parameters, request body and responses to an operation.</summary>
    public static void DescribeOperation(OpenApiOperation operation, OpenApiOperationTransformerContext context)
    {
        IList<object> metadata = context.Description.ActionDescriptor.EndpointMetadata;
        operation.OperationId = OperationIds.Of(context.Description.HttpMethod ?? "", context.Description.RelativePath ?? "");
        operation.Parameters =
        [
            .. PathParameters(context.Description.RelativePath ?? ""),
            .. metadata.OfType<ApiParameter>().Select(ParameterOf),
        ];
        if (metadata.OfType<ApiBody>().FirstOrDefault() is { } body)
        {
            operation.RequestBody = new OpenApiRequestBody
            {
                Description = body.Description,
                Content = body.ContentTypes.ToDictionary(type => type, IOpenApiMediaType (_) => new OpenApiMediaType()),
            };
        }
        if (metadata.OfType<ApiAnswer>().FirstOrDefault() is { } answer)
        {
            operation.Responses = Responses(answer, context.Description.RelativePath ?? "");
        }
    }

    /// <summary>Sets the document's title, description and security schemes.</summary>
    public static void DescribeDocument(OpenApiDocument document)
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

    private static IEnumerable<IOpenApiParameter> PathParameters(string path)
    {
        foreach (string segment in path.Split('/').Where(segment => segment.StartsWith('{')))
        {
            yield return new OpenApiParameter
            {
                Name = segment.Trim('{', '}', '*'),
                In = ParameterLocation.Path,
                Required = true,
                Schema = new OpenApiSchema { Type = JsonSchemaType.String },
            };
        }
    }

    private static IOpenApiParameter ParameterOf(ApiParameter parameter) =>
        new OpenApiParameter
        {
            Name = parameter.Name,
            In = parameter.In == "header" ? ParameterLocation.Header : ParameterLocation.Query,
            Description = parameter.Description,
            Schema = new OpenApiSchema { Type = JsonSchemaType.String },
        };

    // ASP.NET's generator would name the fields by the host's JSON options instead of ours.
    private static OpenApiSchema? SchemaOf(Type? model)
    {
        if (model is null)
        {
            return null;
        }
        JsonTypeInfo type = ApiJson.Default.Options.GetTypeInfo(model);
        return type.Kind switch
        {
            JsonTypeInfoKind.Object => new OpenApiSchema
            {
                Type = JsonSchemaType.Object,
                Properties = type.Properties.ToDictionary(property => property.Name, PropertySchema),
            },
            JsonTypeInfoKind.Enumerable => new OpenApiSchema { Type = JsonSchemaType.Array, Items = SchemaOf(type.ElementType) },
            JsonTypeInfoKind.Dictionary => new OpenApiSchema
            {
                Type = JsonSchemaType.Object,
                AdditionalProperties = SchemaOf(type.ElementType),
            },
            _ => model.MapTypeToOpenApiPrimitiveType(),
        };

        static IOpenApiSchema PropertySchema(JsonPropertyInfo property)
        {
            OpenApiSchema schema =
                property.PropertyType == typeof(JsonObject) ? new() { Type = JsonSchemaType.Object } : SchemaOf(property.PropertyType)!;
            schema.Type |= property.IsGetNullable ? JsonSchemaType.Null : 0;
            return schema;
        }
    }

    private static OpenApiResponses Responses(ApiAnswer answer, string path)
    {
        var address = new PathString($"/{path}");
        string errorType =
            ApiVersions.IsV3(address) ? "application/json"
            : ApiVersions.IsV2(address) ? MediaTypes.Plain
            : "application/problem+json";
        return new OpenApiResponses
        {
            [answer.Status.ToString(CultureInfo.InvariantCulture)] = new OpenApiResponse
            {
                Description = answer.Description,
                Content = answer.ContentType is null
                    ? null
                    : new Dictionary<string, IOpenApiMediaType>
                    {
                        [answer.ContentType] = new OpenApiMediaType { Schema = SchemaOf(answer.Model) },
                    },
            },
            ["default"] = new OpenApiResponse
            {
                Description = "An error.",
                Content = new Dictionary<string, IOpenApiMediaType> { [errorType] = new OpenApiMediaType() },
            },
        };
    }
}
