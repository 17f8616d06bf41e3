using System.Text;
using StreamCoord.Schemas.Formats;
using StreamCoord.TestSupport;
using static StreamCoord.Schemas.Tests.Protobuf.Protos;

namespace StreamCoord.Schemas.Tests.Protobuf;

[RunsIn(TestTier.Fast)]
public sealed class ProtobufBadInputTests
{
    [Theory]
    [InlineData("message M {", "line 1")]
    [InlineData("import 'x';", "Add a reference")]
    [InlineData("message M { X a = 1; }", "type 'X'")]
    [InlineData("message M { M a = 1; M b = 1; }", "no other field")]
    [InlineData("message M { reserved 1 to 3; M a = 2; }", "reserved number 2")]
    [InlineData("message M { map<float, M> a = 1; }", "map key")]
    [InlineData("enum E { A = 1; }", "number 0")]
    [InlineData("option java_package = 1;", "java_package")]
    public void Invalid_schemas_are_explained(string text, string part) => AssertRefused(part, () => Parse(Proto3 + text));

    [Theory]
    [InlineData("""{"x":1}""", "unknown field")]
    [InlineData("""{"deltas":[2147483648]}""", "sint32")]
    [InlineData("""{"deltas":[1.5]}""", "sint32")]
    [InlineData("""{"card":"a","state":"NEW"}""", "payment")]
    [InlineData("""{"at":"today"}""", "Timestamp")]
    public void Invalid_values_are_explained(string json, string part) =>
        AssertRefused(part, () => Encode(Parse(ProtobufTextTests.Shop), json));

    [Fact]
    public void Depth_and_size_are_limited()
    {
        AssertRefused("nested", () => Parse(Repeat("message M {")));
        AssertRefused("nested", () => Parse("option (a) = " + Repeat("{a")));
        var schema = Parse(Proto3 + $"message M {{ repeated M m = 1 [json_name = '{Repeat("m")}']; }}");
        AssertRefused("nested", () => Decode(schema, Convert.FromHexString("00" + Repeat("13"))));
        AssertRefused("too large", () => Decode(schema, Convert.FromHexString("00" + Repeat("0A00"))));
        AssertRefused("truncated", () => Decode(schema, Convert.FromHexString("000AFFFFFFFF07")));
        AssertRefused("indexes", () => Decode(schema, [2, 2]));
    }

    [Fact]
    public void A_long_chain_of_types_is_compared()
    {
        string chain =
            Proto3 + string.Concat(Enumerable.Range(0, 10_000).Select(i => $"message M{i} {{ M{i + 1} a = 1; M{i + 1} b = 2; }}"));
        Assert.Single(
            Parse(chain + "message M10000 { bool a = 1; }").FindProblemsReading(Parse(chain + "message M10000 { bytes a = 1; }"))
        );
    }

    [Fact]
    public void Damaged_input_is_accepted_or_refused()
    {
        int seed = TestSeed.Next();
        var random = new Random(seed);
        var schema = Parse(ProtobufTextTests.Shop);
        byte[] payload = Encode(schema, """{"at":"2020-01-01T00:00:00Z","card":"c","lines":{"a":{"price":1}},"deltas":[1]}""");
        Damage(payload, bytes => Decode(schema, bytes));
        Damage(Encoding.UTF8.GetBytes(ProtobufTextTests.Shop), bytes => Reparse(Encoding.UTF8.GetString(bytes)));
        Damage(Convert.FromBase64String(schema.Format("serialized")!), bytes => Reparse(Convert.ToBase64String(bytes)));

        static void Reparse(string text)
        {
            string canonical = Parse(text).Canonical;
            Assert.Null(Record.Exception(() => Assert.Equal(canonical, Parse(canonical).Canonical)));
        }

        void Damage(byte[] original, Action<byte[]> use)
        {
            for (int i = 0; i < 300; i++)
            {
                byte[] bytes = [.. original];
                bytes[random.Next(bytes.Length)] ^= (byte)(1 << random.Next(8));
                var error = Record.Exception(() => use(bytes));
                Assert.True(error is null or SchemaException, $"Seed {seed}: {error}");
            }
        }
    }

    private static string Repeat(string text) => string.Concat(Enumerable.Repeat(text, 20_000));

    private static void AssertRefused(string part, Action action) =>
        Assert.Contains(part, Assert.Throws<SchemaException>(action).Message, StringComparison.Ordinal);
}
