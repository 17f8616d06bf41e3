using Confluent.Kafka;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Server;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Backups;

namespace StreamCoord.Cli.Tests.Tiering;

public sealed class BucketTierTests
{
    private const string Location = "s3://backups/prod";

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ATieredTopic_CanBeCreatedAgain_AfterAnOutageOfTheBucket()
    {
        Assert.SkipUnless(S3Server.IsInstalled, S3Server.Missing);
        using var data = new TemporaryDirectory();
        await using S3Server bucket = await S3Server.StartAsync();
        await using var link = new FaultyLink(bucket.Settings["Backup:S3:Endpoint"])
        {
            Refusal = request => request.Contains("/cluster") ? (507, "InsufficientStorage") : null,
        };
        await using Site site = await TieredSite.StartAsync(
            Location,
            data.Path,
            new(bucket.Settings) { ["Backup:S3:Endpoint"] = link.Url }
        );

        Assert.Contains("Try again", (await site.TryAsync($"topics create cold {TieredSite.NothingLocal}")).Error);
        link.Refusal = _ => null;
        await Poll.ForAsync(() => site.TryAsync($"topics create cold {TieredSite.NothingLocal}"), made => made.Code == ExitCodes.Done);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ABucketThatFails_StopsOnlyWhatNeedsIt()
    {
        Assert.SkipUnless(S3Server.IsInstalled, S3Server.Missing);
        using var data = new TemporaryDirectory();
        await using S3Server bucket = await S3Server.StartAsync();
        await using var link = new FaultyLink(bucket.Settings["Backup:S3:Endpoint"]) { Latency = TimeSpan.FromMilliseconds(30) };
        Dictionary<string, string> settings = new(bucket.Settings)
        {
            ["Backup:S3:Endpoint"] = link.Url,
            ["Backup:S3:StallTimeoutMs"] = "3000",
        };
        string large = new('a', 300_000);
        Assert.Contains("NoSuchBucket", await RefusalAsync("s3://other/prod", bucket.Settings));
        await using (Site first = await TieredSite.StartAsync(Location, data.Path, bucket.Settings))
        {
            await first.RunAsync($"topics create cold {TieredSite.NothingLocal}");
            await first.WriteAsync("cold", large);
            await TieredSite.AwaitLocalStartAsync(first, "cold", 1);
        }
        Assert.Contains("not the one that this cluster uses", await RefusalAsync("s3://backups/typo", bucket.Settings));
        Assert.Contains(
            "SignatureDoesNotMatch",
            await RefusalAsync(Location, new(bucket.Settings) { ["Backup:S3:SecretAccessKey"] = "wrong" })
        );

        link.IsOverloaded = true;
        await using Site site = await TieredSite.StartAsync(Location, data.Path, settings);
        await site.WriteAsync("cold", "b");
        await site.RunAsync("produce hot", "local\n");
        var config = new ConsumerConfig
        {
            BootstrapServers = site.Kafka,
            GroupId = "both",
            EnableAutoCommit = false,
            AutoOffsetReset = AutoOffsetReset.Error,
        };
        using IConsumer<Ignore, string> consumer = new ConsumerBuilder<Ignore, string>(config).SetLogHandler((_, _) => { }).Build();
        consumer.Assign([new TopicPartitionOffset("cold", 0, 0), new TopicPartitionOffset("hot", 0, 0)]);
        Assert.Equal("local", await NextAsync());
        await Poll.ForAsync(() => site.TryAsync("tier status cold"), status => status.Out.Contains("Could not"));
        Assert.Equal("b\n", await site.RunAsync("consume cold --partition 0 --offset 1 -n 1"));

        Enumerable.Range(0, 6).ToList().ForEach(i => link.Faults.Enqueue((100_000, Stalls: i % 2 == 0)));
        link.IsOverloaded = false;

        Assert.Equal((large, "b"), (await NextAsync(), await NextAsync()));
        await TieredSite.AwaitLocalStartAsync(site, "cold", 2);
        // Deleting needs no free space.
        link.Refusal = request => request.StartsWith("PUT", StringComparison.Ordinal) ? (507, "InsufficientStorage") : null;
        await site.RunAsync("topics delete cold --yes");
        await Poll.UntilAsync(() =>
            link.Requests.Count(request => request.StartsWith("DELETE", StringComparison.Ordinal) && request.Contains(".batches")) >= 2
        );

        Task<string> NextAsync() => Task.Run(() => consumer.Consume(RealTime.Limit(seconds: 120)).Message.Value);

        async Task<string> RefusalAsync(string location, Dictionary<string, string> wrong) =>
            (await Assert.ThrowsAsync<StreamCoordStartException>(() => TieredSite.StartAsync(location, data.Path, wrong))).Message;
    }
}
