using StreamCoord.Client;
using StreamCoord.Groups;
using StreamCoord.TestSupport;
using StreamCoord.Topics;

namespace StreamCoord.Cli.Tests.Mirrors;

public sealed class CopyTests(TwoSites sites) : MirrorTest(sites)
{
    [Fact]
    public async Task NewTopicsPartitionsAndSettings_Follow_ButLocalSettingsStay()
    {
        await StartAsync("a b", flags: $"--exclude {Name}-not");
        await Target.RunAsync($"topics alter {Name} -c segment.ms=70000");
        await Source.RunAsync($"topics create {Name}-not");
        await Source.RunAsync($"topics create {Name}-new");
        await Source.RunAsync($"topics alter {Name} -c segment.ms=80000 -c retention.bytes=1 -c flush.ms=5 --yes");
        await Source.Server.Client.Topics.SetPartitionCountAsync(Name, 2, Stop);
        await Source.RunAsync($"produce {Name} --partition 1", "c\n");

        string status = await MoveAsync("sync");
        await Target.Partition(Name).Maintain();

        Assert.Matches($"{Name} +copying +2 +0\n{Name}-new +copying +1 +0\n$", status);
        Assert.Equal(("0:a 1:b", "0:c"), (await Target.ReadAsync(Name), await Target.ReadAsync(Name, 1)));
        TopicDescription topic = (await Target.Server.Client.Topics.FindAsync(Name, Stop))!;
        Assert.Equal(
            ["retention.bytes=1", "retention.ms=3600000000", "segment.ms=70000", $"streamcoord.mirror={Name}"],
            topic.Configs.Select(config => $"{config.Key}={config.Value}").Order()
        );
    }

    [Fact]
    public async Task ACompactedSource_KeepsItsGaps_AndALongLagIsReported()
    {
        await using var relay = new KafkaRelay(Source.Kafka);
        await Source.RunAsync(
            $"topics alter {Name} -c cleanup.policy=compact -c segment.bytes=120 -c min.cleanable.dirty.ratio=0 "
                + "-c delete.retention.ms=1 --yes"
        );
        await StartAsync("a1,b1", relay.Address);

        string status = await WhileCutAsync(relay, async () =>
        {
            await Source.WriteAsync(Name, "c1 c2 a2,c3,d1 c4 e1");
            await Source.Partition(Name).Maintain();
        });

        Assert.Equal("1:b1 4:a2 6:d1 7:c4 8:e1", await Source.ReadAsync(Name));
        Assert.EndsWith("1:b1 4:a2 6:d1 7:c4 8:e1", await Target.ReadAsync(Name));
        Assert.Contains("may have missed tombstones", status);
        await Target.RunAsync($"topics delete {Name} --yes");
        await Poll.UntilAsync(async () => await Target.Server.Client.Topics.FindAsync(Name, Stop) is not null);
        await MoveAsync("sync");
        Assert.Equal(await Source.ReadAsync(Name), await Target.ReadAsync(Name));
    }

    [Fact]
    public async Task TheStartOffset_Follows_AndRetentionThatOvertakesTheCopyIsReported()
    {
        await using var relay = new KafkaRelay(Source.Kafka);
        await Source.WriteAsync(Name, "a b,c");
        await Source.Partition(Name).DeleteRecords(new(2));
        await using Producer producer = Source.Server.Client.CreateProducer(new() { TransactionalId = Name });
        await StartAsync("d", relay.Address);
        await Poll.UntilAsync(async () => await Target.ReadAsync(Name) == "2:c 3:d");
        await using ProducerTransaction transaction = await producer.BeginTransactionAsync(Stop);
        await producer.ProduceAsync(Name, OutgoingRecord.Of(null, "its marker is never copied"), Stop);
        await MoveAsync("sync");

        string status = await WhileCutAsync(relay, async () =>
        {
            await transaction.AbortAsync(Stop);
            await Poll.UntilAsync(async () => (await Source.Partition(Name).Describe()).HighWatermark.Value == 6);
            await Source.WriteAsync(Name, "e f");
            await Source.Partition(Name).DeleteRecords(Offset.None);
        });
        await Source.WriteAsync(Name, "g");
        await MoveAsync("sync");

        Assert.Contains("The source deleted offsets 5 to 7 before they were copied.", status);
        Assert.Equal("8:g", await Target.ReadAsync(Name));
    }

