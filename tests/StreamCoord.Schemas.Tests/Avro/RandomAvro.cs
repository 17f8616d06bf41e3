using System.Numerics;
using static StreamCoord.Schemas.Tests.Avro.AvroText;

namespace StreamCoord.Schemas.Tests.Avro;

/// <summary>Generates one schema, with values in Avro's JSON encoding. Names and texts are chosen to be mistaken for other types.</summary>
internal sealed class RandomAvro(Random random)
{
    private const string Decimal = "'logicalType':'decimal','precision':40,'scale':3";

    private static readonly string[] Names = ["a", "b", "int", "map"];

    private int _named;

    public Shape Next(int depth) => depth > 0 && random.Next(2) == 0 ? Union(depth) : Branch(depth);

    private Shape Union(int depth)
    {
        Shape[] branches = [.. Enumerable.Range(0, random.Next(1, 6)).Select(_ => Branch(depth)).DistinctBy(branch => branch.Name)];
        return new("", $"[{string.Join(',', branches.Select(branch => branch.Schema))}]", () =>
            random.Pick(branches) is { Name: not "null" } branch ? $"{{'{branch.Name}':{branch.Value()}}}" : "null"
        );
    }

    private Shape Branch(int depth)
    {
        string name = $"N{_named++}";
        return random.Next(depth > 0 ? 17 : 12) switch
        {
            0 => Plain("null", "null"),
            1 => Plain("boolean", "true", "false"),
            2 => Plain("string", "''", "'A'", "'NaN'", "'0x00'", "'2024-10-04'", "'é😀'"),
            3 => Plain(random.Pick("float", "double"), "5", "0.1", "-0.0", "1e30", "'NaN'", "'-Infinity'"),
            4 => Integer("int", 32, random.Pick("none", "date", "time-millis")),
            5 => Integer("long", 0, random.Pick("none", "time-micros", "timestamp-millis", "timestamp-nanos", "local-timestamp-micros")),
            6 => new("bytes", "'bytes'", () => Text(Bytes(random.Next(3)))),
            7 => new("bytes", $"{{'type':'bytes',{Decimal}}}", () =>
                Text(new BigInteger(Bytes(random.Next(14))).ToByteArray(isBigEndian: true))
            ),
            8 => Fixed(name, random.Next(1, 14), random.Pick(Decimal, "'doc':''")),
            9 => Fixed(name, 16, "'logicalType':'uuid'"),
            10 => Fixed(name, 12, "'logicalType':'duration'"),
            11 => new(name, $"{{'type':'enum','name':'{name}','symbols':['A','NaN']}}", () => random.Pick("'A'", "'NaN'")),
            12 when Next(depth - 1) is var item => new("array", $"{{'type':'array','items':{item.Schema}}}", () =>
                $"[{string.Join(',', SomeNames().Select(_ => item.Value()))}]"
            ),
            13 when Next(depth - 1) is var item => new("map", $"{{'type':'map','values':{item.Schema}}}", () =>
                Members(SomeNames().Select(key => (key, item)))
            ),
            _ => Record(name, [.. SomeNames().Select(field => (field, Next(depth - 1)))]),
        };
    }

    private static Shape Record(string name, (string Name, Shape Type)[] fields) =>
        new(name, RecordOf(string.Join(',', fields.Select(field => FieldOf(field.Name, field.Type.Schema))), name), () => Members(fields));

    private static string Members(IEnumerable<(string Name, Shape Type)> members) =>
        $"{{{string.Join(',', members.Select(member => $"'{member.Name}':{member.Type.Value()}"))}}}";

    private static string Text(byte[] bytes) => $"'{string.Concat(bytes.Select(one => $@"\u{one:x4}"))}'";

    private IEnumerable<string> SomeNames() => random.GetItems(Names, random.Next(3)).Distinct();

    private byte[] Bytes(int count) => random.GetItems<byte>([0, 1, 0x7F, 0x80, 0xCF, 0xFF], count);

    private Shape Plain(string type, params string[] values) => new(type, $"'{type}'", () => random.Pick(values));

    private Shape Integer(string type, int shiftMin, string logical) =>
        new(type, $"{{'type':'{type}','logicalType':'{logical}'}}", () =>
            FormattableString.Invariant($"{random.NextInt64(long.MinValue, long.MaxValue) >> random.Next(shiftMin, 64)}")
        );

    private Shape Fixed(string name, int size, string attributes) =>
        new(name, $"{{'type':'fixed','name':'{name}','size':{size},{attributes}}}", () => Text(Bytes(size)));

    internal sealed record Shape(string Name, string Schema, Func<string> Value);
}
