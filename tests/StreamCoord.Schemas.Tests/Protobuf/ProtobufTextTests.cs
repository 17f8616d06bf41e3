using System.Text;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using StreamCoord.Schemas.Formats;
using static StreamCoord.Schemas.Tests.Protobuf.Protos;

namespace StreamCoord.Schemas.Tests.Protobuf;

[RunsIn(TestTier.Fast)]
public sealed class ProtobufTextTests
{
    internal const string Shop = """
        syntax = "proto3";
        package shop.v1;
        import "google/protobuf/timestamp.proto";
        import public "google/protobuf/descriptor.proto";
        option java_package = "a" 'b\x41\u00e9';
        message Order {
          option (rule).min = -0x10;
          option (rule).names = "x";
          reserved 20 to max, 9;
          reserved "old";
          map<string, Line> lines = 4;
          message Line { optional double unit_price = 1 [json_name = "price", deprecated = true]; }
          oneof payment { string card = 3; State state = 2; }
          repeated sint32 deltas = 5 [packed = false, json_name = "deltas"];
          google.protobuf.Timestamp at = 1;
        }
        enum State { option allow_alias = true; NEW = 0; PAID = 1; DONE = 1; BAD = -1; reserved 5 to max; }
        message Rule {
          option (rule) = { min: 0 names: ["b", "a"] limits { key: "z" value: 1.50 } limits < key: "a" > };
          sint64 min = 1; repeated string names = 2; map<string, float> limits = 3;
        }
        extend google.protobuf.MessageOptions { Rule rule = 5000; }
        service Orders { rpc Watch (Rule) returns (stream Order) { option deprecated = true; } rpc Get (Rule) returns (Order) {} }
        """;

    private const string Legacy = """
        message M {
          required int32 a = 1 [default = 017];
          optional bytes b = 2 [default = "\xff\0'\""];
          optional float c = 3 [default = 1e10];
          optional double d = 4 [default = -inf];
          repeated group Item = 5 { optional string s = 1 [default = "é\n"]; }
          extensions 200 to max, 100;
        }
        extend M { optional bool flag = 100; }
        """;

    private const string Editions = """
        edition = "2023";
        option features.field_presence = IMPLICIT;
        option features.repeated_field_encoding = EXPANDED;
        message M { reserved old; M m = 2 [features.message_encoding = DELIMITED]; map<int32, string> n = 1; }
        """;

    [Theory]
    [InlineData(Shop)]
    [InlineData(Legacy)]
    [InlineData(Editions)]
    [InlineData("edition = '2024'; export message M { local enum E { E_ZERO = 0; } E e = 1; }")]
    public async Task Text_and_descriptors_agree_with_protoc(string text)
    {
        var schema = Parse(text);
        Assert.Equal(schema.Canonical, Parse(schema.Canonical).Canonical);
        Assert.Equal(schema.Normalized, Parse(schema.Normalized).Canonical);
        var set = new FileDescriptorSet();
        foreach (string source in new[] { text, schema.Canonical, schema.Normalized })
        {
            set = FileDescriptorSet.Parser.ParseFrom(await ProtocAsync(Encoding.UTF8.GetBytes(source)));
            Assert.Equal(schema.Normalized, Parse(set.File[^1].ToByteString().ToBase64()).Normalized);
        }

        string serialized = schema.Format("serialized")!;
        Assert.Equal(schema.Normalized, Parse(serialized).Normalized);
        set.File[^1] = FileDescriptorProto.Parser.ParseFrom(ByteString.FromBase64(serialized));
        Assert.Equal(
            schema.Name,
            FileDescriptor.BuildFromByteStrings(set.File.Select(item => item.ToByteString()))[^1].MessageTypes[0].FullName
        );
        Assert.NotEmpty(await ProtocAsync(set.ToByteArray(), isDescriptorSet: true));
    }

    [Fact]
    public async Task A_map_before_a_nested_message_keeps_the_indexes_of_the_descriptor()
    {
        var set = FileDescriptorSet.Parser.ParseFrom(await ProtocAsync(Encoding.UTF8.GetBytes(Shop)));
        var stored = Parse(Parse(set.File[^1].ToByteString().ToBase64()).Canonical);
        Assert.Equal("040002", Convert.ToHexString(Encode(stored, "{}", "Order.Line")));
    }

    [Fact]
    public void Only_normalized_text_is_sorted_and_qualified()
    {
        var schema = Parse(Proto3 + "package p; /* a */ message M{M b=2;int32 a=1;} // b");
        Assert.Equal("syntax = \"proto3\";\npackage p;\n\nmessage M {\n  M b = 2;\n  int32 a = 1;\n}\n", schema.Canonical);
        Assert.Equal("syntax = \"proto3\";\npackage p;\n\nmessage M {\n  int32 a = 1;\n  .p.M b = 2;\n}\n", schema.Normalized);
        Assert.DoesNotContain("exten", Parse(Legacy).Format("ignore_extensions"), StringComparison.Ordinal);
    }

    [Fact]
    public void Clients_can_register_descriptor_proto_itself() =>
        Assert.Equal("google.protobuf.FileDescriptorSet", Parse(DescriptorReflection.Descriptor.SerializedData.ToBase64()).Name);

    [Fact]
    public void Only_public_imports_are_transitive()
    {
        const string Text = Proto3 + "import 'b'; message M { A a = 1; }";
        var a = ("a", Parse(Proto3 + "message A { int32 n = 1; }").Format("serialized")!);
        Assert.Equal("""{"a":{"n":0}}""", Decode(Parse(Text, a, ("b", "import public 'a';")), [0, 10, 0]));
        Assert.Throws<SchemaException>(() => Parse(Text, a, ("b", "import 'a';")));
    }

    [Fact]
    public void Edited_tags_survive_a_descriptor()
    {
        var schema = Parse(
            Proto3 + "package io.confluent.x; message M { string s = 1 [(confluent.field_meta) = {doc: 'kept' tags: 'A'}]; }"
        );
        var entity = new SchemaEntity("M.s", "sr_field");
        var edited = Parse(Parse(schema.EditTags([new(entity, ["PII"])], [new(entity, ["A"])])).Format("serialized")!);
        var found = Assert.Single(edited.FindTags());
        Assert.Equal((entity, "PII"), (found.SchemaEntity, Assert.Single(found.Tags)));
        Assert.Contains("doc: \"kept\"", edited.Canonical, StringComparison.Ordinal);
        Assert.Throws<SchemaException>(() => schema.EditTags([new(new("M.x", "sr_field"), ["A"])], []));
    }
}
