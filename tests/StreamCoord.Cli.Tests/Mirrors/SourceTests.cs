using System.Text;
using Confluent.Kafka;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Records;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Mirrors;

[RunsIn(TestTier.Soak)]
public sealed class SourceTests(TwoSites sites) : MirrorTest(sites)
{
    // The versions that the mirror may use. The first of each is at most Kafka 2.1's newest.
    private static readonly (short Key, int Min, int Max)[] Versions =
    [
        (MetadataRequest.ApiKey, 7, 12),
        (FetchRequest.ApiKey, 10, 13),
        (ListOffsetsRequest.ApiKey, 1, 7),
        (DescribeConfigsRequest.ApiKey, 1, 4),
        (DescribeAclsRequest.ApiKey, 1, 3),
        (DescribeLogDirsRequest.ApiKey, 1, 4),
        (ListGroupsRequest.ApiKey, 0, 5),
        (OffsetFetchRequest.ApiKey, 2, 7),
        (SaslAuthenticateRequest.ApiKey, 0, 2),
        (DescribeClientQuotasRequest.ApiKey, 0, 1),
    ];

    public static TheoryData<int> Steps => [.. Enumerable.Range(0, 7)];

    [Theory]
    [MemberData(nameof(Steps))]
    public async Task EveryVersionOfEachRequest_Works(int step)
    {
        await using var relay = new KafkaRelay(await Sites.FindListenerAsync("SASL_PLAINTEXT")) { VersionsMax = VersionsAt(step) };
        string login = $"--source-user copier --sasl-mechanism {new[] { "PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512" }[step % 3]}";
        await Source.RunAsync($"acls add --principal User:copier --operation All --topic {Name}");
        await Source.RunAsync($"topics alter {Name} -c flush.ms=5");
        await Source.WriteAsync(Name, "a b");
        await Source.Partition(Name).DeleteRecords(new(1));
        await Source.CommitAsync(Name, Name, 2);

        string found = await Target.RunAsync($"mirror check {Flags(relay.Address)} {login}", TwoSites.Password);
        Assert.Null(await Target.Server.Client.Topics.FindAsync(Name, Stop));
        await StartAsync("c", relay.Address, login);

        Assert.Matches(@"1 topic, 1 partition, 1 offset \(\d+ B per replica\), 1 group, 1 ACL\.", found);
        Assert.Contains($"The setting flush.ms of: '{Name}'", found);
        Assert.Equal("2:c", await Target.ReadAsync(Name, group: Name));
        Assert.All(relay.VersionsMax, api => Assert.Equal(api.Value, relay.VersionsUsed[api.Key]));
    }

    [Fact]
    public async Task LibrdkafkasMockCluster_IsCopied()
    {
        var config = new ProducerConfig { EnableIdempotence = true, CompressionType = CompressionType.Zstd };
        config.Set("test.mock.num.brokers", "3");
        using IProducer<Null, string> producer = new ProducerBuilder<Null, string>(config).SetLogHandler((_, _) => { }).Build();
        var sent = await Task.WhenAll(
            Enumerable
                .Range(0, 400)
                .Select(i => producer.ProduceAsync(new Confluent.Kafka.TopicPartition(Name, i % 4), new() { Value = $"record-{i}" }, Stop))
        );
        using IAdminClient admin = new DependentAdminClientBuilder(producer.Handle).Build();
        BrokerMetadata broker = admin.GetMetadata(RealTime.Limit(seconds: 60)).Brokers[0];

        Assert.Contains("--groups false", await CreateAsync($"{broker.Host}:{broker.Port}"));
        await Target.RunAsync($"mirror alter {Name} --groups false");
        Assert.Contains("created to keep all records", await MoveAsync("promote"));

        foreach (var partition in sent.GroupBy(record => record.Partition.Value))
        {
            Assert.Equal(
                string.Join(' ', partition.Select(record => $"{record.Offset.Value}:{record.Value}")),
                await Target.ReadAsync(Name, partition.Key)
            );
        }
    }

    [Theory]
    [InlineData("SASL_SSL", "--source-user copier")]
    [InlineData("SSL", "")]
    public async Task Tls_ChecksTheSource_AndCredentialsAreShownNowhere(string listener, string login)
    {
        string address = await Sites.FindListenerAsync(listener);
        string PathOf(string name) => Sites.Files.Combine(name);
        Assert.Matches(
            "TLS handshake: The certificate .* is not trusted",
            await Target.RefusalOfAsync($"mirror create {Name} {Flags(address)} --tls")
        );
        Assert.Contains("needs TLS", await Target.RefusalOfAsync($"mirror create {Name} {Flags(address)}"));

        await StartAsync(
            "a",
            address,
            $"{login} --source-cacert {PathOf("ca.pem")} --source-cert {PathOf("silo.pem")} --source-key {PathOf("silo.key")}"
        );

        Assert.Equal("0:a", await Target.ReadAsync(Name));
        string[] shown =
        [
            await Target.RunAsync("mirror status -o json"),
            await Target.RunAsync($"znodes get /streamcoord/mirrors/{Name}"),
            .. Sites.TargetLog,
            .. Directory
                .GetFiles(Target.Server.DataDirectory, "*.log", SearchOption.AllDirectories)
                .Select(file => File.ReadAllText(file, Encoding.Latin1)),
        ];
        Assert.DoesNotContain(shown, text => text.Contains(TwoSites.Password) || text.Contains("PRIVATE KEY"));
    }

