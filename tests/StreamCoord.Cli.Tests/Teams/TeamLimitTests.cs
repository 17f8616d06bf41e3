using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Confluent.Kafka;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Teams;

public sealed class TeamLimitTests(TeamSite site) : IClassFixture<TeamSite>
{
    [Fact]
    public async Task Partitions_StayWithinTheLimit_WhenCreatedAtOnce_GrownOrUndone()
    {
        string shop = await site.AddTeamAsync("--max-partitions 7");

        ToolResult[] results = await Task.WhenAll(
            Enumerable.Range(0, 8).Select(i => site.TryAsync(shop, $"topics create {shop}.{i} --partitions 2"))
        );

        Assert.Equal(
            5,
            results.Count(result => result.Error.Contains($"The team '{shop}' has 6 of at most 7 partitions, so it cannot add 2."))
        );
        string[] topics = (await site.TryAsync(shop, "topics list")).Done().Lines;
        Assert.Equal(3, topics.Length);
        await site.RefuseAsync(shop, $"topics alter {topics[0]} --partitions 4", "cannot add 2");
        await site.RunAsync(shop, $"topics alter {topics[0]} --partitions 3");
        await site.RefuseAsync(null, $"topics create {shop}.admin", "has 7 of at most 7");

        await site.RunAsync(shop, $"produce {topics[1]}", "kept");
        await site.RunAsync(shop, $"topics delete {topics[1]} --yes");
        await site.RunAsync(shop, $"topics create {shop}.new");
        string undo = $"undo {await site.FindUndoAsync(topics[1])}";
        await site.RefuseAsync(shop, undo, "has 6 of at most 7");
        await site.RunAsync(null, $"teams set {shop} --max-partitions 8");
        await site.RunAsync(shop, undo);
        await site.RefuseAsync(shop, $"topics create {shop}.last", "has 8 of at most 8");

        await site.RunAsync(null, $"teams set {shop} --max-partitions 1");
        Assert.Equal("kept\n", await site.RunAsync(shop, $"consume {topics[1]} --from-beginning --exit"));
        await Poll.ForAsync(() => site.RunAsync(shop, $"teams describe {shop}"), shown => shown.Contains("Partitions:  8 of 1\n"));
    }

    [Fact]
    public async Task Retention_CannotRiseAboveTheLimit_ByDefaultOrThroughAZNode_AndIsNeverShortened()
    {
        string shop = await site.AddTeamAsync();
        await site.RunAsync(shop, $"produce {shop}.old", "kept");
        await site.RunAsync(null, $"teams set {shop} --max-retention 1h");

        await site.RefuseAsync(shop, $"topics create {shop}.a", $"for 604800000 ms, which is longer than the team '{shop}' may");
        await site.RefuseAsync(shop, $"topics create {shop}.a -c retention.ms=-1", "Set its retention.ms to at most 3600000");
        await site.RunAsync(shop, $"topics create {shop}.a -c retention.ms=3600000");
        await site.RunAsync(shop, $"topics create {shop}.state -c cleanup.policy=compact");
        await site.RunAsync(shop, $"queues create {shop}.jobs --topic {shop}.a");
        await site.RefuseAsync(shop, $"topics alter {shop}.a --config retention.ms=3600001", "longer than");
        await site.RefuseAsync(shop, $"topics alter {shop}.a --delete-config retention.ms", "longer than");
        await site.RefuseAsync(shop, $"topics alter {shop}.state --config cleanup.policy=delete --yes", "longer than");
        await site.RunAsync(shop, $"topics alter {shop}.old --config max.message.bytes=5000");
        await site.RunAsync(shop, $$$"""znodes set /config/topics/{{{shop}}}.a {"version":1,"config":{"retention.ms":"-1"}}""");

        string problems = await Poll.ForAsync(ProblemsAsync, list => list.Contains($"{shop}.a' would keep records forever"));
        Assert.Contains($"is above its limit of 3600000: {shop}.old. ", problems);
        Assert.Contains("retention.ms=3600000", await site.RunAsync(shop, $"topics describe {shop}.a"));
        Assert.DoesNotContain("retention.ms=3600000", await site.RunAsync(shop, $"topics describe {shop}.old"));
        Assert.Equal("kept\n", await site.RunAsync(shop, $"consume {shop}.old --from-beginning --exit"));
    }

