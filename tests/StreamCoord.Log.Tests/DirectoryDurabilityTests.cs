using Microsoft.Extensions.Logging.Abstractions;
using StreamCoord.Log.Storage;
using StreamCoord.TestSupport;

namespace StreamCoord.Log.Tests;

/// <summary>A record is acknowledged only when the names of its segment and directories are durable too.</summary>
public sealed class DirectoryDurabilityTests : IDisposable
{
    private readonly TemporaryDirectory _root = new();
    private readonly List<string> _flushed = [];

    public DirectoryDurabilityTests() => File.WriteAllText(_root.Combine("identity"), "");

    [Fact]
    public void CreateDirectory_FlushesTheParentOfEachNewDirectory_Once()
    {
        PhysicalDisk disk = NewDisk();

        disk.CreateDirectory(_root.Combine("logs/topic/0"));
        disk.CreateDirectory(_root.Combine("logs/topic/1"));

        Assert.Equal([".", "logs", "logs/topic", "logs/topic"], _flushed);
    }

    [Theory]
    [InlineData("empty")]
    [InlineData("empty/data", "empty")]
    [InlineData("empty/a/data/", "empty/a", "empty")]
    public void CreateRoot_FlushesOnlyTheDirectoriesThatItChanges(string path, params string[] expected)
    {
        Directory.CreateDirectory(_root.Combine("empty"));

        NewDisk().CreateRoot(_root.Combine(path));

        Assert.True(Directory.Exists(_root.Combine(path)));
        Assert.Equal(expected, _flushed);
    }

    // Another thread or a killed process has created the directory, but not flushed its parent.
    [Theory]
    [InlineData("logs", ".", "logs", "logs/topic")]
    [InlineData("logs/topic", "logs", "logs/topic")]
    [InlineData("logs/topic/0", "logs/topic")]
    public void CreateDirectory_FinishesAnInterruptedCreation(string created, params string[] expected)
    {
        Directory.CreateDirectory(_root.Combine(created));

        NewDisk().CreateDirectory(_root.Combine("logs/topic/0"));

        Assert.Equal(expected, _flushed);
    }

    [Fact]
    public void CreateDirectory_AfterADeletion_FlushesAgain()
    {
        PhysicalDisk disk = NewDisk();
        disk.CreateDirectory(_root.Combine("topic/0"));
        disk.CreateDirectory(_root.Combine("topic/1"));
        disk.DeleteDirectory(_root.Combine("topic"));
        Directory.CreateDirectory(_root.Combine("topic"));
        _flushed.Clear();

        disk.CreateDirectory(_root.Combine("topic/0"));

        Assert.Equal([".", "topic"], _flushed);
    }

    [Fact]
    public async Task ATopicsFolder_GoesWithItsLastPartition_AndIsDurableWhenItReturns()
    {
        (PhysicalDisk disk, var topic) = (NewDisk(), new TopicId(Guid.NewGuid()));
        await using var logs = new LogManager(disk, _root.Path, new LogOptions(), TimeProvider.System, NullLogger<LogManager>.Instance);
        disk.CreateDirectory(PathOf(0));
        disk.CreateDirectory(PathOf(1));

        await logs.RemoveAsync(topic, 0);
        Assert.True(Directory.Exists(PathOf(1)));
        await logs.RemoveAsync(topic, 1);
        Assert.Empty(Directory.GetFileSystemEntries(logs.Path));

        _flushed.Clear();
        disk.CreateDirectory(PathOf(0));
        Assert.Equal(["logs", $"logs/{topic}"], _flushed.TakeLast(2));

        string PathOf(int partition) => LogLayout.PathOf(_root.Path, LogLayout.DirectoryOf(topic, partition));
    }

    [Fact]
    public async Task AnAppendAfterAKill_SurvivesAPowerFailure()
    {
        int seed = TestSeed.Next();
        // Each append starts a segment, so the kills hit every step of creating the first and a later one.
        for (int changes = 0; changes < 24; changes++)
        {
            await using LogHarness harness = await LogHarness.StartAsync(configs: ("segment.bytes", "100"));
            harness.Simulated.ChangesLeft = changes;
            await harness.AppendAsync(harness.Record("first"));
            await harness.AppendAsync(harness.Record("second"));
            harness.Simulated.ChangesLeft = long.MaxValue;
            await harness.OpenAsync();

            Assert.Equal(ErrorCode.None, (await harness.AppendAsync(harness.Record("last"))).Error);

            for (int crash = 0; crash < 8; crash++)
            {
                await using LogHarness after = await LogHarness.StartAsync(harness.Simulated.Crash(new Random(seed + crash)));
                Assert.True(await after.ReadAllAsync() is [.., (_, { Value: "last" })], $"seed {seed}, killed after {changes} changes");
            }
        }
    }

    [Fact]
    public async Task WhatIsServedAfterAFailedFlushAtTheStart_SurvivesAPowerFailure()
    {
        await using LogHarness harness = await LogHarness.StartAsync();
        await harness.AppendAsync(harness.Record("flushed"));
        // The kill comes between the write and its flush.
        harness.Simulated.ChangesLeft = 1;
        await harness.AppendAsync(harness.Record("only cached"));
        (harness.Simulated.ChangesLeft, harness.Simulated.FlushFailures) = (long.MaxValue, 1);
        await Assert.ThrowsAnyAsync<IOException>(harness.OpenAsync);

        await harness.OpenAsync();
        Offset served = harness.Log.HighWatermark;
        await harness.CrashAsync(new Random(TestSeed.Next()));

        Assert.Equal((new Offset(1), new Offset(1)), (served, harness.Log.HighWatermark));
    }

    public void Dispose() => _root.Dispose();

    private PhysicalDisk NewDisk() =>
        new() { DirectoryFlushed = path => _flushed.Add(Path.GetRelativePath(_root.Path, path).Replace('\\', '/')) };
}
