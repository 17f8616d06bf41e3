using StreamCoord.Cli.Output;

namespace StreamCoord.Cli.Tests;

public sealed class HabitTests(OneSilo silo)
{
    [Fact]
    public async Task TheLinesOfRpkAndKcat_Work()
    {
        await RunAsync("topic create habit -p 3 -r 1 -c retention.ms=-1");
        await RunAsync("produce habit --json", """{"value":"old","timestamp":1,"partition":2}""");
        await RunAsync("topic produce habit -p 2 -k key", "rpk");
        await RunAsync("-P -t habit -p 2", "kcat");

        Assert.Contains("habit\n", await RunAsync("topic ls"));
        Assert.Equal("2:key=rpk;2:null=kcat;", await RunAsync("topic consume habit --offset 1h -e -f %p:%k=%v;"));
        Assert.Equal("old\n", await RunAsync("-C -t habit -o beginning -c 1"));
        Assert.Equal("kcat\n", await RunAsync("consume habit -o -1 -e"));
    }

    [Fact]
    public async Task TheLinesOfZkCli_Work()
    {
        await RunAsync("create /habit data");
        await RunAsync("create -s /habit/n");

        Assert.Equal("[n0000000000]\n", await RunAsync("ls /habit"));
        Assert.Equal("data\n", await RunAsync("get /habit"));
        Assert.StartsWith("0x", await RunAsync("session ls"));
    }

    [Fact]
    public async Task AQuota_IsSetAndRemoved()
    {
        await RunAsync("quota set --client-id habit producer_byte_rate=2048");
        Assert.Matches("habit +- +producer_byte_rate=2048", await RunAsync("quota ls"));

        await RunAsync("quota set --client-id habit producer_byte_rate=");
        Assert.DoesNotContain("habit", await RunAsync("quota ls"));
    }

    [Theory]
    [InlineData('y', ExitCodes.Done)]
    [InlineData('\r', ExitCodes.Refused)]
    public async Task APerson_IsAskedBeforeATopicIsCreated(char answer, int code)
    {
        var terminal = new Terminal(
            TextWriter.Null,
            TextWriter.Null,
            () => new MemoryStream([65]),
            IsInteractive: true,
            TimeProvider.System
        )
        {
            ReadKey = () => answer,
        };
        string[] line = ["produce", $"ordrs{code}", "--url", $"{silo.Silo.Http.BaseAddress}"];

        Assert.Equal(code, await CommandLine.RunAsync(line, terminal, TestContext.Current.CancellationToken));
        Assert.Equal(code, (await silo.RunAsync(["topics", "describe", line[1]])).Code);
    }

    [Theory]
    [InlineData("topics delete")]
    [InlineData("topics delete-records --before latest")]
    [InlineData("mirror failover")]
    public async Task APerson_IsAskedBeforeRecordsAreLost(string command)
    {
        (await silo.RunAsync(["produce", "precious"], "a")).Done();
        using var errors = new StringWriter();
        var terminal = new Terminal(TextWriter.Null, errors, () => Stream.Null, IsInteractive: true, TimeProvider.System)
        {
            ReadKey = () => 'n',
        };

        int code = await CommandLine.RunAsync(
            [.. command.Split(' '), "precious", "--url", $"{silo.Silo.Http.BaseAddress}"],
            terminal,
            TestContext.Current.CancellationToken
        );

        Assert.Equal(ExitCodes.Refused, code);
        Assert.Matches(@"(?s)Continue\? .*Nothing was", errors.ToString());
    }

    private async Task<string> RunAsync(string line, string input = "") => (await silo.RunAsync(line.Split(' '), input)).Done().Out;
}
