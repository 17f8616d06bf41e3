using System.Globalization;
using System.Text.RegularExpressions;
using Confluent.Kafka;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Cli.Tests.Undo;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Teams;

/// <summary>What the tool tells the operator of a cluster that others use.</summary>
public sealed class SharedClusterTests(UndoSite fixture) : IClassFixture<UndoSite>
{
    private Site Site => fixture.Site;

    [Fact]
    public async Task ACommand_TakesSeveralNames_AndStopsAtTheFirstFailure()
    {
        await Site.RunAsync("topics create many-a many-b many-c many-a --partitions 2");
        await Site.RunAsync("topics alter many-a many-c -c retention.ms=30d");

        Assert.Contains("'6' needs a flag", (await Site.TryAsync("topics create many-d 6")).Error, StringComparison.Ordinal);
        Assert.Contains("many-x", await Site.RefusalOfAsync("topics delete many-a many-b many-x many-c"), StringComparison.Ordinal);

        Assert.Equal(
            ["many-c"],
            (await Site.RunAsync("topics list")).Split().Where(word => word.StartsWith("many-", StringComparison.Ordinal))
        );
        Assert.Contains("retention.ms=2592000000", await Site.RunAsync("topics describe many-c"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task ATopic_NamesItsReadersWithoutAGroup_AndNotTheMembersOfGroups()
    {
        await Site.RunAsync("topics create watched");
        await Site.WriteAsync("watched", "a");

        Read("member", consumer => consumer.Subscribe("watched"));
        Read("loner", consumer => consumer.Assign(new TopicPartitionOffset("watched", 0, 0)));

        string shown = await Poll.ForAsync(
            () => Site.RunAsync("topics describe watched --long"),
            text => text.Contains("(client id loner), without a group", StringComparison.Ordinal)
        );
        Assert.DoesNotContain("(client id member)", shown, StringComparison.Ordinal);

        void Read(string name, Action<IConsumer<Ignore, Ignore>> start)
        {
            var config = new ConsumerConfig
            {
                BootstrapServers = Site.Kafka,
                ClientId = name,
                GroupId = name,
                EnableAutoCommit = false,
                AutoOffsetReset = AutoOffsetReset.Earliest,
            };
            using IConsumer<Ignore, Ignore> consumer = new ConsumerBuilder<Ignore, Ignore>(config).Build();
            start(consumer);
            consumer.Consume(TestContext.Current.CancellationToken);
            consumer.Close();
        }
    }

    [Fact]
    public async Task SafeToStop_DoesNotCountADeletedTopic()
    {
        await Site.RunAsync("topics create counted --partitions 7");
        await Site.WriteAsync("counted", "a");
        int before = await CountAsync();

        await Site.RunAsync("topics delete counted");

        await Site.FindUndoAsync("counted");
        Assert.Equal(before - 7, await CountAsync());

        async Task<int> CountAsync() =>
            int.Parse(
                Regex.Match(await Site.RunAsync("cluster safe-to-stop 1"), @"(\d+) partitions? cannot").Groups[1].Value,
                CultureInfo.InvariantCulture
            );
    }

    [Fact]
    public async Task TheConfigsThatProtectionSets_AreNamed_AndCanBeRemovedOnceItEnds()
    {
        await Site.RunAsync("topics create pinned");

        Assert.Contains("sets these itself", await AlterAsync("-c streamcoord.protected=true"), StringComparison.Ordinal);
        Assert.Contains("While the topic is protected", await AlterAsync("--delete-config retention.bytes"), StringComparison.Ordinal);
        Assert.Contains("retention.bytes. To follow", await AlterAsync("-c streamcoord.protected=false"), StringComparison.Ordinal);
        await AlterAsync("--delete-config retention.bytes");

        Assert.DoesNotContain("retention.bytes", await Site.RunAsync("topics describe pinned"), StringComparison.Ordinal);

        async Task<string> AlterAsync(string change) => (await Site.TryAsync($"topics alter pinned {change}")).Done().Error;
    }
}
