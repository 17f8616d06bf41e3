using static StreamCoord.Schemas.Tests.Json.JsonSamples;

namespace StreamCoord.Schemas.Tests.Json;

[RunsIn(TestTier.Fast)]
public sealed class JsonSampleTests
{
    [Theory]
    [InlineData("{'properties':{'a':{'type':['null','integer'],'minimum':1000},'next':{'$ref':'#'}}}", "{'a':1000}")]
    [InlineData("{'allOf':[{'properties':{'a':{'enum':['x']}}},{'properties':{'b':{'examples':[2]}}}]}", "{'a':'x','b':2}")]
    [InlineData("{'type':'array','minItems':2,'items':{'oneOf':[{'type':'null'},{'type':'string','minLength':1}]}}", "['x','x']")]
    [InlineData("{'type':'string','format':'date'}", "'2026-01-31'")]
    public void A_sample_is_valid(string schema, string sample)
    {
        Assert.Equal(Quote(sample), Parse(schema).CreateSample()!.ToJsonString());
        Assert.True(Accepts(Parse(schema), sample));
    }
}
