using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Microsoft.OpenApi;
using StreamCoord.Api.Models;

namespace StreamCoord.Gateway.Http;

/// <summary>
/// Derives a document's schemas from the contracts that parse and write the models, and adds each object to its components. ASP.NET's
/// generator would use the host's JSON options instead. Not thread-safe.
/// </summary>
internal sealed class ApiSchemas(OpenApiDocument document)
{
    private readonly NullabilityInfoContext _nullability = new();
    private readonly HashSet<Type> _added = [];

    public static OpenApiSchema Bytes => new() { Type = JsonSchemaType.String, Format = "binary" };

    /// <summary>Call this for all requests first: a model that is also a response keeps the request's rules.</summary>
    public IOpenApiSchema OfRequest(Type model) => Of(model, isRequest: true);

    public IOpenApiSchema OfResponse(Type model, params IReadOnlyList<Type> views)
    {
        if (views is [])
        {
            return Of(model, isRequest: false);
        }
        OpenApiSchema[] all = [.. views.Prepend(model).Select(view => ObjectOf(RequestModels.Options.GetTypeInfo(view), isRequest: false))];
        var merged = new OpenApiSchema
        {
            Type = JsonSchemaType.Object,
            Properties = all.SelectMany(view => view.Properties!).DistinctBy(member => member.Key).ToDictionary(),
            Required = all[0].Required!.Where(name => all.All(view => view.Required!.Contains(name))).ToHashSet(),
        };
        document.AddComponent($"{NameOf(model)}View", merged);
        return new OpenApiSchemaReference($"{NameOf(model)}View", document);
    }

    private static string NameOf(Type model) =>
        model.GenericTypeArguments is [var item]
            ? item.Name + (model.GetGenericTypeDefinition() == typeof(Page<>) ? "Page" : "List")
            : model.Name;

    private static OpenApiSchema ValueOf(Type type) =>
        Type.GetTypeCode(type) switch
        {
            TypeCode.String => new() { Type = JsonSchemaType.String },
            TypeCode.Boolean => new() { Type = JsonSchemaType.Boolean },
            TypeCode.Int16 or TypeCode.Int32 => new() { Type = JsonSchemaType.Integer, Format = "int32" },
            TypeCode.Int64 => new() { Type = JsonSchemaType.Integer, Format = "int64" },
            TypeCode.Double => new() { Type = JsonSchemaType.Number, Format = "double" },
            _ when type == typeof(byte[]) || type == typeof(ReadOnlyMemory<byte>) => new()
            {
                Type = JsonSchemaType.String,
                Format = "byte",
            },
            _ when type == typeof(JsonObject) => new()
            {
                Type = JsonSchemaType.Object,
                AdditionalProperties = ValueOf(typeof(JsonElement)),
            },
            _ when type == typeof(JsonElement) => new() { Description = "Any JSON value." },
            _ => throw new InvalidOperationException($"A model has a member of the type {type}, which has no schema. Add one."),
        };

    private static OpenApiSchema OrNull(IOpenApiSchema schema)
    {
        if (schema is not OpenApiSchema inline)
        {
            return new OpenApiSchema { OneOf = [new OpenApiSchema { Type = JsonSchemaType.Null }, schema] };
        }
        inline.Type |= JsonSchemaType.Null;
        return inline;
    }

    private IOpenApiSchema Of(Type type, bool isRequest, NullabilityInfo? declared = null)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        JsonTypeInfo contract = RequestModels.Options.GetTypeInfo(type);
        switch (contract.Kind)
        {
            case JsonTypeInfoKind.Object:
                if (_added.Add(type))
                {
                    document.AddComponent(NameOf(type), ObjectOf(contract, isRequest));
                }
                return new OpenApiSchemaReference(NameOf(type), document);
            case JsonTypeInfoKind.Enumerable:
                return new OpenApiSchema { Type = JsonSchemaType.Array, Items = ItemOf(contract.ElementType!, isRequest, declared) };
            case JsonTypeInfoKind.Dictionary:
                return new OpenApiSchema
                {
                    Type = JsonSchemaType.Object,
                    AdditionalProperties = ItemOf(contract.ElementType!, isRequest, declared),
                };
            default:
                return ValueOf(type);
        }
    }

    // Reflection calls the items of a generic model nullable, but no list holds null instead of an object.
    private IOpenApiSchema ItemOf(Type type, bool isRequest, NullabilityInfo? collection)
    {
        NullabilityInfo? declared = collection?.ElementType ?? collection?.GenericTypeArguments.LastOrDefault();
        IOpenApiSchema item = Of(type, isRequest, declared);
        return item is OpenApiSchema && declared?.ReadState == NullabilityState.Nullable ? OrNull(item) : item;
    }

    private OpenApiSchema ObjectOf(JsonTypeInfo contract, bool isRequest) =>
        new()
        {
            Type = JsonSchemaType.Object,
            Properties = contract.Properties.ToDictionary(member => member.Name, member => MemberOf(member, isRequest)),
            Required = contract
                .Properties.Where(member => isRequest ? member.IsRequired : member is { IsGetNullable: false, ShouldSerialize: null })
                .Select(member => member.Name)
                .ToHashSet(),
            AdditionalPropertiesAllowed = !isRequest,
        };

    private IOpenApiSchema MemberOf(JsonPropertyInfo member, bool isRequest)
    {
        IOpenApiSchema schema = Of(member.PropertyType, isRequest, _nullability.Create((PropertyInfo)member.AttributeProvider!));
        // A member with a condition is left out instead of being null.
        return member is { IsGetNullable: true, ShouldSerialize: null } ? OrNull(schema) : schema;
    }
}
