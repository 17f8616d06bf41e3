using StreamCoord.Schemas.Formats;
using StreamCoord.TestSupport;
using static StreamCoord.Schemas.Tests.Avro.AvroText;

namespace StreamCoord.Schemas.Tests.Avro;

[RunsIn(TestTier.Fast)]
public sealed class AvroCompatibilityTests
{
    private const string Open = "{'type':'record','name':'R','fields':[";
    private const string Empty = Open + "]}";
    private const string OneField = Open + "{'name':'a','type':'int'}]}";
    private const string Symbols = "{'type':'enum','name':'E','symbols':";
    private const string NoDefault = "READER_FIELD_MISSING_DEFAULT_VALUE at /fields/0";
    private const string Decimal = "{'type':'bytes','logicalType':'decimal','precision':";
    private const string Time = "{'type':'long','logicalType':";
    private const string Mismatch = "TYPE_MISMATCH at /";

    // Each type has a value for every branch and symbol.
    private static readonly (string Type, string[] Values)[] Leaves =
    [
        ("'int'", ["1"]),
        ("'long'", ["5000000000"]),
        ("'double'", ["1.5"]),
        ("'string'", ["'s'"]),
        ("['null','int']", ["null", "{'int':1}"]),
        ("['long','null']", ["null", "{'long':1}"]),
        (Symbols + "['A']}", ["'A'"]),
        (Symbols + "['B','A']}", ["'A'", "'B'"]),
    ];

    [Theory]
    [InlineData(Empty, Open + "{'name':'a','type':'int','default':1}]}", "", "")]
    [InlineData(Empty, OneField, NoDefault, "")]
    [InlineData(OneField, Open + "{'name':'b','type':'int','aliases':['a']}]}", "", NoDefault)]
    [InlineData("'int'", "'long'", "", Mismatch)]
    [InlineData("'long'", "'float'", "", Mismatch)]
    [InlineData("'string'", "'bytes'", "", "")]
    [InlineData("'int'", "['null','int']", "", Mismatch)]
    [InlineData("['int']", "['long']", "", "MISSING_UNION_BRANCH at /")]
    [InlineData(Symbols + "['A']}", Symbols + "['A','B']}", "", "MISSING_ENUM_SYMBOLS at /symbols")]
    [InlineData(Symbols + "['A'],'default':'A'}", Symbols + "['A','B']}", "", "")]
    [InlineData(Empty, "{'type':'record','name':'S','fields':[],'aliases':['R']}", "", "NAME_MISMATCH at /name")]
    [InlineData(Empty, Open + "],'namespace':'n'}", "", "")]
    [InlineData(Empty, "[" + OneField + "," + Open + "],'namespace':'n'}]", "", "")]
    [InlineData(Empty, Open + "{'name':'r','type':['null','R'],'default':null}]}", "", "")]
    [InlineData(Open + "{'name':'r','type':['null','R']}]}", Open + "{'name':'r','type':['R','null']}]}", "", "")]
    [InlineData(
        "{'type':'fixed','name':'F','size':1}",
        "{'type':'fixed','name':'F','size':2}",
        "FIXED_SIZE_MISMATCH at /size",
        "FIXED_SIZE_MISMATCH at /size"
    )]
    [InlineData("'int'", "{'type':'int','logicalType':'date'}", "", "")]
    [InlineData(Decimal + "10,'scale':2}", Decimal + "10,'scale':4}", Mismatch, Mismatch)]
    [InlineData(Decimal + "10,'scale':2}", "{'type':'bytes','logicalType':'big-decimal'}", Mismatch, Mismatch)]
    [InlineData(Decimal + "10}", Decimal + "10,'scale':0}", "", "")]
    [InlineData(Decimal + "10,'scale':2}", Decimal + "12,'scale':2}", "", Mismatch)]
    [InlineData(Time + "'timestamp-millis'}", Time + "'timestamp-micros'}", Mismatch, Mismatch)]
    [InlineData(Time + "'timestamp-micros'}", Time + "'time-micros'}", Mismatch, Mismatch)]
    [InlineData(Time + "'timestamp-millis'}", Time + "'local-timestamp-millis'}", "", "")]
    [InlineData("{'type':'int','logicalType':'date'}", Time + "'timestamp-millis'}", Mismatch, Mismatch)]
    [InlineData("{'type':'array','items':'int'}", "{'type':'map','values':'int'}", Mismatch, Mismatch)]
    public void Changes_get_the_registry_verdict(string before, string after, string backward, string forward)
    {
        Assert.Equal(backward, Problems(after, before));
        Assert.Equal(forward, Problems(before, after));

        static string Problems(string reader, string writer) =>
            string.Concat(Parse(reader).FindProblemsReading(Parse(writer)).Select(problem => problem.Split(':')[0]));
    }

    [Fact]
    public void Another_scale_is_found_in_an_optional_fixed_field()
    {
        static ParsedSchema WithScale(int scale) =>
            Parse(
                Open
                    + "{'name':'price','type':['null',{'type':'fixed','name':'F','size':8,'logicalType':'decimal','precision':10,'scale':"
                    + scale
                    + "}]}]}"
            );

        Assert.Contains("decimal(10, 4) is not the writer's decimal(10, 2)", WithScale(4).FindProblemsReading(WithScale(2))[0]);
    }

    [Fact]
    public void Apache_Avro_reads_all_data_exactly_when_the_verdict_says_so()
    {
        int seed = TestSeed.Next();
        var random = new Random(seed);
        for (int i = 0; i < 300; i++)
        {
            int[] shape = [random.Next(3), random.Next(3), 2];
            var (writer, values) = Generate(random, shape);
            var (reader, _) = Generate(random, shape);
            bool reads = values.All(value => ApacheAvro.Rewrite(reader.Canonical, writer.Canonical, Encode(writer, value)) is not null);
            bool isCompatible = reader.FindProblemsReading(writer).Count == 0;
            Assert.True(reads == isCompatible, $"Seed {seed}: verdict {isCompatible} for {reader.Canonical} reading {writer.Canonical}");
        }
    }

    private static (ParsedSchema Schema, string[] Values) Generate(Random random, int[] shape)
    {
        var (type, values) = Leaves[random.Next(Leaves.Length)];
        foreach (var (level, kind) in shape.Index())
        {
            string name = $"R{level}";
            var (outer, open, close) = (kind, random.Next(4)) switch
            {
                (0, _) => ("{'type':'array','items':" + type + "}", "[", "]"),
                (1, _) => ("{'type':'map','values':" + type + "}", "{'k':", "}"),
                (_, 0) => (RecordOf(FieldOf("a", type) + ",{'name':'b','type':'int'}", name), "{'b':1,'a':", "}"),
                (_, 1) => (RecordOf("{'name':'b','type':'int','default':2}," + FieldOf("a", type), name), "{'a':", "}"),
                _ => (RecordOf(FieldOf("a", type), name), "{'a':", "}"),
            };
            type = outer;
            values = [.. values.Select(value => open + value + close)];
        }

        return (Parse(type), values);
    }
}