    [Fact]
    public async Task ABadDefinition_IsRefusedWithItsRemedy()
    {
        await using var ancient = new KafkaRelay(Source.Kafka) { VersionsMax = { [MetadataRequest.ApiKey] = 6 } };
        string secured = await Sites.FindListenerAsync("SASL_PLAINTEXT");
        (string Flags, string Message)[] cases =
        [
            ($"{secured} --source-user copier", "refused the login"),
            (secured, "needs TLS or a login"),
            ($"{secured} --source-user copier --sasl-mechanism AWS_MSK_IAM", "PLAIN, SCRAM"),
            ($"{secured} --source-user copier --sasl-mechanism GSSAPI", "needs a keytab"),
            (Target.Kafka, "this cluster's id"),
            (ancient.Address, "Kafka 2.1 or later"),
            ($"kafka://{Source.Kafka}", "host:port"),
            ($"{Source.Kafka} --topic *x", "regular expression"),
            ($"{Source.Kafka} --source-cacert {Sites.Files.Combine("silo.key")}", "PEM format"),
        ];
        foreach ((string flags, string message) in cases)
        {
            Assert.Contains(message, await Target.RefusalOfAsync($"mirror create {Name} --kafka {flags}", "wrong"));
        }
        Assert.Contains("is not a size", (await Target.TryAsync($"mirror create {Name} --kafka {Source.Kafka} --throttle -1")).Error);
        Assert.Contains("There is no mirror", await Target.RefusalOfAsync($"mirror status {Name}"));
    }

    [Theory]
    [InlineData(6, "x y z", "deleted and created again")]
    [InlineData(0, "x y z w", "another record at offset 2")]
    [InlineData(0, "x", "ends before offset 3")]
    public async Task ARecreatedOrTruncatedSource_StopsOnlyItsTopic(int versions, string batches, string message)
    {
        await using var relay = new KafkaRelay(Source.Kafka) { VersionsMax = VersionsAt(versions) };
        await Source.RunAsync($"topics create {Name}-2");
        await StartAsync("a b c", relay.Address);

        string status = await WhileCutAsync(relay, async () =>
        {
            await Source.RunAsync($"topics delete {Name} --yes");
            await Source.RunAsync($"topics create {Name}");
            await Source.WriteAsync(Name, batches);
            await Source.WriteAsync($"{Name}-2", "other");
            await AwaitStatusAsync("closed the connection");
        });

        Assert.Contains(message, status);
        Assert.Contains("is stopped", await Target.RefusalOfAsync($"mirror promote {Name} {Patient}"));
        Assert.Equal(("0:a 1:b 2:c", "0:other"), (await Target.ReadAsync(Name), await Target.ReadAsync($"{Name}-2")));
        await Target.RunAsync($"consume {Name} -g {Name} --from-beginning --max-messages 3");
        await MoveAsync("resync");
        await MoveAsync("sync");
        Assert.Equal("x", (await Target.RunAsync($"consume {Name} -g {Name} --max-messages 1")).Trim());
        Assert.Equal(
            (await Source.ReadAsync(Name), "0:a 1:b 2:c"),
            (await Target.ReadAsync(Name), await Target.ReadAsync($"{Name}.unmirrored"))
        );
    }

    [Fact]
    public async Task OldDamagedAndIncompleteBatches_AreNeverStored()
    {
        await using var relay = new KafkaRelay(Source.Kafka)
        {
            ChangeRecords = bytes => [.. bytes[..BatchLayout.MagicAt], 1, .. new byte[20]],
        };
        await Source.WriteAsync(Name, "a b c");
        Assert.Contains("format of Kafka 0.10", await Target.RefusalOfAsync($"mirror check {Flags(relay.Address)}"));
        await CreateAsync(relay.Address);
        await AwaitStatusAsync("format of Kafka 0.10");

        relay.ChangeRecords = bytes => [.. bytes[..^1], 0xFF];
        await AwaitStatusAsync("is damaged");
        // Kafka ends a response in the middle of a batch.
        relay.ChangeRecords = bytes => bytes[..Math.Min(bytes.Length, 100)];

        Assert.DoesNotContain("Problems", await MoveAsync("sync"));
        Assert.Equal("0:a 1:b 2:c", await Target.ReadAsync(Name));
    }

    [Fact]
    public async Task ATopicWithOtherContent_AndAnotherClusterAtTheAddress_AreLeftAlone()
    {
        await using var relay = new KafkaRelay(Source.Kafka);
        await Target.RunAsync($"produce {Name}", "local\n");
        Assert.Contains("already has records here", await Target.RefusalOfAsync($"mirror check {Flags()}"));
        await StartAsync("a b", relay.Address);
        Assert.Contains("already has records here", await Target.RefusalOfAsync($"mirror promote {Name} {Patient}"));

        relay.Broker = Target.Kafka;
        await AwaitStatusAsync("leads to cluster");

        Assert.DoesNotContain("leads to cluster", await Target.RunAsync($"mirror alter {Name} --kafka {Source.Kafka}"));
        await Target.WriteAsync(Name, "more");
        Assert.Equal("0:local 1:more", await Target.ReadAsync(Name));
    }

    private static Dictionary<short, int> VersionsAt(int step) =>
        Versions.ToDictionary(api => api.Key, api => Math.Min(api.Min + step, api.Max));
}
