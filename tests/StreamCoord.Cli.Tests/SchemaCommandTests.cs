namespace StreamCoord.Cli.Tests;

public sealed class SchemaCommandTests(OneSilo silo)
{
    private const string Price = """{"name":"price","type":{"type":"bytes","logicalType":"decimal","precision":10,"scale":2}}""";

    [Fact]
    public async Task ASubject_IsRegisteredTestedComparedAndDeleted()
    {
        string next = RecordOf(Price + """,{"name":"note","type":"string"}""");
        Assert.Equal(ExitCodes.Usage, (await RunAsync("schemas register a/b", RecordOf(Price))).Code);
        (await RunAsync("schemas register a/b --type avro", "\uFEFF" + RecordOf(Price))).Done();

        ToolResult refused = await RunAsync("schemas register a/b", next);
        (await RunAsync("schemas config a/b --compatibility forward --mode readonly")).Done();
        Assert.Equal(["Compatibility FORWARD, mode READWRITE."], (await RunAsync("schemas config a/b --mode default")).Lines);
        (await RunAsync("schemas register a/b", next)).Done();
        (await RunAsync("schemas register outer --type avro --reference R=a/b:2", """{"type":"array","items":"R"}""")).Done();

        Assert.Equal(ExitCodes.Refused, refused.Code);
        Assert.Contains("Version 1 lacks the new schema's field 'note'. Give the field a default", refused.Out);
        Assert.Contains("+      \"name\": \"note\",", (await RunAsync("schemas diff a/b")).Lines);
        Assert.Contains("Referenced by outer:1", (await RunAsync("schemas describe a/b")).Lines);
        Assert.Equal(["""[{"price":0.00,"note":""}]"""], (await RunAsync("schemas sample outer")).Lines);
        (await RunAsync("schemas delete outer")).Done();
        Assert.Matches("outer +AVRO +deleted", (await RunAsync("schemas list")).Out);
        (await RunAsync("schemas delete outer --permanent --yes")).Done();
        Assert.Contains("There is no subject 'outer'.", (await RunAsync("schemas get outer")).Error);
    }

    [Fact]
    public async Task WhatIsPrinted_CanBeProducedAgain()
    {
        const string Line = """105|{"price":19.99}""";
        (await RunAsync("schemas register priced-value --type avro", RecordOf(Price))).Done();

        (await RunAsync("produce priced -K | --key-format int64 --value-format schema", Line)).Done();

        Assert.Equal(Line, (await RunAsync("consume priced -e --readable -f %k|%s")).Out);
        Assert.Equal(Line, (await RunAsync("consume priced -g priced --from-beginning -n 1 --readable -f %k|%s")).Out);
        Assert.EndsWith("19.99}\n", (await RunAsync("search priced --newest --key 105")).Out);
        Assert.Contains("no field $.prize", (await RunAsync("topics copy priced priced --where $.prize>1")).Error);
    }

    [Fact]
    public async Task FilesWithOtherLineEndsOrBlankLines_MeanTheSame()
    {
        (await RunAsync("schemas register saved-value --type protobuf", "syntax='proto3';\r// A\rmessage A { int32 id = 1; }")).Done();

        (await RunAsync("produce saved --value-format schema", "{\"id\":1}\r\n \r\n{\"id\":2}\r\n\r\n")).Done();

        Assert.Equal(["{\"id\":1}", "{\"id\":2}"], (await RunAsync("consume saved -e --readable")).Lines);
    }

    private static string RecordOf(string fields) => $$"""{"type":"record","name":"R","fields":[{{fields}}]}""";

    private Task<ToolResult> RunAsync(string line, string input = "") => silo.RunAsync(line.Split(' '), input);
}
