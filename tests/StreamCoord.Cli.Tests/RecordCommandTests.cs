using System.Text;
using System.Text.Json.Nodes;
using Confluent.Kafka;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests;

public sealed class RecordCommandTests(OneSilo silo)
{
    [Fact]
    public async Task Lines_AreProducedAndConsumed()
    {
        ToolResult produced = (await silo.RunAsync(["produce", "lines"], "one\ntwo\nthree\n")).Done();
        Assert.Equal("3 records are durable.\n", produced.Error);

        Assert.Equal(["one", "two", "three"], (await silo.RunAsync(["consume", "lines", "--from-beginning", "-n", "3"])).Done().Lines);
        Assert.Equal(
            ["Partition:0\tOffset:1\tnull\ttwo"],
            (
                await silo.RunAsync([
                    "consume",
                    "lines",
                    "--partition",
                    "0",
                    "--offset",
                    "1",
                    "-n",
                    "1",
                    "--print-key",
                    "--print-offset",
                    "--print-partition",
                ])
            )
                .Done()
                .Lines
        );
    }

    [Fact]
    public async Task RecordsWithASchema_AreEncodedAndDecoded()
    {
        using var schema = new StringContent("""{"schema":"\"int\""}""", null, "application/json");
        using HttpResponseMessage registered = await silo.Silo.Http.PostAsync(
            new Uri("/subjects/ints-value/versions", UriKind.Relative),
            schema,
            TestContext.Current.CancellationToken
        );
        registered.EnsureSuccessStatusCode();
        (await silo.RunAsync(["produce", "ints", "--value-schema", "latest", "-K", "="], "k=33\n")).Done();

        foreach (string source in (string[])["--exit", "--partition=0", "--group=ints", "--offset=earliest", "--offset=-1"])
        {
            Assert.Equal(
                ["33"],
                (await silo.RunAsync(["consume", "ints", "--decode", "--from-beginning", "-n", "1", source])).Done().Lines
            );
        }
        Assert.Equal(["6"], (await silo.RunAsync(["consume", "ints", "-e", "--format", "%S\\n"])).Done().Lines);
    }

    [Fact]
    public async Task Keys_LandWhereKafkasClientsPutThem()
    {
        (await silo.RunAsync(["topics", "create", "keyed", "--partitions", "5"])).Done();
        string[] keys = [.. Enumerable.Range(0, 40).Select(i => $"key-{i}")];
        (
            await silo.RunAsync(
                ["produce", "keyed", "-K", ":", "-H", "from=tool"],
                string.Concat(keys.Select(key => $"{key}:value of {key}\n"))
            )
        ).Done();
        using (
            IProducer<string, string> producer = new ProducerBuilder<string, string>(
                new ProducerConfig { BootstrapServers = silo.Silo.Kafka, Partitioner = Partitioner.Murmur2Random }
            ).Build()
        )
        {
            await Task.WhenAll(
                keys.Select(key =>
                    producer.ProduceAsync(
                        "keyed",
                        new Message<string, string> { Key = key, Value = "again" },
                        TestContext.Current.CancellationToken
                    )
                )
            );
        }

        JsonNode[] records =
        [
            .. (await silo.RunAsync(["consume", "keyed", "--from-beginning", "-n", "80", "-o", "json"]))
                .Done()
                .Lines.Select(line => JsonNode.Parse(line)!),
        ];

        Assert.All(records.GroupBy(record => (string)record["key"]!), key =>
            Assert.Single(key.Select(record => (int)record["partition"]!).Distinct())
        );
        Assert.Equal(40, records.Count(record => (string?)record["headers"]?.AsArray().FirstOrDefault()?["name"] == "from"));
    }

    [Fact]
    public async Task Group_ContinuesAfterWhatWasPrinted()
    {
        (await silo.RunAsync(["produce", "grouped"], "1\n2\n3\n4\n5\n")).Done();

        Assert.Equal(
            ["1", "2"],
            (await silo.RunAsync(["consume", "grouped", "-g", "tool-group", "--from-beginning", "-n", "2"])).Done().Lines
        );
        Assert.Equal(
            ["3", "4", "5"],
            (await silo.RunAsync(["consume", "grouped", "-g", "tool-group", "--from-beginning", "-n", "3"])).Done().Lines
        );
    }

    [Fact]
    public async Task File_IsProducedWhole()
    {
        using var directory = new TemporaryDirectory();
        string file = Path.Combine(directory.Path, "lines.txt");
        await File.WriteAllLinesAsync(file, Enumerable.Range(0, 100_000).Select(i => $"line {i}"), TestContext.Current.CancellationToken);

        JsonNode reply = JsonNode.Parse((await silo.RunAsync(["produce", "from-file", "-f", file, "-o", "json"])).Done().Out)!;

        Assert.Equal(100_000, (long)reply["records"]!);
        Assert.Equal(
            ["line 99999"],
            (await silo.RunAsync(["consume", "from-file", "--partition", "0", "--offset", "99999", "-n", "1"])).Done().Lines
        );
    }

