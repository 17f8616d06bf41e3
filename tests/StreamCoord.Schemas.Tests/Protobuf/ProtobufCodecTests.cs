using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;
using static StreamCoord.Schemas.Tests.Protobuf.Protos;

namespace StreamCoord.Schemas.Tests.Protobuf;

[RunsIn(TestTier.Fast)]
public sealed class ProtobufCodecTests
{
    [Fact]
    public void Bytes_and_json_agree_with_the_library()
    {
        IMessage[] values =
        [
            new Timestamp { Seconds = 1_700_000_000, Nanos = 5000 },
            new Duration { Seconds = -3, Nanos = -1 },
            new FieldMask { Paths = { "a_b", "c.d" } },
            new UInt64Value { Value = ulong.MaxValue },
            new FloatValue { Value = 0.1f },
            new DoubleValue { Value = double.NegativeInfinity },
            new BytesValue { Value = ByteString.CopyFromUtf8(new string('é', 200)) },
            Struct.Parser.ParseJson("""{"a":[1.5,null,true,"x",{}]}"""),
            new Field
            {
                Number = -1,
                Kind = Field.Types.Kind.TypeBool,
                Options = { new Option { Name = "n" } },
            },
            new Google.Type.Money { Units = long.MinValue },
            ApiReflection.Descriptor.ToProto(),
        ];
        var types = TypeRegistry.FromMessages(values.Select(value => value.Descriptor));
        var formatter = new JsonFormatter(new JsonFormatter.Settings(true, types));
        var schema = Parse(Proto3 + "import 'google/protobuf/any.proto'; message M { string name = 1; google.protobuf.Any value = 2; }");
        foreach (var value in values)
        {
            var message = new Option { Value = Any.Pack(value) };
            byte[] bytes = [0, .. message.ToByteArray()];
            // Unlike the specification, the library wraps Field in "value" as if it had a JSON form of its own.
            string json =
                value is Field
                    ? $$"""{"name":"","value":{"@type":"{{message.Value.TypeUrl}}",{{formatter.Format(value)[1..]}}}"""
                    : formatter.Format(message);
            Assert.Equal(bytes, Encode(schema, json));
            string decoded = Decode(schema, bytes);
            Assert.True(JsonNode.DeepEquals(JsonNode.Parse(json), JsonNode.Parse(decoded)), $"{json} differs from {decoded}");
        }
    }

    [Theory]
    [InlineData(Proto3 + "message M { repeated sint32 a = 1; }", "000A020104", """{"a":[-1,2]}""")]
    [InlineData(Proto3 + "message M { optional int32 a = 1; int32 b = 2; }", "000800", """{"a":0,"b":0}""")]
    [InlineData("message M { optional group G = 1 { optional sfixed32 a = 1; } }", "000B0DFFFFFFFF0C", """{"g":{"a":-1}}""")]
    [InlineData("message M { extensions 1; } extend M { optional bool x = 1; }", "000801", """{"[x]":true}""")]
    [InlineData("edition = '2023'; message M { M m = 1 [features.message_encoding = DELIMITED]; }", "000B0C", """{"m":{}}""")]
    public void Encodings_follow_the_syntax(string text, string hex, string json)
    {
        Assert.Equal(hex, Convert.ToHexString(Encode(Parse(text), json)));
        Assert.Equal(json, Decode(Parse(text), Convert.FromHexString(hex)));
    }

    [Theory]
    [InlineData("int32 a = 1; int32 b = 2;", "001001080218091003", """{"a":2,"b":3}""")]
    [InlineData("oneof o { int32 a = 1; int32 b = 2; }", "0010010802", """{"a":2}""")]
    [InlineData("M m = 1; repeated int32 a = 2;", "000A0210010A03120102", """{"m":{"a":[1,2]},"a":[]}""")]
    [InlineData("map<bool, int32> m = 1;", "000A0210010A021002", """{"m":{"false":2}}""")]
    public void Repeated_occurrences_are_merged(string body, string hex, string json) =>
        Assert.Equal(json, Decode(Parse($"{Proto3} message M {{ {body} }}"), Convert.FromHexString(hex)));
}
