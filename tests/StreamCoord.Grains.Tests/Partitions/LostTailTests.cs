using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Tests.ZNodes;
using StreamCoord.Log;
using StreamCoord.Records;
using StreamCoord.Replication;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Disk;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Tests.Partitions;

/// <summary>The newest records of a partition's only replica vanish without a trace while the silo is stopped.</summary>
public sealed class LostTailTests
{
    [Fact]
    public async Task ATopic_ReportsTheLoss_AndReusesNoOffset()
    {
        await using PartitionSilo silo = await PartitionSilo.StartAsync();
        Dictionary<string, string> files = [];
        foreach (string topic in (string[])["shortened", "removed"])
        {
            await silo.CreateAsync(topic);
            await silo.AppendAsync(topic, "first");
            await silo.AppendAsync(topic, "second");
            files[topic] = Assert.Single(silo.TopicLogs.Except(files.Values));
        }

        await silo.RestartAsync(() =>
        {
            KeepBatches(silo.Disk, files["shortened"], below: new Offset(1));
            silo.Disk.DeleteDirectory(Path.GetDirectoryName(files["removed"])!);
        });
        // The evidence must outlast a run in which the partitions are not used.
        await silo.RestartAsync();

        foreach (string topic in files.Keys)
        {
            Assert.Equal(2, (await silo.AppendAsync(topic, "third")).BaseOffset.Value);
            Assert.Equal(ErrorCode.CorruptMessage, (await silo.Partition(topic).Fetch(new(new Offset(1), 1_000, 0))).Error);
            Assert.Equal(["third"], await silo.ReadAsync(topic, from: 2));
            // Readers beyond the stored high watermark are moved back to it.
            Assert.True(UncleanEpochs.FollowsLoss((await silo.Partition(topic).Describe()).LeaderEpoch));
            Assert.Equal(2, (await silo.Partition(topic).FindEpochEnd(UncleanEpochs.LastOf(new(0)), LeaderEpoch.Unknown)).EndOffset.Value);
        }
        Assert.Equal(["first"], await silo.ReadAsync("shortened"));
    }

    [Fact]
    public async Task Maintenance_ReportsTheLoss_OfAnUnusedTopic()
    {
        await using PartitionSilo silo = await PartitionSilo.StartAsync();
        await silo.CreateAsync("unused");
        await silo.AppendAsync("unused", "first");
        await silo.AppendAsync("unused", "second");
        silo.Extension = builder =>
            builder.AddGroups(new()).Services.Configure<LogOptions>(options => options.MaintenanceIntervalMs = 1_000);

        await silo.RestartAsync(() => KeepBatches(silo.Disk, Assert.Single(silo.TopicLogs), below: new Offset(1)));

        ScrubRounds scrubber = silo.Services.GetRequiredService<ScrubRounds>();
        await Poll.UntilAsync(() => Task.FromResult(scrubber.Problems.Any()));
        Assert.Contains("damaged records in 1 partition", Assert.Single(scrubber.Problems).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task ATopic_ThatIsMovedBeforeItIsUsed_GivesUpItsHistory()
    {
        await using PartitionSilo silo = await PartitionSilo.StartAsync();
        await silo.CreateAsync("moved");
        await silo.AppendAsync("moved", "first");
        await silo.AppendAsync("moved", "second");
        TopicId topicId = silo.Services.GetRequiredService<ReplicaRegistry>().All.First(each => !each.IsInternal).TopicId;
        await silo.RestartAsync(() => KeepBatches(silo.Disk, Assert.Single(silo.TopicLogs), below: new Offset(1)));

        ReplicaContext context = silo.Services.GetRequiredService<ReplicaContext>();
        LeadershipRow row = (await context.Table.FindAsync(topicId, 0))!;
        context.Rows.See((await context.Table.AssignAsync(topicId, 0, row.InSync.Version, row.Assignment.MoveTo([new(1), new(2)])))!);

        await Poll.UntilAsync(async () => (await silo.Partition("moved").Describe()).Error == ErrorCode.None);
        Assert.True(UncleanEpochs.IsBetween(row.LeaderEpoch, (await silo.Partition("moved").Describe()).LeaderEpoch));
        Assert.Single(silo.Services.GetRequiredService<ScrubRounds>().Problems);
    }

    [Fact]
    public async Task TheTree_GivesUpItsHistory()
    {
        await using TreeSilo silo = await TreeSilo.StartAsync(new TreeSiloOptions { Silo = builder => builder.AddBrokers() });
        ZNodeCaller holder = await silo.OpenSessionAsync(timeoutMs: 40_000);
        await silo.MustAsync(new CreateOperation("/lock", null, AclEntry.Open, CreateMode.Ephemeral), holder);
        Offset end = (await silo.Log.Describe()).LogEndOffset;
        await silo.MustAsync(new DeleteOperation("/lock"), holder);

        await silo.RestartAsync(disk => KeepBatches(disk, disk.Find(".log")[^1], below: end));

        await silo.MustAsync(new CreateOperation("/lock", null, AclEntry.Open));
        Assert.False(silo.Tree.IsAlive(holder.Session));
        ScrubRounds scrubber = silo.Services.GetRequiredService<ScrubRounds>();
        Assert.Contains("has lost records of 1 partition", Assert.Single(scrubber.Problems).Message, StringComparison.Ordinal);
    }

    private static void KeepBatches(SimulatedDisk disk, string path, Offset below)
    {
        byte[] bytes = disk.Read(path);
        int sizeBytes = 0;
        while (BatchHeader.TryRead(bytes.AsSpan(sizeBytes), out BatchHeader header) && header.BaseOffset < below)
        {
            sizeBytes += header.SizeBytes;
        }
        disk.Overwrite(path, bytes[..sizeBytes]);
    }
}
