namespace StreamCoord.Cli.Tests;

public sealed class SearchCommandTests(OneSilo silo)
{
    [Fact]
    public async Task MatchingRecords_AreCopiedFoundAndExported()
    {
        (await silo.RunAsync(["produce", "searched", "-K", ":"], "a:one\nb:two\n")).Done();

        (await silo.RunAsync(["topics", "copy", "searched", "searched", "--key", "b"])).Done();
        ToolResult found = (await silo.RunAsync(["search", "searched", "--text", "TWO", "--from", "2020-01-01"])).Done();
        ToolResult exported = (await silo.RunAsync(["topics", "export", "searched", "--to-offset", "1"])).Done();

        Assert.Equal(["searched\t0\t1\tb\ttwo", "searched\t0\t2\tb\ttwo"], found.Lines);
        Assert.Equal("2 found in 3 records.\n", found.Error);
        Assert.Contains("\"value\":\"one\"", Assert.Single(exported.Lines), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("search undecoded")]
    [InlineData("topics export undecoded")]
    [InlineData("topics copy undecoded undecoded")]
    public async Task AResultWithoutRecordsThatMightMatch_IsAFailure(string command)
    {
        (await silo.RunAsync(["produce", "undecoded"], "no JSON\n")).Done();

        ToolResult result = await silo.RunAsync([.. command.Split(' '), "--where", "$.id == 7"]);

        Assert.Equal(ExitCodes.Refused, result.Code);
        Assert.Contains("could not be decoded", result.Error, StringComparison.Ordinal);
    }
}
