using StreamCoord.Grains.Tests.Groups;
using StreamCoord.Grains.Tests.ZNodes;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Tests.LateCalls;

/// <summary>Delivers the calls that change a topic twice, and after its name has passed to another topic.</summary>
public sealed class LateTopicCallTests
{
    private const string Name = "t";

    private static readonly CreateTopicRequest Creation = new(2, null, new Dictionary<string, string>(), ValidateOnly: false);

    /// <summary>Each case prepares a call as its caller does, and returns a function that delivers it.</summary>
    private static readonly Dictionary<string, Func<Target, Task<Func<Task>>>> Changes = new()
    {
        [$"{nameof(ITopicGrain)}.{nameof(ITopicGrain.Create)}"] = Once(target => target.Topic.Create(Creation)),
        [$"{nameof(ITopicGrain)}.{nameof(ITopicGrain.DescribeOrCreate)}"] = Once(target => target.Topic.DescribeOrCreate()),
        [$"{nameof(ITopicGrain)}.{nameof(ITopicGrain.SetPartitionCount)}"] = Once(target => target.Handle.SetPartitionCountAsync(3)),
        [$"{nameof(ITopicGrain)}.{nameof(ITopicGrain.MoveReplicas)}"] = Refused(target =>
            target.Handle.MoveReplicasAsync(0, [new NodeId(1)], keepsFactor: true)
        ),
        [$"{nameof(ITopicGrain)}.{nameof(ITopicGrain.ElectPreferredLeader)}"] = Refused(target =>
            target.Handle.ElectPreferredLeaderAsync(0)
        ),
        [$"{nameof(ITopicGrain)}.{nameof(ITopicGrain.AlterConfigs)}"] = target =>
            CaptureAlterationAsync(target.Grains, new(TopicConfigs.RetentionMs, "123456789")),
        [$"{nameof(ITopicGrain)}.{nameof(ITopicGrain.Delete)}"] = Once(target => target.Handle.DeleteAsync()),
        [$"{nameof(IMirroredTopicGrain)}.{nameof(IMirroredTopicGrain.Ensure)}"] = Once(target =>
            target.Grains.EnsureTopicAsync(Name, target.Id, partitionCount: 3)
        ),
        [$"{nameof(ITopicKeeperGrain)}.{nameof(ITopicKeeperGrain.FollowConfig)}"] = Once(target => target.Keeper.FollowConfig(new Zxid(1))),
        [$"{nameof(ITopicKeeperGrain)}.{nameof(ITopicKeeperGrain.FinishDeletion)}"] = Once(target => target.Keeper.FinishDeletion()),
        [$"{nameof(IPartitionGrain)}.{nameof(IPartitionGrain.DeleteRecords)}"] = Once(target =>
            target.Handle.DeleteRecordsAsync(0, new Offset(1))
        ),
        [$"{nameof(IPartitionGrain)}.{nameof(IPartitionGrain.Append)}"] = Once(target => AppendAsync(target, producerId: 7)),
        [$"{nameof(IPartitionGrain)}.{nameof(IPartitionGrain.Remove)}"] = Once(target => target.Partition.Remove(target.Id)),
        [$"{nameof(IPartitionGrain)}.{nameof(IPartitionGrain.Reconfigure)}"] = Once(target => target.Partition.Reconfigure()),
        [$"{nameof(IPartitionGrain)}.{nameof(IPartitionGrain.Maintain)}"] = Once(target => target.Partition.Maintain()),
    };

    public static IEnumerable<string> Methods => Changes.Keys;