    [Fact]
    public async Task AGroupsOffset_WaitsForItsRecords_AndStopsFollowingOnceTheGroupHasMoved()
    {
        await Source.CommitAsync(Name, Name, 3);
        await StartAsync("a b");
        Assert.Equal(
            new FetchedOffset(new(Name, 0), new(2), LeaderEpoch.Unknown, "note"),
            Assert.Single(await Target.Server.Client.Groups.ListOffsetsAsync(Name, Stop))
        );

        await Source.WriteAsync(Name, "c d e");
        await MoveAsync("sync");
        Assert.Equal("3:d 4:e", await Target.ReadAsync(Name, group: Name));

        await Target.CommitAsync(Name, Name, 1);
        await Source.CommitAsync(Name, Name, 5);
        Assert.Contains("moved here", await MoveAsync("sync"));
        Assert.Equal(1, (await Target.Server.Client.Groups.ListOffsetsAsync(Name, Stop))[0].Offset.Value);
    }

    [Fact]
    public async Task AGroupWithMembersOnBothSides_IsAProblem()
    {
        await Source.CommitAsync(Name, Name, 0);
        await StartAsync("a");
        var options = new ConsumerOptions { GroupId = Name, Topics = [Name] };
        await using Consumer here = Target.Server.Client.CreateConsumer(options);
        await using Consumer there = Source.Server.Client.CreateConsumer(options);
        await here.ReadAsync(Stop).FirstAsync(Stop);
        await there.ReadAsync(Stop).FirstAsync(Stop);

        Assert.Contains("processed twice", await MoveAsync("sync"));
    }

    [Fact]
    public async Task AShareGroup_ResumesAtItsFirstUnfinishedRecord()
    {
        await StartAsync("first second");
        string receipt = (await Source.RunAsync($"queues take {Name} {Name} -n 1")).Split('\t')[0];
        await Source.RunAsync($"queues complete {Name} {receipt}");

        await MoveAsync("sync");

        Assert.EndsWith("second\n", await Target.RunAsync($"queues take {Name} {Name} -n 1"));
    }

    [Fact]
    public async Task Acls_AreAddedAndRemoved_ExceptLocalOnesAndTheFence()
    {
        string Acl(string user) => $"--principal User:{user} --operation Read --topic {Name}";
        await Target.RunAsync($"acls add {Acl("local")}");
        await Source.RunAsync($"acls add {Acl("former")}");
        await StartAsync("a");
        Assert.Contains("User:former", await Target.RunAsync($"acls list --topic {Name}"));

        await Source.RunAsync($"acls remove {Acl("former")}");
        await Source.RunAsync($"acls add {Acl("later")}");
        await Source.RunAsync($"acls add --deny --principal User:* --operation Write --topic {Name}");

        Assert.DoesNotContain("Warnings", await MoveAsync("promote"));
        string[] words = (await Target.RunAsync($"acls list --topic {Name}")).Split();
        Assert.Equal(["User:later", "User:local"], words.Where(word => word.Contains("User:")).Order());
    }

    [Fact]
    public async Task ARoleThatIsDeniedAccess_IsAWarning_UntilAUserHasIt()
    {
        string warning = $"deny access to the role '{Name}'";
        await Source.RunAsync($"acls add --deny --principal Role:{Name} --operation Read --topic {Name}");
        Assert.Contains(warning, await Target.RunAsync($"mirror check {Flags()}"));
        await StartAsync("a");

        Assert.Contains(warning, await MoveAsync("failover"));

        await Target.RunAsync($"roles assign {Name} eve");
        Assert.DoesNotContain(warning, await Target.RunAsync($"mirror status {Name}"));
    }

    [Fact]
    public async Task TheLimitAndAPause_HoldTheCopyBack()
    {
        await Source.WriteAsync(Name, $"{new string('a', 10_000)} b c");
        await CreateAsync(flags: "--throttle 1");
        await Poll.UntilAsync(async () => (await Target.Partition(Name).Describe()).HighWatermark > Offset.Zero);
        Assert.Contains("did not catch up", await Target.RefusalOfAsync($"mirror promote {Name} --timeout 1"));

        await Target.RunAsync($"mirror pause {Name}");
        Assert.Matches("paused +1 +2\n", await Target.RunAsync($"mirror alter {Name} --throttle 0"));
        Assert.Contains("mirror resume", await Target.RefusalOfAsync($"mirror sync {Name}"));

        await Target.RunAsync($"mirror resume {Name}");
        Assert.Matches("copying +1 +0\n", await MoveAsync("sync"));
    }
}
