using System.Text;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using StreamCoord.Schemas.Formats;
using StreamCoord.TestSupport;
using static StreamCoord.Schemas.Tests.Protobuf.Protos;

namespace StreamCoord.Schemas.Tests.Protobuf;

[RunsIn(TestTier.Fast)]
public sealed class ProtobufReadableTests
{
    private const string Head =
        Proto3 + "import 'google/protobuf/timestamp.proto'; import 'google/protobuf/wrappers.proto'; enum E { Z = 0; A = 1; }";

    private static readonly (string Types, string Values)[] Kinds =
    [
        ("int32 sint32 sfixed32", "0 -2147483648 7"),
        ("int64 sint64 sfixed64 google.protobuf.Int64Value", "'0' '-9223372036854775808' '9007199254740993'"),
        ("uint64 fixed64", "'18446744073709551615' '1'"),
        ("float double", "0.1 -0.0 1e30 'NaN' '-Infinity'"),
        ("string bytes", "'' 'AP8='"),
        ("bool", "true false"),
        ("E", "'A' 9"),
        ("M", "{}"),
        ("google.protobuf.Timestamp", "'0001-01-01T00:00:00Z' '2024-10-04T12:00:00.000000001Z' '1969-12-31T23:59:59.500Z'"),
    ];

    private static readonly (string Field, string Value)[] Labels =
    [
        ("@ #;", "@"),
        ("optional @ #;", "@"),
        ("repeated @ #;", "[@,@]"),
        ("map<int64, @> #;", "{'-1':@}"),
    ];

    [Fact]
    public void Generated_values_survive_being_shown_and_produced()
    {
        var random = new Random(TestSeed.Next());
        for (int i = 0; i < 300; i++)
        {
            var fields = (
                from number in Enumerable.Range(1, 6)
                let kind = random.Pick(Kinds)
                let label = random.Pick(Labels)
                select (
                    Text: label.Field.Replace("@", random.Pick(kind.Types.Split(' '))).Replace("#", $"field_{number} = {number}"),
                    Json: $"'field_{number}':{label.Value.Replace("@", random.Pick(kind.Values.Split(' ')))}"
                )
            ).ToList();
            var schema = Parse($"{Head} message M {{ {string.Concat(fields.Select(field => field.Text))} }}");
            string value = $"{{{string.Join(',', fields.Select(field => field.Json))}}}".Replace('\'', '"');
            foreach (byte[] payload in new[] { Encode(schema, value), schema.Produce(schema.CreateSample()!.ToJsonString()) })
            {
                Assert.True(payload.SequenceEqual(schema.Produce(schema.Show(payload))), $"{schema.Canonical}: {value}");
            }
        }
    }

    [Theory]
    [InlineData("message A { extensions 1 to 2; } extend A { optional group G = 1 {} optional bool x = 2; } message B {} message C {}")]
    [InlineData("message A { map<int32, A> m = 1; message B {} message C {} } message D { message E {} map<int32, A> m = 1; }")]
    [InlineData("message A { message B {} oneof o { group G = 2 {} group H = 1 {} } message C {} }")]
    public async Task Messages_are_numbered_as_by_protoc(string text)
    {
        FileDescriptorProto compiled = await CompileAsync(text);
        foreach (string source in new[] { text, compiled.ToByteString().ToBase64() })
        {
            string stored = AsWritten(source).Canonical;
            Assert.Equal(stored, Parse(stored).Canonical);
            Assert.All(Declared(compiled), each => Assert.Equal(each.Name, Parse(stored).ReadName(each.Indexes).Name));
        }

        Assert.Equal(Declared(compiled).Select(Print), Declared(await CompileAsync(AsWritten(text).Canonical)).Select(Print));

        static string Print((string Name, byte[] Indexes) message) => message.Name + Convert.ToHexString(message.Indexes);
    }

    [Fact]
    public void Stored_text_without_the_mark_counts_declared_messages_first() =>
        Assert.Equal("A.C", Parse("message A { map<int32, A> m = 1; message B {} message C {} }").ReadName([4, 0, 2]).Name);

    private static ParsedSchema AsWritten(string text) => ParsedSchema.Parse(SchemaType.Protobuf, new(text, []) { IsAsWritten = true });

    private static async Task<FileDescriptorProto> CompileAsync(string text) =>
        FileDescriptorSet.Parser.ParseFrom(await ProtocAsync(Encoding.UTF8.GetBytes(text))).File[^1];

    private static IEnumerable<(string Name, byte[] Indexes)> Declared(FileDescriptorProto file) =>
        file
            .MessageType.SelectMany(
                (outer, i) =>
                    outer
                        .NestedType.Select((inner, j) => ($"{outer.Name}.{inner.Name}", new byte[] { 4, (byte)(2 * i), (byte)(2 * j) }))
                        .Append((outer.Name, [2, (byte)(2 * i)]))
            )
            .Where(each => !each.Item1.EndsWith("Entry", StringComparison.Ordinal));
}
