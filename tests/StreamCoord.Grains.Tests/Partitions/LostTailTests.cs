using StreamCoord.Grains.Tests.ZNodes;
using StreamCoord.Records;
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
        }
        Assert.Equal(["first"], await silo.ReadAsync("shortened"));
    }

    [Fact]
    public async Task TheTree_GivesUpItsHistory()
    {
        await using TreeSilo silo = await TreeSilo.StartAsync();
        ZNodeCaller holder = await silo.OpenSessionAsync(timeoutMs: 40_000);
        await silo.MustAsync(new CreateOperation("/lock", null, AclEntry.Open, CreateMode.Ephemeral), holder);
        Offset end = (await silo.Log.Describe()).LogEndOffset;
        await silo.MustAsync(new DeleteOperation("/lock"), holder);

        await silo.RestartAsync(disk => KeepBatches(disk, disk.Find(".log")[^1], below: end));

        await silo.MustAsync(new CreateOperation("/lock", null, AclEntry.Open));
        Assert.False(silo.Tree.IsAlive(holder.Session));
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
