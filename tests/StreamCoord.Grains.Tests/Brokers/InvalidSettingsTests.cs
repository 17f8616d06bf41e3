using System.Text;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Brokers;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Shares;
using StreamCoord.Grains.Tests.Groups;
using StreamCoord.Grains.Tests.ZNodes;
using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Shares;
using StreamCoord.TestSupport;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Tests.Brokers;

/// <summary>Stored settings that a silo cannot read are never replaced by the defaults.</summary>
public sealed class InvalidSettingsTests
{
    private const string Ignored = "settings-ignored";
    private const string Unreadable = "settings-unreadable";
    private const string Defaults = "/config/brokers/<default>";

    [Theory]
    [InlineData("""{"version":1,"config":{"share.retention.wait.enable":"true","share.retension":"1"}}""")]
    [InlineData("""{"version":1,"config":{"share.ret""")]
    public async Task AQueue_KeepsItsLastValidSettings_OverARestartAndTheNextChange(string written)
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        Assert.Null((await Config().Alter([new(ShareConfigs.RetentionWaits, "true")], validateOnly: false)).Message);

        await silo.MustAsync(new SetDataOperation("/config/groups/q", Encoding.UTF8.GetBytes(written)));
        await silo.RestartAsync();

        GroupConfigStore store = silo.Services.GetRequiredService<GroupConfigStore>();
        await store.EnsureLoadedAsync();
        Assert.True(store.SettingsOf("q").DelaysRetention);
        Assert.Equal("q", Assert.Single(silo.FindProblems(Ignored)).Subject);
        Assert.Equal(2, (await Config().Alter([new(ShareConfigs.OffsetReset, "earliest")], validateOnly: false)).Configs.Count);
        Assert.Empty(silo.FindProblems(Ignored));

