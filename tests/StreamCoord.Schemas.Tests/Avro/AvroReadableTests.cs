using StreamCoord.Schemas.Formats;
using StreamCoord.TestSupport;
using static StreamCoord.Schemas.Tests.Avro.AvroText;

namespace StreamCoord.Schemas.Tests.Avro;

[RunsIn(TestTier.Fast)]
public sealed class AvroReadableTests
{
    private const string Price = "{'type':'bytes','logicalType':'decimal','precision':10,'scale':2}";
    private const string Date = "{'type':'int','logicalType':'date'}";
    private const string Instant = "{'type':'long','logicalType':'timestamp-millis'}";

    [Theory]
    [InlineData(Price, @"'\u0007\u00CF'", "19.99")]
    [InlineData(Price, @"'\u00F6'", "-0.10")]
    [InlineData(Date, "20000", "'2024-10-04'")]
    [InlineData(Date, "2147483647", "2147483647")]
    [InlineData(Instant, "-1", "'1969-12-31T23:59:59.999Z'")]
    [InlineData("{'type':'long','logicalType':'local-timestamp-nanos'}", "1", "'1970-01-01T00:00:00.000000001'")]
    [InlineData("{'type':'int','logicalType':'time-millis'}", "3723004", "'01:02:03.004'")]
    [InlineData(
        "{'type':'fixed','name':'U','size':16,'logicalType':'uuid'}",
        "'0123456789abcdef'",
        "'30313233-3435-3637-3839-616263646566'"
    )]
    [InlineData("'bytes'", "'a'", "'0x61'")]
    [InlineData("['null','string','long','double']", "{'double':1.5}", "1.5")]
    [InlineData("['int','long']", "{'long':5000000000}", "5000000000")]
    [InlineData("['int','long']", "{'long':5}", "{'long':5}")]
    public void Values_are_shown_as_people_write_them(string type, string standard, string readable)
    {
        ParsedSchema schema = Parse(type);
        byte[] payload = Encode(schema, standard);

        Assert.Equal(Quote(readable), schema.Show(payload));
        Assert.Equal(payload, schema.Produce(Quote(readable)));
    }

    [Theory]
    [InlineData(Price, "19.999")]
    [InlineData(Price, "1e9")]
    [InlineData(Price, "1e2000000000")]
    [InlineData(Date, "'01/02/2024'")]
    [InlineData(Date, "'2024-02-30'")]
    [InlineData(Date, "'2024-10-04T12:00'")]
    [InlineData(Instant, "'2024-10-04T12:00:00.0001Z'")]
    [InlineData("'bytes'", "'0x6'")]
    [InlineData("'int'", "1.5")]
    [InlineData("'int'", "1,'misspelled':2")]
    public void Nothing_is_rounded_guessed_or_dropped(string type, string value) =>
        Assert.Throws<SchemaException>(() => Parse(RecordOf(FieldOf("f", type))).Produce(Quote("{'f':" + value + "}")));

    [Fact]
    public void The_sample_of_a_recursive_record_ends() =>
        Assert.Equal(Quote("{'next':null}"), Parse(RecordOf(FieldOf("next", "['null','R']"))).CreateSample()!.ToJsonString());

    [Fact]
    public void Generated_values_survive_being_shown_and_produced()
    {
        var random = new Random(TestSeed.Next());
        for (int i = 0; i < 1_000; i++)
        {
            RandomAvro.Shape shape = new RandomAvro(random).Next(depth: 3);
            ParsedSchema schema = Parse(shape.Schema);
            byte[] sample = schema.Produce(schema.CreateSample()?.ToJsonString() ?? "null");
            foreach (byte[] payload in Enumerable.Range(0, 10).Select(_ => Encode(schema, shape.Value())).Append(sample))
            {
                Assert.True(payload.SequenceEqual(schema.Produce(schema.Show(payload))), $"{shape.Schema}: {Decode(schema, payload)}");
            }
        }
    }
}
