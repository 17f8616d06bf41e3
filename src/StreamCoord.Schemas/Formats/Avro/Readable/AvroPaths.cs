using System.Buffers;
using System.Text.Json;

namespace StreamCoord.Schemas.Formats.Avro;

/// <summary>Follows a search's path through a schema. Pure.</summary>
internal static class AvroPaths
{
    /// <summary>Also accepts the names of union branches, and numbers for times, as in Avro's JSON encoding.</summary>
    public static FieldQuery? Resolve(AvroType root, FieldQuery query)
    {
        AvroType[] types = [root];
        List<PathStep> steps = [];
        foreach (PathStep step in query.Steps)
        {
            AvroType[] members = [.. Branches(types).Select(type => MemberOf(type, step)).OfType<AvroType>()];
            steps.AddRange(members is [] ? [] : [step]);
            types = members is []
                ? [.. Branches(types.Where(type => type.Kind == AvroKind.Union)).Where(type => type.Name == step.Name)]
                : members;
        }

        return types is [] ? null
            : Branches(types).ToArray() is [{ Scalar: AvroTime } time] && query.Literal is { } literal ? new(steps, Respell(time, literal))
            : new(steps, query.Literal);
    }

    private static IEnumerable<AvroType> Branches(IEnumerable<AvroType> types) =>
        types.SelectMany(type => type.Kind == AvroKind.Union ? type.Children : [type]).Where(type => type.Kind != AvroKind.Null).Distinct();

    private static AvroType? MemberOf(AvroType type, PathStep step) =>
        (type.Kind, step.Name) switch
        {
            (AvroKind.Array, null) or (AvroKind.Map, not null) => type.Children[0],
            (AvroKind.Record, { } name) => type.Fields.ElementAtOrDefault(type.IndexOf(name))?.Type,
            _ => null,
        };

    private static JsonElement Respell(AvroType time, JsonElement literal)
    {
        if (AvroScalar.ToStandard(time, literal) is not { } number || !AvroDefaults.HasJsonType(time.Kind, number))
        {
            return literal;
        }

        var text = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(text);
        time.Scalar.Write(json, number.GetInt64());
        json.Flush();
        return JsonElement.Parse(text.WrittenSpan);
    }
}
