namespace StreamCoord.Cli.Tests;

public sealed class AccessCommandTests(OneSilo silo)
{
    [Fact]
    public async Task Users_AreCreatedListedAndDeleted()
    {
        (await silo.RunAsync(["users", "set", "tool/user"], "sesame\n")).Done();

        Assert.Matches("(?m)^tool/user +SCRAM-SHA-256,SCRAM-SHA-512$", (await silo.RunAsync(["users", "list"])).Done().Out);
        (await silo.RunAsync(["users", "delete", "tool/user"])).Done();
        Assert.Equal(ExitCodes.Refused, (await silo.RunAsync(["users", "delete", "tool/user"])).Code);
    }

    [Theory]
    [InlineData("write topic __consumer_offsets", "may not Write Topic __consumer_offsets, because no client may")]
    [InlineData("read topic __streamcoord_events", "may not Read Topic __streamcoord_events")]
    [InlineData("read topic __consumer_offsets", "may Read Topic __consumer_offsets")]
    [InlineData("create_tokens user zed", "User User:zed")]
    public async Task AnExplanation_KnowsInternalTopics_AndTheNamesOfUsers(string request, string expected) =>
        Assert.Contains(expected, (await silo.RunAsync(["explain", "access", "eve", .. request.Split(' ')])).Done().Out);

    [Fact]
    public async Task Roles_AreAssignedExplainedAndRevoked()
    {
        (await silo.RunAsync(["acls", "add", "--principal", "Role:night/shift", "--operation", "read", "--topic", "of-role"])).Done();
        (await silo.RunAsync(["roles", "assign", "night/shift", "User:nora"])).Done();

        Assert.Matches("night/shift +1 +nora", (await silo.RunAsync(["roles", "list"])).Done().Out);
        Assert.Contains(
            "Roles: night/shift, writer.",
            (await silo.RunAsync(["explain", "access", "nora", "read", "topic", "of-role", "--roles", "writer"])).Done().Out,
            StringComparison.Ordinal
        );
        (await silo.RunAsync(["roles", "revoke", "night/shift", "nora"])).Done();
        Assert.Equal(ExitCodes.Refused, (await silo.RunAsync(["roles", "revoke", "night/shift", "nora"])).Code);
        Assert.Equal(ExitCodes.Refused, (await silo.RunAsync(["roles", "assign", "a,b", "nora"])).Code);
    }

    [Fact]
    public async Task Tokens_AreCreatedRenewedAndRevoked()
    {
        string created = (await silo.RunAsync(["tokens", "create", "--owner", "User:etl", "--renewer", "yarn", "--lifetime", "2h"]))
            .Done()
            .Out;
        string id = created.Split('"')[1];

        Assert.Matches($"{id} +etl +ANONYMOUS +yarn ", (await silo.RunAsync(["tokens", "list"])).Done().Out);
        (await silo.RunAsync(["tokens", "renew", id])).Done();
        (await silo.RunAsync(["tokens", "revoke", id])).Done();
        Assert.Equal(ExitCodes.Refused, (await silo.RunAsync(["tokens", "renew", id])).Code);
        Assert.Contains("Specify the owner", (await silo.RunAsync(["tokens", "create"])).Error, StringComparison.Ordinal);

        (await silo.RunAsync(["acls", "add", "--principal", "scheduler", "--operation", "create-tokens", "--tokens-of", "etl"])).Done();
        Assert.Matches("CREATE_TOKENS +USER +LITERAL +User:etl", (await silo.RunAsync(["acls", "list", "--tokens-of", "etl"])).Done().Out);
    }

    [Fact]
    public async Task Rules_AreAddedListedAndRemoved()
    {
        string[] rule = ["--principal", "tool", "--operation", "read", "--operation", "describe-configs", "--topic", "acl-", "--prefixed"];
        (await silo.RunAsync(["acls", "add", .. rule])).Done();

        string[] rows = (await silo.RunAsync(["acls", "list", "--topic", "acl-1"])).Done().Lines;

        Assert.Equal(
            ["User:tool", "ALLOW", "READ", "TOPIC", "PREFIXED", "acl-", "*"],
            rows.Single(row => row.Contains("READ", StringComparison.Ordinal)).Split(' ', StringSplitOptions.RemoveEmptyEntries)
        );
        Assert.Equal(3, (await silo.RunAsync(["acls", "remove", .. rule])).Done().Lines.Length);
        Assert.Equal(ExitCodes.Refused, (await silo.RunAsync(["acls", "remove", .. rule])).Code);
        Assert.Equal(ExitCodes.Usage, (await silo.RunAsync(["acls", "add", "--principal", "tool"])).Code);
    }
}
