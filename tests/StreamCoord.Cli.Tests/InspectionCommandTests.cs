namespace StreamCoord.Cli.Tests;

public sealed class InspectionCommandTests(OneSilo silo)
{
    [Fact]
    public async Task DeletedZNode_IsRestoredFromItsHistory()
    {
        (await silo.RunAsync(["znodes", "create", "/undone", "one\e[2J"])).Done();
        (await silo.RunAsync(["znodes", "delete", "/undone"])).Done();

        string[] history = (await silo.RunAsync(["znodes", "history", "/undone"])).Done().Lines;
        (await silo.RunAsync(["znodes", "restore", "/undone", history[1].Split(' ')[0]])).Done();

        Assert.EndsWith("deleted by an anonymous client at 127.0.0.1 (http)", history[0], StringComparison.Ordinal);
        Assert.Equal("one [2J", history[2].Trim());
        Assert.Equal("one\e[2J\n", (await silo.RunAsync(["znodes", "get", "/undone"])).Done().Out);
    }

    [Fact]
    public async Task UnknownSession_CannotBeExpired() =>
        Assert.Matches("Session 0x7 does not exist", (await silo.RunAsync(["sessions", "expire", "0x7", "--yes"])).Error);
}