    [Fact]
    public async Task AFullTeam_IsRefusedRecords_ButEndsTransactions_Commits_AndDeletes()
    {
        (string shop, string bank) = (await site.AddTeamAsync("--max-stored 10kB"), await site.AddTeamAsync("--max-stored 10kB"));
        TimeSpan limit = RealTime.Limit(seconds: 60);
        await site.RunAsync(shop, $"topics create {shop}.state -c cleanup.policy=compact");
        await site.RunAsync(shop, $"topics create {shop}.orders");
        var config = new ProducerConfig(site.KafkaOf(shop)) { TransactionalId = $"{shop}.writer" };
        using IProducer<string, string> open = new ProducerBuilder<string, string>(config).Build();
        open.InitTransactions(limit);
        open.BeginTransaction();
        await open.ProduceAsync($"{shop}.orders", new() { Value = "in a transaction" }, TestContext.Current.CancellationToken);

        await site.RunAsync(shop, $"produce {shop}.big", Convert.ToBase64String(RandomNumberGenerator.GetBytes(15_000)));
        await Poll.ForAsync(() => site.RunAsync(shop, $"teams describe {shop}"), shown => shown.Contains("of 10 kB (full)"));

        string reason = $"The team '{shop}' has reached its limit of 10000 stored bytes";
        await site.RefuseAsync(shop, $"produce {shop}.orders", reason, "x");
        await site.RefuseAsync(shop, $"produce {shop}.state -K : --null-marker NULL", reason, "a:NULL\nb:value");
        using IProducer<string, string?> plain = new ProducerBuilder<string, string?>(site.KafkaOf(shop)).Build();
        var refused = await Assert.ThrowsAnyAsync<KafkaException>(() =>
            plain.ProduceAsync($"{shop}.state", new() { Key = "a", Value = "" }, TestContext.Current.CancellationToken)
        );
        Assert.Equal(Confluent.Kafka.ErrorCode.PolicyViolation, refused.Error.Code);
        await Poll.ForAsync(ProblemsAsync, list => list.Contains(reason));

        await plain.ProduceAsync($"{shop}.state", new() { Key = "a" }, TestContext.Current.CancellationToken);
        await site.RunAsync(shop, $"produce {shop}.state -K : --null-marker NULL", "a:NULL");
        open.CommitTransaction(limit);
        Assert.Equal("in a transaction\n", await site.RunAsync(shop, $"consume {shop}.orders -g {shop}.billing --from-beginning -n 1"));
        Assert.Contains($"{shop}.orders", await site.RunAsync(shop, $"groups describe {shop}.billing"));
        await site.RunAsync(bank, $"produce {bank}.orders", "x");
        Assert.Equal(20_001, (await site.RunAsync(shop, $"consume {shop}.big --from-beginning --exit")).Length);

        await site.RunAsync(shop, $"topics delete-records {shop}.big --before latest --yes");
        await Poll.UntilAsync(async () => (await site.TryAsync(shop, $"produce {shop}.orders", "x")).Code == ExitCodes.Done);
    }

    [Fact]
    public async Task ARolesQuota_IsSharedByItsUsers()
    {
        (string shop, string bank) = (await site.AddTeamAsync(), await site.AddTeamAsync());
        await site.RunAsync(null, $"roles assign {shop} {bank}");
        await site.RunAsync(null, $"quotas set --principal Role:{shop} controller_mutation_rate=0.001");

        await site.RunAsync(shop, $"topics create {shop}.a --partitions 5");

        await site.RefuseAsync(bank, $"topics create {bank}.a", "exceeded the controller_mutation_rate quota");
        await site.RunAsync(null, $"roles revoke {shop} {bank}");
        await site.RunAsync(bank, $"topics create {bank}.a");
    }

    private async Task<string> ProblemsAsync() =>
        string.Join(
            '\n',
            JsonNode.Parse((await site.TryAsync(null, "problems --output json")).Out)!["problems"]!
                .AsArray()
                .Select(problem => $"{problem!["message"]}")
        );
}
