using StreamCoord.Groups;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Shares;

namespace StreamCoord.Cli.Tests.Mirrors;

/// <summary>What is here comes to equal the source, also if the source has not changed since it was copied.</summary>
public sealed class ConvergenceTests(TwoSites sites) : MirrorTest(sites)
{
    [Fact]
    public async Task AnOffsetASettingAndAnAcl_ThatAreLostHere_AreCopiedAgain()
    {
        string acl = $"--principal User:reader --operation Read --topic {Name}";
        await Source.RunAsync($"topics create {Name}-busy");
        await Source.RunAsync($"acls add {acl}");
        await Source.CommitAsync(Name, Name, 1);
        await Source.CommitAsync(Name, $"{Name}-busy", 0);
        await StartAsync("a b");

        await Target.Group<IConsumerGroupGrain>(Name).DeleteOffsets([new(Name, 0)]);
        await Target.RunAsync($"topics alter {Name} --delete-config retention.ms --yes");
        await Target.RunAsync($"acls remove {acl}");
        await MoveAsync("sync");

        Assert.Equal(
            (1, "3600000000", true),
            (
                await Target.OffsetAsync(Name, Name),
                (await Target.Server.Client.Topics.FindAsync(Name, Stop))!.Configs.GetValueOrDefault("retention.ms"),
                (await Target.RunAsync($"acls list --topic {Name}")).Contains("User:reader")
            )
        );
    }

    [Fact]
    public async Task AShareGroup_IsSetBackWithTheSource_UntilItHasWorkersHere()
    {
        await Source.WriteAsync(Name, "a b");
        await ResetAtSourceAsync(2);
        await StartAsync("c");

        await ResetAtSourceAsync(1);
        await MoveAsync("sync");
        Assert.Equal(1, await StartHereAsync());

        await FinishOneAsync(Target);
        await ResetAtSourceAsync(0);
        Assert.Contains("moved here", await MoveAsync("sync"));
        Assert.Equal(2, await StartHereAsync());
    }

    [Fact]
    public async Task AShareGroupWithAStaleStart_ResumesAtTheEndIfItHasNoLag_AndOtherwiseCountsTheRepeats()
    {
        await using var relay = new KafkaRelay(Source.Kafka);
        relay.Intercept<DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse>(
            (_, response) =>
                response
                    .Groups.SelectMany(group => group.Topics)
                    .SelectMany(topic => topic.Partitions)
                    .ToList()
                    .ForEach(each => each.StartOffset = 0)
        );
        await Source.WriteAsync(Name, "a b c");
        await ResetAtSourceAsync(2);
        string repeats = $"Share group '{Name}' would get up to 2 finished record(s) again";

        Assert.Contains(repeats, await Target.RunAsync($"mirror check {Flags(relay.Address)}"));
        await CreateAsync(relay.Address);
        Assert.Contains(repeats, await MoveAsync("sync"));
        Assert.Equal(0, await StartHereAsync());

        await FinishOneAsync(Source);
        await MoveAsync("sync");
        Assert.Equal(3, await StartHereAsync());

        await Source.WriteAsync(Name, "d");
        Assert.DoesNotContain("Warnings", await MoveAsync("sync"));
        Assert.Equal(3, await StartHereAsync());
    }

    private async Task ResetAtSourceAsync(long start) =>
        Assert.Null((await Source.Group<IShareGroupGrain>(Name).Reset([new(new(Name, 0), new(start), LeaderEpoch.Unknown, null)])).Message);

    private async Task<long> StartHereAsync() => (await Target.Group<IShareGroupGrain>(Name).DescribeProgress()).Partitions.Single().Start;

    private async Task FinishOneAsync(Site site)
    {
        string receipt = (await site.RunAsync($"queues take {Name} {Name} -n 1")).Split('\t')[0];
        await site.RunAsync($"queues complete {Name} {receipt}");
    }
}
