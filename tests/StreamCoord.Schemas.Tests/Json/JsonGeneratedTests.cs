using System.Text.Json;
using Json.Schema;
using StreamCoord.TestSupport;
using static StreamCoord.Schemas.Tests.Json.JsonSamples;

namespace StreamCoord.Schemas.Tests.Json;

/// <summary>Checks generated schemas against JsonSchema.Net.</summary>
[RunsIn(TestTier.Fast)]
public sealed class JsonGeneratedTests
{
    private static readonly string[] Scalars = ["null", "true", "1", "2", "0.5", "2.5", "'a'", "'bb'"];
    private static readonly string[] Values =
    [
        .. Scalars,
        "{}",
        "[]",
        .. Scalars.SelectMany(v => new[] { $"[{v}]", $"[1,{v}]", $"{{'a':{v}}}", $"{{'a':{v},'b':1}}" }),
    ];
    private static readonly string[] Leaves =
    [
        "'type':'integer'",
        "'type':'number'",
        "'type':'number','minimum':2",
        "'type':['string','null']",
        "'type':'string','maxLength':1",
    ];
    private static readonly string[] Shapes =
    [
        "'allOf':[@,@]",
        "'anyOf':[@,@]",
        "'oneOf':[@,@]",
        "'not':@",
        "'if':@,'then':@,'else':@",
        "'prefixItems':[@],'items':@",
        "'contains':@",
        "'uniqueItems':true",
        "'enum':[1,'a',[2]]",
        "'multipleOf':2",
        "'pattern':'^b'",
        "'required':['b']",
        "'propertyNames':@",
        "'properties':{'a':@},'additionalProperties':@",
        "'patternProperties':{'b':@}",
        "'dependentSchemas':{'b':@}",
        "'allOf':[{'properties':{'a':@}}],'unevaluatedProperties':false",
        .. Leaves,
    ];

    [Fact]
    public void Validation_agrees_with_the_library()
    {
        int seed = TestSeed.Next();
        var random = new Random(seed);
        for (int i = 0; i < 80; i++)
        {
            string text = Generate(2);
            var schema = Parse(WithDraft(text));
            Assert.True(ValidValues(text).SetEquals(Values.Where(value => Accepts(schema, value))), $"Seed {seed}: {text}");
            Assert.All(Values.Where(value => Accepts(schema, value)), value =>
                Assert.Equal(Quote(value), schema.Show(schema.Produce(Quote(value))))
            );
        }

        string Generate(int depth) =>
            depth == 0
                ? Leaves[random.Next(Leaves.Length)]
                : Shapes[random.Next(Shapes.Length)].Split('@').Aggregate((left, right) => left + "{" + Generate(depth - 1) + "}" + right);
    }

    [Fact]
    public void A_pair_is_compatible_exactly_when_the_reader_accepts_all_written_values()
    {
        string[] shapes =
        [
            "@",
            "'type':'array','items':{@}",
            "'type':'array','items':{@},'minItems':1",
            "'anyOf':[{'type':'boolean'},{@}]",
            "'type':'object','properties':{'a':{@}}",
            "'type':'object','properties':{'a':{@}},'required':['a']",
            "'type':'object','properties':{'a':{@}},'additionalProperties':false",
        ];
        var all = shapes
            .SelectMany(shape => Leaves.Select(leaf => shape.Replace("@", leaf, StringComparison.Ordinal)))
            .Select(text => (Text: text, Schema: Parse(WithDraft(text)), Valid: ValidValues(text)))
            .ToList();
        foreach (var reader in all)
        {
            foreach (var writer in all)
            {
                bool fits = reader.Schema.FindProblemsReading(writer.Schema).Count == 0;
                Assert.True(fits == writer.Valid.IsSubsetOf(reader.Valid), $"{reader.Text} reading {writer.Text}: {fits}");
            }
        }
    }

    private static string WithDraft(string keywords) => "{'$schema':'https://json-schema.org/draft/2020-12/schema'," + keywords + "}";

    private static HashSet<string> ValidValues(string keywords)
    {
        var schema = JsonSchema.FromText(Quote(WithDraft(keywords)));
        return [.. Values.Where(value => schema.Evaluate(JsonElement.Parse(Quote(value))).IsValid)];
    }
}
