using System.Globalization;
using System.Text.Json.Nodes;
using StreamCoord.Tables.Columns;

namespace StreamCoord.Tables.Iceberg;

/// <summary>A schema as Iceberg's JSON. What Iceberg has no place for is stored beside it, in a property of the table.</summary>
internal static class SchemaJson
{
    public static string Write(Column schema, int schemaId)
    {
        JsonNode json = TypeOf(schema);
        json["schema-id"] = schemaId;
        return json.ToJsonString();
    }

    /// <summary>Maps each column's id to its <see cref="Column.NamedBy"/>, followed by its <see cref="Column.Sources"/>.</summary>
    public static string WriteSources(Column schema) =>
        new JsonObject(
            from column in schema.All
            where !column.Sources.IsEmpty
            select KeyValuePair.Create<string, JsonNode?>($"{column.Id}", new JsonArray([column.NamedBy, .. column.Sources]))
        ).ToJsonString();

    public static Column Read(string schema, string sources) =>
        Read(0, KafkaColumns.Initial.Name, isRequired: true, JsonNode.Parse(schema)!, JsonNode.Parse(sources)!);

    /// <summary>Returns a type as SQL engines print it, such as <c>list&lt;string&gt;</c>.</summary>
    public static string Describe(Column column) =>
        column.Kind switch
        {
            ColumnKind.Decimal => $"decimal({column.Type.Precision}, {column.Type.Scale})",
            ColumnKind.Struct => $"struct<{string.Join(", ", column.Children.Select(field => $"{field.Name}: {Describe(field)}"))}>",
            ColumnKind.List or ColumnKind.Map => $"{NameOf(column.Kind)}<{string.Join(", ", column.Children.Select(Describe))}>",
            _ => NameOf(column.Kind),
        };

    private static string NameOf(ColumnKind kind) => kind.ToString().ToLowerInvariant();

    private static JsonNode TypeOf(Column column)
    {
        if (!column.Type.IsNested)
        {
            return Describe(column);
        }
        var json = new JsonObject { ["type"] = NameOf(column.Kind) };
        if (column.Kind == ColumnKind.Struct)
        {
            json["fields"] = new JsonArray([.. column.Children.Select(FieldOf)]);
            return json;
        }
        foreach (Column item in column.Children)
        {
            (json[$"{item.Name}-id"], json[item.Name]) = (item.Id, TypeOf(item));
        }
        json[$"{column.Children[^1].Name}-required"] = false;
        return json;
    }

    private static JsonObject FieldOf(Column field) =>
        new()
        {
            ["id"] = field.Id,
            ["name"] = field.Name,
            ["required"] = field.IsRequired,
            ["type"] = TypeOf(field),
        };

    private static Column Read(int id, string name, bool isRequired, JsonNode json, JsonNode sources)
    {
        ColumnType type = ParseType((string)(json is JsonObject ? json["type"] : json)!);
        JsonArray? own = sources[$"{id}"]?.AsArray();
        return new Column(id, name, type)
        {
            IsRequired = isRequired,
            NamedBy = (int?)own?[0] ?? 0,
            Sources = [.. own?.Skip(1).Select(each => (string)each!) ?? []],
            Children = type.Kind switch
            {
                ColumnKind.Struct => [.. json["fields"]!.AsArray().Select(field => Field(field!))],
                ColumnKind.List => [Item("element")],
                ColumnKind.Map => [Item("key"), Item("value")],
                _ => [],
            },
        };

        Column Field(JsonNode field) => Read((int)field["id"]!, (string)field["name"]!, (bool)field["required"]!, field["type"]!, sources);

        Column Item(string item) => Read((int)json[$"{item}-id"]!, item, item == "key", json[item]!, sources);
    }

    private static ColumnType ParseType(string text) =>
        text.Split('(', ',', ')') is [_, var precision, var scale, _]
            ? new(ColumnKind.Decimal, int.Parse(precision, CultureInfo.InvariantCulture), int.Parse(scale, CultureInfo.InvariantCulture))
            : new(Enum.Parse<ColumnKind>(text, ignoreCase: true));
}
