using StreamCoord.Coordination.Tree;
using StreamCoord.Grains.ZNodes;
using StreamCoord.Log.Storage;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Disk;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Tests.ZNodes;

/// <summary>The checkpoint is preloaded before the silo starts, only if it is intact, and for one silo only.</summary>
public sealed class TreePreloadTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Take_GivesTheTreeOfTheNewestCheckpoint_Once()
    {
        Write(5);
        Write(7);
        await File.WriteAllBytesAsync(
            Path.Combine(_directory.Path, "znodes", "checkpoint.tmp"),
            new byte[10],
            TestContext.Current.CancellationToken
        );
        TreePreload preload = TreePreload.Begin(_directory.Path);

        ZNodeTree? tree = await preload.TakeAsync();

        Assert.Equal(new Offset(7), tree?.NextOffset);
        Assert.Equal(new ZNodeTree().NodeCount, tree?.NodeCount);
        Assert.Null(await preload.TakeAsync());
    }

    [Fact]
    public async Task Take_WithoutACheckpoint_GivesNothing() => Assert.Null(await TreePreload.Begin(_directory.Path).TakeAsync());

    [Fact]
    public async Task Take_OfADamagedCheckpoint_GivesNothing_WhicheverByteIsDamaged()
    {
        Write(7);
        string path = Directory.GetFiles(_directory.Path, "checkpoint-*", SearchOption.AllDirectories).Single();
        byte[] sound = await File.ReadAllBytesAsync(path, TestContext.Current.CancellationToken);
        for (int at = 0; at < sound.Length; at++)
        {
            byte[] damaged = [.. sound];
            damaged[at] ^= 0x10;
            await File.WriteAllBytesAsync(path, damaged, TestContext.Current.CancellationToken);
            Assert.Null(await TreePreload.Begin(_directory.Path).TakeAsync());
        }
    }

    [Fact]
    public void Write_OfALargeTree_GivesTheDiskALittleAtATime()
    {
        var tree = new ZNodeTree();
        var sequencer = new Sequencer(tree, new ZNodeOptions(), new LeaderEpoch(1), new TreeWriter(tree));
        string longName = new('n', 1_000);
        for (int i = 0; i < 6_000; i++)
        {
            Assert.True(
                sequencer
                    .Execute(ZNodeCaller.Anonymous, new CreateOperation($"/{longName}{i}", null, AclEntry.Open, CreateMode.Persistent), 0)
                    .IsOk
            );
        }
        var disk = new SimulatedDisk();
        var files = new CheckpointFiles(disk, ZNodePlace.In("/data"));
        files.List();

        (_, long sizeBytes) = files.Write(tree);

        Assert.InRange(disk.FlushCount, sizeBytes / LargeFiles.StepBytes, int.MaxValue);
    }

    [Fact]
    public Task Write_WithAFailedCall_AndACrashAtAnyLaterStep_KeepsACheckpoint() =>
        FaultSweep.RunAsync<long>(
            async run =>
            {
                var files = new CheckpointFiles(run.Disk, ZNodePlace.In("/data"));
                var tree = new ZNodeTree();
                files.List();
                files.Write(tree);
                run.Arm();
                tree.CompleteBatch(new Offset(1));
                await run.RetryAsync(() => files.Write(tree));
                run.Promised = 1;
            },
            (disk, offset) =>
            {
                var files = new CheckpointFiles(disk, ZNodePlace.In("/data"));
                Assert.InRange(files.TryRead(files.List()[0])!.NextOffset.Value, offset, 1);
                return Task.CompletedTask;
            }
        );

    private void Write(long offset)
    {
        var tree = new ZNodeTree();
        tree.CompleteBatch(new Offset(offset));
        var files = new CheckpointFiles(new PhysicalDisk(), ZNodePlace.In(_directory.Path));
        files.List();
        Assert.Equal(new Offset(offset), files.Write(tree).Offset);
    }

    /// <summary>Applies each transaction immediately.</summary>
    private sealed class TreeWriter(ZNodeTree tree) : ITransactionWriter
    {
        private readonly List<(byte[] Key, byte[]? Value)> _records = [];
        private long _nextOffset;

        public void Begin(long nowMs) { }

        public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, ReadOnlySpan<byte> data = default) =>
            _records.Add((key.ToArray(), [.. value, .. data]));

        public void Delete(ReadOnlySpan<byte> key) => _records.Add((key.ToArray(), null));

        public void Commit()
        {
            foreach ((byte[] key, byte[]? value) in _records)
            {
                tree.Apply(key, value, value is null, new Offset(_nextOffset++));
            }
            tree.CompleteBatch(new Offset(_nextOffset));
            _records.Clear();
        }

        public void Abort() => _records.Clear();
    }
}
