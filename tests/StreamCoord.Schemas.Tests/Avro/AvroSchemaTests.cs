using StreamCoord.Schemas.Formats;
using static StreamCoord.Schemas.Tests.Avro.AvroText;

namespace StreamCoord.Schemas.Tests.Avro;

[RunsIn(TestTier.Fast)]
public sealed class AvroSchemaTests
{
    [Theory]
    [InlineData("/* c */ {'type':'string','doc':'d'}", "'string'")]
    [InlineData("{'x':[1.50,1e7,0.00012,1e2,-0,-0.0,1e-9],'type':'int'}", "{'type':'int','x':[1.5,1.0E7,1.2E-4,100.0,0,-0.0,1.0E-9]}")]
    [InlineData(@"{'type':'int','x':'\u00e9<\/\u001f\n'}", @"{'type':'int','x':'é</\u001F\n'}")]
    [InlineData(
        "{'aliases':['a.G','b.H'],'x':1,'size':2,'doc':'d','name':'a.F','type':'fixed'}",
        "{'type':'fixed','name':'F','namespace':'a','doc':'d','size':2,'x':1,'aliases':['G','b.H']}"
    )]
    [InlineData(
        "{'fields':[{'x':1,'aliases':['b'],'order':'IGNORE','default':'1','type':'float','name':'a'}],'name':'R','type':'error'}",
        "{'type':'error','name':'R','fields':[{'name':'a','type':'float','default':1.0,'order':'ignore','aliases':['b'],'x':1}]}"
    )]
    [InlineData(
        "[{'type':'map','values':'F'},{'type':'fixed','name':'F','size':1}]",
        "[{'type':'map','values':{'type':'fixed','name':'F','size':1}},'F']"
    )]
    public void Canonical_text_has_the_Java_form(string text, string expected)
    {
        Assert.Equal(Quote(expected), Parse(text).Canonical);
        Assert.Equal(Quote(expected), Parse(expected).Canonical);
    }

    [Fact]
    public void Normalizing_sorts_custom_attributes() =>
        Assert.Equal(Quote("{'type':'int','a':{'x':1,'y':2},'b':1}"), Parse("{'b':1,'type':'int','a':{'y':2,'x':1}}").Normalized);

    [Fact]
    public void Resolved_text_equals_the_inline_schema()
    {
        string leaf = RecordOf("", "b.Leaf");
        ParsedSchema schema = Parse(Outer("'a.Middle'"), leaf, Middle("'b.Leaf'"));
        Assert.Contains(Quote("'type':'Middle'"), schema.Canonical, StringComparison.Ordinal);
        Assert.Equal(Parse(Outer(Middle(leaf))).Canonical, schema.Format("resolved"));
        Assert.Equal("a.Outer", schema.Name);
        Assert.Equal(["m", "l"], schema.FieldNames);

        static string Middle(string type) => RecordOf(FieldOf("l", type), "a.Middle");
        static string Outer(string type) => RecordOf(FieldOf("m", type) + "," + FieldOf("l", "'b.Leaf'"), "a.Outer");
    }

    [Fact]
    public void Tags_are_added_found_and_removed()
    {
        ParsedSchema plain = Parse(RecordOf(FieldOf("f", "'int'"), "a.R"));
        SchemaTags[] tags = [new(new("R.f", "sr_field"), ["PII"]), new(new("a.R", "sr_record"), ["X"])];
        ParsedSchema tagged = Parse(plain.EditTags(tags, []));
        Assert.Equal(["a.R=X", "a.R.f=PII"], tagged.FindTags().Select(found => $"{found.SchemaEntity.EntityPath}={found.Tags[0]}"));
        Assert.Empty(plain.FindTags());
        Assert.Equal(plain.Canonical, tagged.EditTags([], tags));
        Assert.Throws<SchemaException>(() => plain.EditTags([new(new("R.g", "sr_field"), ["X"])], []));
    }

    [Theory]
    [InlineData("")]
    [InlineData("null")]
    [InlineData("'Missing'")]
    [InlineData("['int','int']")]
    [InlineData("[['int']]")]
    [InlineData("{'type':'array'}")]
    [InlineData(@"{'type':'int','x':'\ud800'}")]
    [InlineData("{'type':'fixed','name':'F','size':-1}")]
    [InlineData("{'type':'enum','name':'E','symbols':['A'],'default':'B'}")]
    [InlineData("{'type':'record','name':'R','fields':[1]}")]
    [InlineData("{'type':'record','name':'R','fields':[{'name':'a','type':{'type':'fixed','name':'R','size':1}}]}")]
    public void Invalid_schemas_are_refused(string text) => Assert.Throws<SchemaException>(() => Parse(text));

    [Theory]
    [InlineData("{'name':'a-b','type':'int'}")]
    [InlineData("{'name':'a','type':'int','default':null}")]
    public void Only_new_schemas_need_valid_names_and_defaults(string member)
    {
        string text = Quote(RecordOf(member));
        Assert.Throws<SchemaException>(() => Parse(text));
        Assert.Equal(text, ParsedSchema.Parse(SchemaType.Avro, new SchemaSource(text, [], IsStrict: false)).Canonical);
    }

    [Fact]
    public void Long_chains_of_references_are_refused()
    {
        ParsedSchema schema = Doubling(2000);
        Assert.Throws<SchemaException>(() => schema.Format("resolved"));
        Assert.Throws<SchemaException>(() => schema.FindProblemsReading(schema));
    }

    [Fact]
    public void Shared_types_do_not_take_exponential_time()
    {
        ParsedSchema schema = Doubling(60);
        Assert.Empty(schema.FindProblemsReading(Doubling(60)));
        Assert.Throws<SchemaException>(() => Decode(schema, []));
        Assert.Throws<SchemaException>(() => Encode(schema, "{}"));
    }

    private static ParsedSchema Doubling(int levels)
    {
        return Parse(
            $"'T{levels}'",
            [RecordOf("", "T0"), .. Enumerable.Range(0, levels).Select(i => RecordOf(Use("a", i) + "," + Use("b", i), $"T{i + 1}"))]
        );

        static string Use(string name, int level) => FieldOf(name, $"'T{level}','default':{{}}");
    }
}
