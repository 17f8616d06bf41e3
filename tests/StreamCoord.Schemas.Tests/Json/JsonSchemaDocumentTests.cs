using System.Text;
using StreamCoord.Schemas.Formats;
using static StreamCoord.Schemas.Tests.Json.JsonSamples;

namespace StreamCoord.Schemas.Tests.Json;

[RunsIn(TestTier.Fast)]
public sealed class JsonSchemaDocumentTests
{
    [Fact]
    public void Canonical_text_keeps_the_order_and_normalized_text_sorts()
    {
        var schema = Parse(@"{ 'title': '\u00e9<', 'properties': { 'b': {}, 'a': false, 'b': true } }");
        Assert.Equal(Quote("{'title':'é<','properties':{'b':true,'a':false}}"), schema.Canonical);
        Assert.Equal(Quote("{'properties':{'a':false,'b':true},'title':'é<'}"), schema.Normalized);
        Assert.Equal("é<", schema.Name);
        Assert.Equal("b,a", string.Join(',', schema.FieldNames));
    }

    [Theory]
    [InlineData("{'$schema':'http://json-schema.org/draft-04/schema#','minimum':1,'exclusiveMinimum':true}", "2", "1")]
    [InlineData("{'oneOf':[{'type':'null'},{'$ref':'#/definitions/A'}],'definitions':{'A':{'type':'integer'}}}", "1.0", "1.5")]
    [InlineData("{'$ref':'#/x/a~1b%20c','type':'string','x':{'a/b c':{'const':1}}}", "1", "2")]
    [InlineData("{'$ref':'#a','definitions':{'A':{'$id':'#a','const':1}}}", "1", "2")]
    [InlineData("{'maximum':9007199254740992}", "9007199254740992", "9007199254740993")]
    [InlineData("{'multipleOf':0.01}", "1e999999999", "0.001")]
    [InlineData("{'maxLength':1}", "'😀'", "'ab'")]
    [InlineData("{'pattern':'^[a$]{2}$'}", "'a$'", @"'aa\n'")]
    public void Encode_validates(string schema, string valid, string invalid)
    {
        Assert.Equal(Quote(valid), Encode(Parse(schema), valid));
        Assert.False(Accepts(Parse(schema), invalid));
    }

    [Fact]
    public void References_are_followed_transitively()
    {
        Assert.Equal(
            "The value at #/1 must have the type Integer.",
            Assert.Throws<SchemaException>(() => Encode(Of("integer"), "[1,1.5]")).Message
        );
        Assert.Single(Of("integer").FindProblemsReading(Of("number")));

        static ParsedSchema Of(string type) =>
            Parse("{'$ref':'x/a.json'}", ("b.json", $"{{'type':'{type}'}}"), ("x/a.json", "{'items':{'$ref':'b.json'}}"));
    }

    [Fact]
    public void A_dynamic_reference_leads_to_the_outermost_anchor()
    {
        var schema = Parse(
            "{'$schema':'https://json-schema.org/draft/2020-12/schema','$dynamicAnchor':'n','$ref':'tree','maxItems':1}",
            ("tree", "{'$dynamicAnchor':'n','items':{'$dynamicRef':'#n'}}")
        );
        Assert.True(Accepts(schema, "[[1]]"));
        Assert.False(Accepts(schema, "[[1,2]]"));
    }

    [Fact]
    public void Tags_are_added_found_and_removed()
    {
        var schema = Parse("{'items':{'properties':{'a':{}}}}");
        var tags = new SchemaTags(new SchemaEntity("array.object.a", "sr_field"), ["PII"]);
        var tagged = Parse(schema.EditTags([tags], []));
        Assert.Equal(Quote("{'items':{'properties':{'a':{'confluent:tags':['PII']}}}}"), tagged.Canonical);
        Assert.Equal(tags.SchemaEntity, Assert.Single(tagged.FindTags()).SchemaEntity);
        Assert.Equal(schema.Canonical, tagged.EditTags([], [tags]));
        Assert.Throws<SchemaException>(() => Parse("{}").EditTags([tags], []));
    }

    [Theory]
    [InlineData("[1,2]")]
    [InlineData("[1,\n 2]")]
    public void Decode_writes_one_line_without_validation(string text) => Assert.Equal("[1,2]", Decode(Encoding.UTF8.GetBytes(text)));

    [Theory]
    [InlineData("")]
    [InlineData("1 2")]
    [InlineData("'ÿ'")]
    [InlineData(@"'\ud800'")]
    public void Decode_refuses_what_is_not_json(string text) =>
        Assert.Throws<SchemaException>(() => Decode(Encoding.Latin1.GetBytes(Quote(text))));

    [Theory]
    [InlineData("")]
    [InlineData("[]")]
    [InlineData("{'type':'record'}")]
    [InlineData("{'multipleOf':0}")]
    [InlineData("{'minimum':1e99999999999}")]
    [InlineData("{'pattern':'('}")]
    [InlineData("{'pattern':'(((a){99}){99}){99}'}")]
    [InlineData("{'$ref':'#'}")]
    [InlineData("{'$ref':'#/missing'}")]
    [InlineData("{'$ref':'missing.json'}")]
    [InlineData(@"{'title':'\ud800'}")]
    public void An_invalid_schema_is_refused(string text) => Assert.Throws<SchemaException>(() => Parse(text));

    [Fact]
    public void Depth_and_work_are_bounded()
    {
        Assert.Throws<SchemaException>(() => Parse(string.Concat(Enumerable.Repeat("{'not':", 9999)) + "{}" + new string('}', 9999)));
        Assert.Throws<SchemaException>(() => Accepts(Parse("{'allOf':[{'$ref':'#'}]}"), "1"));
        Assert.Throws<SchemaException>(() => Accepts(Parse("{'pattern':'^(a|aa)+$'}"), $"'{new string('a', 99)}!'"));

        var levels = Enumerable.Range(1, 50).Select(i => $"{{'allOf':[{{'$ref':'#/x/{i}'}},{{'$ref':'#/x/{i}'}}]}},");
        var doubling = Parse("{'$ref':'#/x/0','x':[" + string.Concat(levels) + "{'type':'null'}]}");
        Assert.Empty(doubling.FindProblemsReading(doubling));
        Assert.Throws<SchemaException>(() => Accepts(doubling, "null"));
    }
}
