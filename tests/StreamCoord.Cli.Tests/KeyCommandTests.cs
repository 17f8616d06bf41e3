using System.Text.Json.Nodes;

namespace StreamCoord.Cli.Tests;

public sealed class KeyCommandTests(OneSilo silo)
{
    [Theory]
    [InlineData("keys-slash", "/a b%2F")]
    [InlineData("keys-dots", "..")]
    [InlineData("keys-empty", "")]
    public async Task AKey_IsWrittenOnConditions_AndRead(string topic, string key)
    {
        await CreateAsync(topic);
        string[] produce = ["produce", topic, "--key", key, "--null-marker", "NULL"];
        AssertRefused("KEY_NOT_FOUND", await silo.RunAsync(["get", topic, key, "--history"]));
        AssertRefused("no record", await silo.RunAsync([.. produce, "--if-offset", "0"], "early\n"));

        (await silo.RunAsync([.. produce, "--if-absent", "-H", "type=opened"], "one\n")).Done();
        AssertRefused("already has a value at offset 0", await silo.RunAsync([.. produce, "--if-absent"], "again\n"));
        (await silo.RunAsync([.. produce, "--if-offset", "0"], "two\n")).Done();
        AssertRefused("is 1, not 0", await silo.RunAsync([.. produce, "--if-offset", "0"], "stale\n"));

        Assert.Equal("two\n", (await silo.RunAsync(["get", topic, key])).Done().Out);
        Assert.Equal(1, (int)JsonNode.Parse((await silo.RunAsync(["get", topic, key, "-o", "json"])).Done().Out)!["offset"]!);
        AssertRefused("at that time", await silo.RunAsync(["get", topic, key, "--at", "2020-01-01"]));
        (await silo.RunAsync([.. produce, "--if-offset", "1"], "NULL\n")).Done();
        AssertRefused("deleted at offset 2", await silo.RunAsync(["get", topic, key]));
        Assert.Equal(["0\tone", "1\ttwo", "2\tnull"], (await silo.RunAsync(["get", topic, key, "--history"])).Done().Lines);
        Assert.StartsWith("type=opened,", (await silo.RunAsync(["get", topic, key, "--history", "-n", "1", "-f", "%h"])).Done().Out);
    }

    [Fact]
    public async Task ALongHistory_IsPrintedWhole_AndDescribed()
    {
        await CreateAsync("keys-long");
        (await silo.RunAsync(["produce", "keys-long", "-k", "k"], string.Join('\n', Enumerable.Range(0, 1_500)))).Done();

        ToolResult history = (await silo.RunAsync(["get", "keys-long", "k", "--history"])).Done();

        Assert.Equal(Enumerable.Range(0, 1_500).Select(i => $"{i}\t{i}"), history.Lines);
        Assert.StartsWith("Key index: ready, 1500 entries", (await silo.RunAsync(["topics", "describe", "keys-long"])).Done().Lines[^1]);
    }

    [Fact]
    public async Task BlankLines_AroundAKeyedLine_AreSkipped()
    {
        await CreateAsync("keys-blank");

        (await silo.RunAsync(["produce", "keys-blank", "-K", ":", "--if-absent"], "\r\nk:one\r\n \r\n\r\n")).Done();

        Assert.Equal(["0\tone"], (await silo.RunAsync(["get", "keys-blank", "k", "--history"])).Done().Lines);
    }

    [Theory]
    [InlineData("--if-absent", "a\n", "needs a key")]
    [InlineData("-k k --if-absent", "a\nb\n", "exactly one line")]
    [InlineData("-k k --if-absent", "", "exactly one line")]
    [InlineData("-k k --if-absent --if-offset 1", "a\n", "cannot be combined")]
    [InlineData("--json --if-absent", "{}\n", "cannot be combined")]
    [InlineData("-K : --if-absent", "a\n", "Missing key separator")]
    [InlineData("-k k -H streamcoord.if=key-absent", "a\n", "would not be checked")]
    public async Task AnUnusableCondition_IsAUsageError(string options, string input, string message)
    {
        ToolResult result = await silo.RunAsync(["produce", "keys-unused", .. options.Split(' ')], input);

        Assert.Equal(ExitCodes.Usage, result.Code);
        Assert.Contains(message, result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("get /app", true)]
    [InlineData("get -s /app", true)]
    [InlineData("get -o json /app", true)]
    [InlineData("get --url=http://h --kerberos -- /app", true)]
    [InlineData("get topic /key", false)]
    [InlineData("get --history topic /key", false)]
    [InlineData("get --cacert /ca.pem topic key", false)]
    public void Get_StillReadsZNodes(string line, bool isZNode) => Assert.Equal(isZNode, Habits.Translate(line.Split(' '))[0] == "znodes");

    private static void AssertRefused(string message, ToolResult result)
    {
        Assert.Contains(message, result.Error, StringComparison.Ordinal);
        Assert.Equal((ExitCodes.Refused, ""), (result.Code, result.Out));
    }

    private async Task CreateAsync(string topic) =>
        (await silo.RunAsync(["topics", "create", topic, "--partitions", "3", "--config", "streamcoord.key.index=true"])).Done();
}