    [Fact]
    public async Task ACall_ChangesNothingTheSecondTime_AndSparesTheNextTopic()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        Target target = await CreateAsync(silo);
        foreach ((string method, Func<Target, Task<Func<Task>>> prepare) in Changes)
        {
            Func<Task> deliver = await prepare(target);
            await deliver();
            await AssertHarmlessAsync();

            await target.Topic.Delete();
            target.IsReplaced = true;
            target = await CreateAsync(silo);
            await AssertHarmlessAsync();

            async Task AssertHarmlessAsync()
            {
                string before = await DescribeAsync(target);
                await deliver();
                Assert.Equal((method, before), (method, await DescribeAsync(target)));
            }
        }
    }

    [Fact]
    public async Task ALateAlteration_DoesNotUndoALaterOne()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        Target target = await CreateAsync(silo);
        Func<Task> shortened = await CaptureAlterationAsync(silo.Grains, new(TopicConfigs.RetentionMs, "123456789"));
        await CaptureAlterationAsync(silo.Grains, new(TopicConfigs.RetentionMs, null));

        await shortened();

        Assert.Empty((await target.Topic.Describe()).Topic!.Configs);
    }

    [Fact]
    public async Task ADeletion_SparesATopicThatHasReturnedWithItsId()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        TopicReply found = await (await CreateAsync(silo)).Topic.Describe();

        TopicReply late = await new TopicHandle(silo.Grains, found.Topic!) { Created = new(found.CreatedZxid.Value - 1) }.DeleteAsync();
        TopicReply meant = await new TopicHandle(silo.Grains, found.Topic!) { Created = found.CreatedZxid }.DeleteAsync();

        Assert.Equal((ErrorCode.UnknownTopicOrPartition, ErrorCode.None), (late.Error, meant.Error));
    }

    [Fact]
    public async Task ConcurrentAlterations_AllTakeEffect()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        Target target = await CreateAsync(silo);
        string[] names = [TopicConfigs.RetentionMs, TopicConfigs.RetentionBytes, TopicConfigs.SegmentMs, TopicConfigs.SegmentBytes];

        await Task.WhenAll(names.Select(name => CaptureAlterationAsync(silo.Grains, new(name, "123456789"))));

        Assert.Equal(names.Order(), (await target.Topic.Describe()).Topic!.Configs.Keys.Order());
    }

    [Fact]
    public async Task AMirrorThatFoundNoTopic_DoesNotTakeOverANewOne()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        await CreateAsync(silo);

        TopicReply reply = await silo.Grains.EnsureTopicAsync(Name, id: null, partitionCount: 3);

        Assert.Equal(ErrorCode.TopicAlreadyExists, reply.Error);
    }

    private static Func<Target, Task<Func<Task>>> Once(Func<Target, Task> call) => target => Task.FromResult(() => call(target));

    // One silo has nothing to move, so only the error shows which topic the call has reached.
    private static Func<Target, Task<Func<Task>>> Refused(Func<Target, Task<TopicReply>> call) =>
        Once(async target => Assert.Equal(target.IsReplaced, (await call(target)).Error == ErrorCode.UnknownTopicOrPartition));

    private static async Task<Func<Task>> CaptureAlterationAsync(IGrainFactory grains, ConfigChange change)
    {
        Func<Task>? last = null;
        TopicReply reply = await TopicHandle.AlterConfigsAsync(grains, Name, [change], validateOnly: false, call =>
        {
            last = call;
            return call();
        });
        Assert.Equal(ErrorCode.None, reply.Error);
        return last!;
    }

    private static async Task<Target> CreateAsync(TreeSilo silo)
    {
        var target = new Target(silo.Grains, await silo.CreateTopicAsync(Name));
        Assert.Equal(ErrorCode.None, await AppendAsync(target, producerId: -1));
        return target;
    }

    private static async Task<ErrorCode> AppendAsync(Target target, long producerId)
    {
        using var batch = new RecordBatchBuilder();
        if (producerId >= 0)
        {
            (batch.ProducerId, batch.ProducerEpoch, batch.BaseSequence) = (producerId, 0, 0);
        }
        batch.Append(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), "k"u8, "v"u8);
        using RecordData data = batch.Build();
        return (await target.Partition.Append(new(data, RequiredAcks.All) { TopicId = target.Id })).Error;
    }

    private static async Task<string> DescribeAsync(Target target)
    {
        TopicDescription? topic = (await target.Topic.Describe()).Topic;
        PartitionDescription log = await target.Partition.Describe();
        return $"{topic?.TopicId} {topic?.Partitions.Count} {string.Concat(topic?.Configs ?? Creation.Configs)} "
            + $"{log.LogStartOffset} {log.LogEndOffset}";
    }

    private sealed record Target(IGrainFactory Grains, TopicId Id)
    {
        public bool IsReplaced { get; set; }

        public TopicHandle Handle => new(Grains, Name, Id);

        public ITopicGrain Topic => Grains.GetGrain<ITopicGrain>(Name);

        public ITopicKeeperGrain Keeper => Grains.GetGrain<ITopicKeeperGrain>(Name);

        public IPartitionGrain Partition => Grains.GetGrain<IPartitionGrain>(new TopicPartition(Name, 0).ToString());
    }
}