    [Fact]
    public async Task Consume_EndsOnTimeout_OrCancellation()
    {
        (await silo.RunAsync(["produce", "few"], "x\n")).Done();

        Assert.Equal(["x"], (await silo.RunAsync(["consume", "few", "--from-beginning", "--timeout-ms", "300"])).Done().Lines);
        using var stop = new CancellationTokenSource();
        Task<int> endless = Tool.RunUntilAsync(
            ["consume", "few", "--url", silo.Silo.Http.BaseAddress!.ToString()],
            TextWriter.Null,
            TextWriter.Null,
            "",
            stop.Token
        );
        await stop.CancelAsync();
        Assert.Equal(ExitCodes.Interrupted, await endless);
    }

    [Fact]
    public async Task LineWithoutTheSeparator_IsRefusedByName()
    {
        ToolResult result = await silo.RunAsync(["produce", "half-keyed", "-K", ":"], "a:1\nb\n");

        Assert.Equal(ExitCodes.Refused, result.Code);
        Assert.Contains("Line 2: Missing key separator ':'", result.Error, StringComparison.Ordinal);
        Assert.Contains("'b'. No record was imported", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task FileThatFailed_IsResumedWithoutDuplicates()
    {
        using var directory = new TemporaryDirectory();
        string file = Path.Combine(directory.Path, "keyed.txt");
        string[] lines = [.. Enumerable.Range(0, 50_000).Select(i => $"{i}:{new string('x', 20)}")];
        lines[40_000] = "wrong";
        await File.WriteAllLinesAsync(file, lines, TestContext.Current.CancellationToken);

        ToolResult failed = await silo.RunAsync(["produce", "resumed", "-K", ":", "-f", file]);

        Assert.Contains("Line 40001: ", failed.Error, StringComparison.Ordinal);
        Assert.Contains("40000 records were imported", failed.Error, StringComparison.Ordinal);
        Assert.Contains("--resume 40001.", failed.Error, StringComparison.Ordinal);
        lines[40_000] = "right:1";
        await File.WriteAllLinesAsync(file, lines, TestContext.Current.CancellationToken);
        Assert.Equal(
            "10000 records are durable.\n",
            (await silo.RunAsync(["produce", "resumed", "-K", ":", "-f", file, "--resume", "40001"])).Done().Error
        );
    }

    [Fact]
    public async Task ValuesThatAreNoText_ComeOutAsTheyAre()
    {
        byte[] lines = [0xff, 0, (byte)'\r', (byte)'\n', (byte)'a', (byte)'\n'];
        using var content = new ByteArrayContent(lines) { Headers = { { "Content-Type", "application/octet-stream" } } };
        (
            await silo.Silo.Http.PutAsync("/v1/topics/bytes/records:import", content, TestContext.Current.CancellationToken)
        ).EnsureSuccessStatusCode();

        Assert.Equal(lines, (await silo.RunAsync(["consume", "bytes", "--exit"])).Done().Bytes);
        Assert.Equal(lines, (await silo.RunAsync(["consume", "bytes", "-g", "bytes", "--from-beginning", "-n", "2"])).Done().Bytes);
    }

    [Fact]
    public async Task LastRecordsOfSeveralTopics_ArePrintedInAFormat()
    {
        (await silo.RunAsync(["produce", "last-a"], "1\n2\n3\n")).Done();
        (await silo.RunAsync(["produce", "last-b", "-K", ":", "--null-marker", "NULL", "-H", "h=ü"], "k:NULL\n")).Done();

        Assert.Equal(
            "last-a/0/1:null=2;last-a/0/2:null=3;last-b/0/0:k=null;",
            (await silo.RunAsync(["consume", "last-a", "last-b", "--offset", "-2", "-e", "--format", "%t/%p/%o:%k=%s;"])).Done().Out
        );
        Assert.Equal("1 -1 h=ü\n", (await silo.RunAsync(["consume", "last-b", "-e", "--format", "%K %S %h\\n"])).Done().Out);
        Assert.Equal(
            ["2", "3", "null"],
            (await silo.RunAsync(["consume", "last-a", "last-b", "--offset", "-2", "-n", "3"])).Done().Lines.Order(StringComparer.Ordinal)
        );
        Assert.Contains("'%y'", (await silo.RunAsync(["consume", "last-a", "--format", "%y"])).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task JsonStaysReadable_AndIsProducedAgain()
    {
        (await silo.RunAsync(["produce", "json", "-K", ":", "-H", "h=ä\"b"], "k:\"grün\"\n")).Done();

        string line = (await silo.RunAsync(["consume", "json", "-e", "-o", "json"])).Done().Out;
        Assert.Contains("\"value\":\"\\\"grün\\\"\"", line, StringComparison.Ordinal);
        Assert.Contains("{\"name\":\"h\",\"value\":\"ä\\\"b\"", line, StringComparison.Ordinal);
        (await silo.RunAsync(["produce", "json-again", "--json"], line)).Done();
        string inGroup = (await silo.RunAsync(["consume", "json", "-g", "json", "--from-beginning", "-n", "1", "-o", "json"])).Done().Out;
        (await silo.RunAsync(["produce", "json-again", "--json"], inGroup)).Done();

        Assert.Equal(["k\t\"grün\"", "k\t\"grün\""], (await silo.RunAsync(["consume", "json-again", "-e", "--print-key"])).Done().Lines);
    }

    [Fact]
    public async Task Tables_AndBlankLines_AreReadAsTheyAreMeant()
    {
        (await silo.RunAsync(["produce", "table", "--csv", "--key-column", "id"], "ID;Name\r\n1;Birne\r\n\r\n")).Done();
        (await silo.RunAsync(["produce", "table", "-K", ":"], "a:1\n\n  \n")).Done();

        Assert.Equal(
            ["1\t{\"ID\":\"1\",\"Name\":\"Birne\"}", "a\t1"],
            (await silo.RunAsync(["consume", "table", "-e", "--print-key"])).Done().Lines
        );
        Assert.Equal(ExitCodes.Usage, (await silo.RunAsync(["produce", "table", "--csv", "--json"], "")).Code);
    }

    [Theory]
    [InlineData("utf-16", true)]
    [InlineData("iso-8859-1", false)]
    public async Task TextInOtherEncodings_IsRead(string name, bool hasMark)
    {
        using var directory = new TemporaryDirectory();
        string file = Path.Combine(directory.Path, "text.txt");
        Encoding encoding = Encoding.GetEncoding(name);
        await File.WriteAllBytesAsync(
            file,
            [.. hasMark ? encoding.GetPreamble() : [], .. encoding.GetBytes("k:grün\r\n")],
            TestContext.Current.CancellationToken
        );
        string[] options = hasMark ? [] : ["--encoding", name];

        (await silo.RunAsync(["produce", $"in-{name}", "-f", file, .. options])).Done();
        (await silo.RunAsync(["produce", $"in-{name}", "-f", file, "-K", ":", .. options])).Done();

        Assert.Equal(["k:grün", "grün"], (await silo.RunAsync(["consume", $"in-{name}", "-e"])).Done().Lines);
        if (!hasMark)
        {
            Assert.Contains(
                "--encoding",
                (await silo.RunAsync(["produce", $"in-{name}", "-f", file, "-K", ":"])).Error,
                StringComparison.Ordinal
            );
        }
    }

    // Each character stands for one byte. The second line is invalid.
    [Theory]
    [InlineData("plain", "a:1\nb:gr\u00fcn\n")]
    [InlineData("marked", "\u00ef\u00bb\u00bfa:1\nb:gr\u00fcn\n")]
    [InlineData("cut", "a:1\nb:gr\u00c3")]
    [InlineData("wide", "\u00ff\u00fea\0:\01\0\n\0b\0:\0x")]
    [InlineData("paged", "a:1\nb:\u0081 \n", "--encoding", "shift_jis")]
    public async Task InvalidBytes_AreRefusedWithTheirLine(string name, string bytes, params string[] options)
    {
        using var directory = new TemporaryDirectory();
        string file = Path.Combine(directory.Path, "text.txt");
        await File.WriteAllBytesAsync(file, Encoding.Latin1.GetBytes(bytes), TestContext.Current.CancellationToken);

        ToolResult result = await silo.RunAsync(["produce", $"invalid-{name}", "-f", file, "-K", ":", .. options]);

        Assert.Equal(ExitCodes.Refused, result.Code);
        Assert.Matches("Line 2: .*not valid.*--encoding", result.Error);
        Assert.Empty((await silo.RunAsync(["consume", $"invalid-{name}", "-e"])).Done().Out);
    }

    [Theory]
    [InlineData("--offset needs --partition", "consume", "t", "--offset", "3")]
    [InlineData("leave out --partition", "consume", "t", "-g", "g", "--partition", "0")]
    [InlineData("--header takes name=value", "produce", "t", "-H", "x")]
    public async Task WhatMakesNoSense_IsRefusedBeforeAnythingIsSent(string problem, params string[] arguments)
    {
        ToolResult result = await silo.RunAsync(arguments);

        Assert.Equal(ExitCodes.Usage, result.Code);
        Assert.Contains(problem, result.Error, StringComparison.Ordinal);
    }
}
