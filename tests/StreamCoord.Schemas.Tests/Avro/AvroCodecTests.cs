using StreamCoord.Schemas.Formats;
using static StreamCoord.Schemas.Tests.Avro.AvroText;

namespace StreamCoord.Schemas.Tests.Avro;

[RunsIn(TestTier.Fast)]
public sealed class AvroCodecTests
{
    [Theory]
    [InlineData("'boolean'", "true", "01")]
    [InlineData("'int'", "64", "8001")]
    [InlineData("'long'", "-9223372036854775808", "FFFFFFFFFFFFFFFFFF01")]
    [InlineData("'float'", "0.1", "CDCCCC3D")]
    [InlineData("'double'", "'-Infinity'", "000000000000F0FF")]
    [InlineData("'string'", @"'\u00E9'", "04C3A9")]
    [InlineData("['null','bytes']", @"{'bytes':'\u00FF'}", "0202FF")]
    [InlineData("['int','null']", "null", "02")]
    [InlineData("['null',{'type':'fixed','name':'a.F','size':1}]", "{'a.F':'a'}", "0261")]
    [InlineData("{'type':'enum','name':'E','symbols':['A','B']}", "'B'", "02")]
    [InlineData("{'type':'map','values':{'type':'array','items':'int'}}", "{'a':[1],'b':[]}", "04026102020002620000")]
    public void Values_match_Apache_Avro(string type, string value, string hex)
    {
        ParsedSchema schema = Parse(RecordOf(FieldOf("f", type)));
        string json = Quote("{'f':" + value + "}");
        byte[] payload = Encode(schema, json);
        Assert.Equal(hex, Convert.ToHexString(payload));
        Assert.Equal(payload, ApacheAvro.Rewrite(schema.Canonical, schema.Canonical, payload));
        Assert.Equal(json, Decode(schema, payload));
        Assert.Throws<SchemaException>(() => Decode(schema, payload[..^1]));
    }

    [Theory]
    [InlineData("{'a':1.0}")]
    [InlineData("{'old':1}")]
    [InlineData("{'a':1,'extra':2}")]
    public void Json_is_read_as_leniently_as_by_Avro(string json) =>
        Assert.Equal([2], Encode(Parse(RecordOf("{'name':'a','aliases':['old'],'type':'int'}")), json));

    [Fact]
    public void Top_level_bytes_have_no_length()
    {
        Assert.Equal("61", Convert.ToHexString(Encode(Parse("'bytes'"), "'a'")));
        Assert.Equal("\"a\"", Decode(Parse("'bytes'"), [0x61]));
    }

    [Fact]
    public void Blocks_may_state_their_size() => Assert.Equal("[1,2]", Decode(Parse("{'type':'array','items':'int'}"), [1, 2, 2, 2, 4, 0]));

    [Fact]
    public void Missing_fields_take_their_defaults() =>
        Assert.Equal("0206", Convert.ToHexString(Encode(Parse(RecordOf("{'name':'a','type':['null','int'],'default':3}")), "{}")));

    [Theory]
    [InlineData("'int'", "0000")]
    [InlineData("'int'", "FFFFFFFF7F")]
    [InlineData("'long'", "FFFFFFFFFFFFFFFFFFFF01")]
    [InlineData("'string'", "FEFFFFFF0F")]
    [InlineData("'string'", "02FF")]
    [InlineData("['null']", "02")]
    [InlineData("{'type':'array','items':'null'}", "FEFFFFFF0F00")]
    [InlineData("{'type':'record','name':'R','fields':[{'name':'r','type':'R'}]}", "")]
    public void Invalid_data_is_refused(string type, string hex)
    {
        ParsedSchema schema = Parse(type);
        Assert.Throws<SchemaException>(() => Decode(schema, Convert.FromHexString(hex)));
    }

    [Theory]
    [InlineData("{}", "'a' is missing")]
    [InlineData("{'b':1}", "no field 'b'")]
    [InlineData("{'a':[null,1]}", "$.a[1]: write a union")]
    [InlineData("{'a':[{'int':2147483648}]}", "$.a[0].int: expected")]
    public void Invalid_values_are_explained(string json, string expected)
    {
        ParsedSchema schema = Parse(RecordOf(FieldOf("a", "{'type':'array','items':['null','int']}")));
        Assert.Contains(expected, Assert.Throws<SchemaException>(() => Encode(schema, json)).Message, StringComparison.Ordinal);
    }
}
