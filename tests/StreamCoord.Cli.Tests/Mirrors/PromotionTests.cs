using Confluent.Kafka;
using StreamCoord.Client;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Mirrors;

[RunsIn(TestTier.Soak)]
public sealed class PromotionTests(TwoSites sites) : MirrorTest(sites)
{
    [Fact]
    public async Task BeforeThePromotion_NothingElseChangesTheTopic()
    {
        await StartAsync("a");
        var config = new ProducerConfig { BootstrapServers = Target.Kafka, TransactionalId = Name };
        using IProducer<Null, string> producer = new ProducerBuilder<Null, string>(config).SetLogHandler((_, _) => { }).Build();
        producer.InitTransactions(RealTime.Limit(seconds: 60));
        producer.BeginTransaction();

        var refusal = await Assert.ThrowsAsync<ProduceException<Null, string>>(() =>
            producer.ProduceAsync(Name, new() { Value = "x" }, Stop)
        );
        producer.AbortTransaction();
        await Target.RunAsync($$$"""znodes set /config/topics/{{{Name}}} {"version":1,"config":{}}""");
        await Poll.UntilAsync(() => Sites.TargetLog.Any(line => line.Contains($"/config/topics/{Name} is ignored")));

        Assert.Equal(Confluent.Kafka.ErrorCode.PolicyViolation, refusal.Error.Code);
        Assert.Contains($"the mirror '{Name}'", await Target.RefusalOfAsync($"produce {Name}", "x\n"));
        Assert.Contains($"the mirror '{Name}'", await Target.RefusalOfAsync($"topics alter {Name} --partitions 2"));
        Assert.Contains("Only the service", await Target.RefusalOfAsync($"topics alter {Name} -c streamcoord.mirror="));
        Assert.Contains("Only the service", await Target.RefusalOfAsync($"topics create other{Name} -c streamcoord.mirror={Name}"));
        Assert.Contains("read-only topics", await Target.RefusalOfAsync($"mirror delete {Name}"));
        Assert.Equal(ErrorCode.PolicyViolation, (await Target.Partition(Name).DeleteRecords(Offset.None)).Error);
        await Source.WriteAsync(Name, "b");
        await MoveAsync("sync");
        Assert.Equal("0:a 1:b", await Target.ReadAsync(Name));
    }

    [Fact]
    public async Task APromotion_AbortsOpenTransactions_ClearsProducers_AndReportsLaterGrowth()
    {
        const long ProducerId = 987_654;
        await Source.WriteAsync(Name, "theirs", ProducerId);
        await using Producer producer = Source.Server.Client.CreateProducer(
            new() { TransactionalId = Name, TransactionTimeoutMs = 600_000 }
        );
        await (await BeginAsync("committed")).CommitAsync(Stop);
        await (await BeginAsync("aborted")).AbortAsync(Stop);
        await using ProducerTransaction open = await BeginAsync("open");
        await StartAsync("behind");
        Assert.Equal("0:theirs 1:committed", await Target.ReadAsync(Name));

        string status = await MoveAsync("promote");
        await Target.WriteAsync(Name, "ours", ProducerId);
        await Source.WriteAsync(Name, "late");

        Assert.Contains("aborted 1 open transaction.", status);
        Assert.Contains("The source can still accept writes", status);
        await AwaitStatusAsync("the source is 1 offset(s) beyond the promotion");
        await MoveAsync("promote");
        Assert.Equal("0:theirs 1:committed 6:behind 9:ours", await Target.ReadAsync(Name));

        async Task<ProducerTransaction> BeginAsync(string value)
        {
            ProducerTransaction transaction = await producer.BeginTransactionAsync(Stop);
            await producer.ProduceAsync(Name, OutgoingRecord.Of(null, value), Stop);
            return transaction;
        }
    }

    [Fact]
    public async Task OneTopic_IsPromotedWhileTheOthersFollow()
    {
        await Source.RunAsync($"topics create {Name}-2");
        await StartAsync("a");

        Assert.Contains("does not copy 'typo'", await Target.RefusalOfAsync($"mirror promote {Name} --topic typo"));
        await Target.RunAsync($"mirror promote {Name} --topic {Name}-2 {Patient}");
        await Target.WriteAsync($"{Name}-2", "here");
        await Source.WriteAsync(Name, "b");
        await MoveAsync("resync");
        await MoveAsync("sync");

        Assert.Equal(("0:a 1:b", "0:here"), (await Target.ReadAsync(Name), await Target.ReadAsync($"{Name}-2")));
    }

    [Fact]
    public async Task AFailover_NamesMissingPartitions_AndClaimsNoLag()
    {
        await StartAsync("a");
        await Target.RunAsync($"mirror pause {Name}");
        await Source.RunAsync($"topics alter {Name} --partitions 2");
        await AwaitStatusAsync("unknown");

        string status = await MoveAsync("failover");

        Assert.Contains("an unknown lag", status);
        Assert.Contains("has 2 partitions, but only 1", status);
    }

    [Fact]
    public async Task ASourceThatKeepsGrowing_IsNotPromoted()
    {
        await using var relay = new KafkaRelay(Source.Kafka) { BeforeListOffsets = () => Source.WriteAsync(Name, "more") };
        await StartAsync("a", relay.Address);

        await Poll.ForAsync(
            () => Target.RefusalOfAsync($"mirror promote {Name} --timeout 3"),
            refusal => refusal.Contains("still being written")
        );

        Assert.Contains("read-only", await Target.RefusalOfAsync($"produce {Name}", "x\n"));
    }

    [Theory]
    [InlineData("delete")]
    [InlineData("compact")]
    [RunsIn(TestTier.Gate)]
    public async Task AfterAFailover_TheOldClusterSavesItsTail_AndFollows(string policy)
    {
        await using var relay = new KafkaRelay(Source.Kafka);
        await Source.RunAsync($"topics alter {Name} -c cleanup.policy={policy} -c segment.bytes=120 -c min.cleanable.dirty.ratio=0 --yes");
        await StartAsync("a b c", relay.Address);
        relay.IsCut = true;
        await Source.WriteAsync(Name, "a-lost x,y z");
        await Source.Partition(Name).Maintain();
        await Source.CommitAsync(Name, Name, 7);
        await AwaitStatusAsync("closed the connection");
        Assert.Contains("nothing was promoted", await Target.RefusalOfAsync($"mirror promote {Name} --timeout 1"));

        Assert.Contains("may be missing", await MoveAsync("failover"));
        await Target.WriteAsync(Name, "d e");
        await Target.CommitAsync(Name, Name, 5);
        await Source.RunAsync($"acls add --principal User:alice --operation Read --topic {Name}");
        Assert.Contains("already has records here", await Source.RunAsync($"mirror create {Name} {Flags(Target.Kafka)}"));
        Assert.Contains("Offsets 3 to 6", await Source.RunAsync($"mirror resync {Name} {Patient} --yes"));
        await Source.RunAsync($"mirror promote {Name} {Patient}");
        await Source.RunAsync($"mirror delete {Name}");

        Assert.Equal("0:a-lost 1:x 2:y 3:z", await Source.ReadAsync($"{Name}.unmirrored"));
        Assert.Contains($"{Name}.unmirrored", await Source.RunAsync("acls list"));
        Assert.Equal("0:a 1:b 2:c 4:d 5:e", await Source.ReadAsync(Name));
        Assert.Equal("5:e", await Source.ReadAsync(Name, group: Name));
    }
}
