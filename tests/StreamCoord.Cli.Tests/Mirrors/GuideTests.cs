using System.Text.Json;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Mirrors;

/// <summary>Runs the commands of the pages on moves and disaster recovery in their order, with the clients' part in between.</summary>
public sealed class GuideTests
{
    [Fact]
    public async Task TheMoveFromKafka_AndTheWayBack_Work()
    {
        await using Site old = await Site.StartAsync();
        await using Site here = await Site.StartAsync();
        Queue<string> steps = ReadSteps("docs/migrating-from-kafka.md", "## 1.", ("old", old), ("new", here));
        await old.RunAsync("topics create orders");
        await old.WriteAsync("orders", "a b");
        await RegisterAsync(old, "string");

        Assert.Contains("2 topics", await here.RunAsync(steps.Dequeue()));
        await here.RunAsync(steps.Dequeue());
        Assert.Matches("orders +copying", await here.RunAsync(steps.Dequeue()));
        await old.CommitAsync("billing", "orders", 1);
        await here.RunAsync(steps.Dequeue());
        Assert.Equal("1:b", await here.ReadAsync("orders", group: "billing"));
        Assert.Contains("string", await here.RunAsync("schemas list"));

        await old.WriteAsync("orders", "c");
        await old.RunAsync(AsOurs(steps.Dequeue()));
        Assert.DoesNotContain("Warnings", await here.RunAsync(steps.Dequeue()));
        await here.WriteAsync("orders", "d");
        Assert.Equal(2, await RegisterAsync(here, "long"));
        JsonElement status = JsonElement.Parse(await here.RunAsync(steps.Dequeue()));
        Assert.Equal(3, status.GetProperty("topics")[1].GetProperty("promoted_at")[0].GetInt64());

        await old.RunAsync(AsOurs(steps.Dequeue()));
        Assert.Contains("Copied 1 record.", await here.RunAsync(steps.Dequeue()));
        Assert.StartsWith("kafka-consumer-groups.sh", steps.Dequeue());
        await here.RunAsync(Assert.Single(steps));
        Assert.Equal(("0:a 1:b 2:c 3:d", "0:a 1:b 2:c 4:d"), (await old.ReadAsync("orders"), await here.ReadAsync("orders")));

        static string AsOurs(string kafkaAcls) =>
            $"acls {string.Join(' ', kafkaAcls.Split(' ')[3..])[2..].Replace("--deny-", "--deny --").Replace("'", "")}".Replace(
                " --force",
                ""
            );
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task DisasterRecovery_Works_AlsoWithARestoredMirror()
    {
        using var files = new TemporaryDirectory();
        await using Site east = await Site.StartAsync();
        await east.RunAsync("topics create orders");
        await east.WriteAsync("orders", "a");
        await RegisterAsync(east, "string");
        await using (Site original = await Site.StartAsync())
        {
            await RunAsync(StepsWith(original).Peek());
            await original.RunAsync($"mirror sync east {MirrorTest.Patient}");
            await original.RunAsync($"cluster backup {files.Combine("west.tar")}");
        }
        await RunAsync($"backups restore {files.Combine("west.tar")} --data {files.Combine("west")}");
        await using Site west = await Site.StartAsync(new() { DataDirectory = files.Combine("west") });
        string[] steps = [.. StepsWith(west)];
        await east.WriteAsync("orders", "b");
        await west.RunAsync($"mirror alter east --kafka {east.Kafka}");
        await Poll.UntilAsync(async () => await west.ReadAsync("orders") == "0:a 1:b");

        await RunAsync(steps[1]);
        await east.WriteAsync("orders", "lost");
        await west.WriteAsync("orders", "c");
        Assert.Equal(2, await RegisterAsync(east, "int"));
        int afterFailover = await RegisterAsync(west, "long");
        Assert.InRange(afterFailover, 10_000_000, int.MaxValue);
        foreach (string step in steps[2..])
        {
            await RunAsync(step);
        }

        await east.WriteAsync("orders", "d");
        Assert.Equal(("0:a 1:b 3:c 5:d", "0:lost"), (await east.ReadAsync("orders"), await east.ReadAsync("orders.unmirrored")));
        Assert.Equal((afterFailover, afterFailover + 1), (await RegisterAsync(east, "long"), await RegisterAsync(east, "int")));

        Queue<string> StepsWith(Site mirror) => ReadSteps("docs/mirrors.md", "## Disaster recovery", ("east", east), ("west", mirror));

        static async Task RunAsync(string line) => (await Tool.RunAsync(line.Split(' '))).Done();
    }

    private static Queue<string> ReadSteps(string page, string heading, params (string Host, Site Site)[] hosts) =>
        PageSteps.Read(
            page,
            heading,
            [
                .. hosts.SelectMany(each =>
                    new[] { ($"{each.Host}:9092", each.Site.Kafka), ($"{each.Host}:8080", each.Site.Server.HttpAddress.Authority) }
                ),
            ]
        );

    // Registers a primitive type under its own name, and returns its id.
    private static async Task<int> RegisterAsync(Site site, string type)
    {
        using var api = new ApiClient(site.Server.HttpAddress, new SocketsHttpHandler());
        using HttpContent body = ApiClient.Json(new JsonObject { ["schema"] = $"\"{type}\"" });
        return (int)(await api.SendAsync(HttpMethod.Post, $"/subjects/{type}/versions", body, MirrorTest.Stop))!["id"]!;
    }
}