        IGroupConfigGrain Config() => silo.Grains.GetGrain<IGroupConfigGrain>("q");
    }

    [Fact]
    public async Task AClientsValidWrite_BecomesTheLastValidSettings()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        IGroupConfigGrain config = silo.Grains.GetGrain<IGroupConfigGrain>("q");
        await config.Alter([new(ShareConfigs.OffsetReset, "latest")], validateOnly: false);
        ZNodeReply written = await silo.MustAsync(new SetDataOperation("/config/groups/q", Json((ShareConfigs.OffsetReset, "earliest"))));
        await Poll.UntilAsync(async () =>
            (await silo.MustAsync(new ExistsOperation("/streamcoord/config/groups/q"))).Stat?.Mzxid > written.Zxid
        );

        await silo.MustAsync(new SetDataOperation("/config/groups/q", "?"u8.ToArray()));

        Assert.Equal("earliest", (await config.Describe()).Configs[ShareConfigs.OffsetReset]);
    }

    [Fact]
    public async Task AQueueWithoutValidSettings_KeepsItsJobs_AndIsNotServed()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync(builder => builder.AddShares());
        TopicId topicId = await CreateWithOldRecordAsync(silo);
        IShareStore store = silo.Services.GetRequiredService<IShareStore>();
        Assert.Equal(ErrorCode.None, (await QueueSetup.StartAsync(silo.Grains, "q", "t")).Error);
        await silo.MustAsync(new CreateOperation("/config/groups", null, AclEntry.ReadOnly), ZNodeCaller.Service);

        await silo.MustAsync(new CreateOperation("/config/groups/q", "?"u8.ToArray(), AclEntry.Open), ZNodeCaller.Service);

        Assert.StartsWith("Group 'q' waits until its settings are corrected", (await OpenAsync()).Message, StringComparison.Ordinal);
        Assert.Equal(1, await CountAfterRetentionAsync(silo, topicId));
        Assert.Equal("q", Assert.Single(silo.FindProblems(Unreadable)).Subject);
        Assert.Contains("settings are corrected", (await QueueSetup.StartAsync(silo.Grains, "q", "t")).Message, StringComparison.Ordinal);

        GroupConfigReply changed = await silo
            .Grains.GetGrain<IGroupConfigGrain>("q")
            .Alter([new(ShareConfigs.OffsetReset, "latest")], validateOnly: false);
        Assert.Equal(ErrorCode.InvalidConfig, changed.Error);

        Task<OpenedShare> OpenAsync() => store.OpenAsync("q", new("t", topicId, 0), Guid.NewGuid(), start: 0);
    }

    [Fact]
    public async Task TheClustersRetention_HoldsBesideAMisspeltName()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        await AlterAsync(silo, "log.retention.ms", "-1");
        TopicId topicId = await CreateWithOldRecordAsync(silo);

        await silo.MustAsync(new SetDataOperation(Defaults, Json(("log.retention.ms", "-1"), ("log.retension", "1"))), ZNodeCaller.Service);
        await silo.RestartAsync();

        Assert.Equal(1, await CountAfterRetentionAsync(silo, topicId));
        await Poll.UntilAsync(() => silo.FindProblems(Ignored) is [_]);
        Assert.Equal(1, await CountAfterRetentionAsync(silo, topicId));
    }

    [Fact]
    public async Task ACopyThatHasMissedAWrite_IsNotUsed()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        await AlterAsync(silo, "log.retention.ms", "3600000");

        var missed = new SetDataOperation(Defaults, Json(("log.retention.ms", "-1")));
        await silo.MustAsync(new MultiOperation([missed, new SetDataOperation(Defaults, Json(("typo", "1")))]), ZNodeCaller.Service);
        await Poll.UntilAsync(() => silo.FindProblems(Unreadable) is [_]);

        Assert.Contains("typo", await AlterAsync(silo, "num.partitions", "2"), StringComparison.Ordinal);
        Assert.Equal(1, await CountAfterRetentionAsync(silo, await CreateWithOldRecordAsync(silo)));
    }

    [Fact]
    public async Task WithoutValidSettings_NothingIsDeletedOrOverwritten_UntilTheyAreCorrected()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        TopicId topicId = await CreateWithOldRecordAsync(silo);
        await silo.MustAsync(new CreateOperation("/config/brokers", null, AclEntry.ReadOnly), ZNodeCaller.Service);

        await silo.MustAsync(new CreateOperation(Defaults, Json(("log.retension.ms", "-1")), AclEntry.ReadOnly), ZNodeCaller.Service);
        await silo.RestartAsync();

        Assert.Equal(1, await CountAfterRetentionAsync(silo, topicId));
        await Poll.UntilAsync(() => silo.FindProblems(Unreadable) is [_]);
        Assert.Contains("log.retension.ms", await AlterAsync(silo, "num.partitions", "2"), StringComparison.Ordinal);
        Assert.Equal(1, await CountAfterRetentionAsync(silo, topicId));
        Assert.True(silo.Services.GetRequiredService<IBrokerSettings>().IsStored(null, "log.retension.ms"));
        Assert.Null(await AlterAsync(silo, "log.retension.ms", null));
        await Poll.UntilAsync(async () => await CountAfterRetentionAsync(silo, topicId) == 0);
        Assert.Empty(silo.FindProblems(Unreadable));
    }

    [Fact]
    public async Task CorrectingAnUnquotedNumber_KeepsTheOtherSettings()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        TopicId topicId = await CreateWithOldRecordAsync(silo);
        byte[] written = [.. """{"version":1,"config":{"log.retention.ms":"-1","num.partitions":2}}"""u8];
        await silo.MustAsync(new CreateOperation("/config/brokers", null, AclEntry.ReadOnly), ZNodeCaller.Service);
        await silo.MustAsync(new CreateOperation(Defaults, written, AclEntry.ReadOnly), ZNodeCaller.Service);
        await Poll.UntilAsync(() => silo.FindProblems(Unreadable) is [_]);

        Assert.Null(await AlterAsync(silo, "num.partitions", "2"));

        Assert.Empty(silo.FindProblems(Unreadable));
        Assert.Equal(1, await CountAfterRetentionAsync(silo, topicId));
    }

    [Fact]
    public async Task ATopicWithASettingOfALaterVersion_LosesNoRecord()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        TopicId topicId = await CreateWithOldRecordAsync(silo);
        byte[] later = TopicRecordNode.Write("t", new Dictionary<string, string> { ["streamcoord.legal.hold"] = "true" });

        await silo.MustAsync(new SetDataOperation(TopicPaths.Record("t"), later), ZNodeCaller.Service);
        await silo.RestartAsync();

        Assert.Equal(1, await CountAfterRetentionAsync(silo, topicId));
        await Poll.UntilAsync(() => silo.FindProblems(Unreadable) is [{ Subject: "t" }]);
        Assert.Equal(1, await CountAfterRetentionAsync(silo, topicId));
        await silo.DeleteTopicAsync("t");
        await Poll.UntilAsync(() => silo.FindProblems(Unreadable) is []);
    }

    private static byte[] Json(params (string Name, string Value)[] configs) => TopicConfigNode.Write(configs.ToDictionary());

    private static async Task<string?> AlterAsync(TreeSilo silo, string name, string? value) =>
        (await silo.Services.GetRequiredService<IBrokerSettings>().AlterAsync(null, [new(name, value)], validateOnly: false)).Message;

    private static IPartitionGrain Partition(TreeSilo silo) => silo.Grains.GetGrain<IPartitionGrain>($"{new TopicPartition("t", 0)}");

    // The record is far older than the default retention.
    private static async Task<TopicId> CreateWithOldRecordAsync(TreeSilo silo)
    {
        TopicId topicId = await silo.CreateTopicAsync("t");
        using var batch = new RecordBatchBuilder();
        batch.Append(1, NullableBytes.Null, "old"u8.ToArray());
        Assert.Null((await Partition(silo).Append(new(batch.Build(), RequiredAcks.All))).Message);
        return topicId;
    }

    private static async Task<long> CountAfterRetentionAsync(TreeSilo silo, TopicId topicId)
    {
        await Partition(silo).Maintain();
        PartitionReplica replica = await silo.FindReplicaAsync(topicId);
        return replica.Log.EndOffset - replica.Log.StartOffset;
    }
}
