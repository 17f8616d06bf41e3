using StreamCoord.Cli.Tests.Access;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Apply;

/// <summary>With <c>--secure</c>, an administrator's file sets up two teams, and their members apply their own.</summary>
public sealed class TeamFileTests(SubtreeOwnerTests.Server server) : IClassFixture<SubtreeOwnerTests.Server>, IDisposable
{
    private const string Teams = """
        teams:
          shop: {prefix: shop., subtree: /shop, users: [shop], max_partitions: 5, max_retention: 30d}
          other: {prefix: other., subtree: /other, users: [other]}
        """;

    private const string Inventory = "inventory: /shop/inventory\n";

    private const string Shop = """
        topics: {shop.orders: {partitions: 2, configs: {streamcoord.undo.ms: 1h}}}
        queues: {shop.packers: {topic: shop.orders}}
        schemas: {shop.orders-value: {type: avro, schema: '"string"'}}
        znodes: {/shop/color: {data: blue, acl: [world:anyone:cdrwa]}}
        """;

    private readonly TemporaryDirectory _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task Members_ApplyTheirOwnFiles_WithinTheirLimits()
    {
        (await ApplyAsync(null, Teams)).Done();
        (await ApplyAsync(null, Teams, "--dry-run")).Done();

        (await ApplyAsync("shop", Inventory + Shop)).Done();

        (await ApplyAsync("shop", Inventory + Shop, "--dry-run")).Done();
        ToolResult exported = (await server.TryAsync("shop", "export --znodes /shop")).Done();
        Assert.Contains("shop.packers:", exported.Out);
        Assert.Contains("The roles are left out", exported.Error);
        Assert.Contains("would have 6 partitions", (await ApplyAsync("shop", "topics: {shop.a: }\nqueues: {shop.q: {topic: shop.b}}")).Out);
        Assert.Contains(
            "would have 7 partitions",
            (await ApplyAsync("shop", "topics: {shop.a: {partitions: 2}, shop.b: {partitions: 2}}")).Out
        );
        Assert.Contains("! topic shop.a", (await ApplyAsync("shop", "topics: {shop.a: {configs: {retention.ms: 31d}}}")).Out);
        Assert.Contains("! topic shop.orders", (await ApplyAsync("other", "topics: {shop.orders: {partitions: 3}}")).Out);
        Assert.Contains("! team shop", (await ApplyAsync("shop", "teams: {shop: {prefix: shop.}}")).Out);
        Assert.Contains("NoAuth", (await ApplyAsync("other", Inventory, "--prune")).Error);
        Assert.EndsWith("4 to delete.", (await ApplyAsync("shop", Inventory, "--prune")).Done().Lines[^1]);
    }

    [Fact]
    public async Task ANewTeam_GetsItsLimitsAfterItsTopics()
    {
        const string File = """
            teams: {big: {prefix: big., max_partitions: 0, max_retention: 1.5s, max_stored: none}}
            topics: {big.a: {partitions: 5}}
            """;

        (await ApplyAsync(null, File)).Done();

        (await ApplyAsync(null, File, "--dry-run")).Done();
        Assert.Contains("max_retention: 1.5s", (await server.TryAsync(null, "export teams")).Done().Out);
        Assert.Contains("needs a unit", (await ApplyAsync(null, "teams: {big: {prefix: big., max_retention: 30}}")).Error);
    }

    private Task<ToolResult> ApplyAsync(string? user, string text, string flags = "")
    {
        File.WriteAllText(_files.Combine("a.yaml"), text);
        return server.TryAsync(user, $"apply {_files.Combine("a.yaml")} {flags}");
    }
}
