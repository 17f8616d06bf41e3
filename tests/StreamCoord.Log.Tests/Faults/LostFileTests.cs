namespace StreamCoord.Log.Tests.Faults;

/// <summary>Segments that vanish or lose whole batches while the silo is stopped.</summary>
public sealed class LostFileTests
{
    private const int Deleted = -1;

    public static MatrixTheoryData<string, int, int> Losses => new(["delete", "compact"], [0, 1, 3], [Deleted, 0, 1]);

    [Theory, MemberData(nameof(Losses))]
    public async Task TheOnlyReplica_KeepsReportingTheLoss_AndReusesNoOffset(string policy, int segment, int batchesLeft)
    {
        await using LogHarness harness = await LoseAsync(policy, segment, batchesLeft);
        harness.IsOnlyReplica = true;
        var lost = new Offset((3 * segment) + 2);

        for (int restart = 0; restart < 2; restart++)
        {
            await harness.RestartAsync();

            Assert.Equal(12 + restart, harness.Log.EndOffset.Value);
            Assert.NotNull(harness.Log.Health.DamagedFrom);
            Assert.Contains((await harness.Log.Lookups.VerifyAsync()).Damage, range => range.From <= lost && lost < range.To);
            Assert.Equal(ErrorCode.CorruptMessage, (await harness.Log.Reads.ReadAsync(lost, 1_000)).Error);
            await harness.AppendAsync(harness.Record("value", "next"));
            await harness.Log.Maintenance.RollAsync();
            await harness.Log.Maintenance.MaintainAsync();
        }
        await harness.Log.Maintenance.DeleteRecordsAsync(lost + 1);
        Assert.Empty((await harness.Log.Lookups.VerifyAsync()).Damage);
        Assert.Null(harness.Log.Health.DamagedFrom);
    }

    [Theory]
    [InlineData("delete")]
    [InlineData("compact")]
    public async Task AFirstSegment_ThatIsLostWithItsIndex_DoesNotRaiseTheStart(string policy)
    {
        await using LogHarness harness = await LoseAsync(policy, segment: 0, Deleted);
        harness.Simulated.Delete(harness.Simulated.Find(".index")[0]);

        await harness.RestartAsync();

        Assert.Equal(Offset.Zero, harness.Log.StartOffset);
        Assert.Equal(Offset.Zero, harness.Log.Health.DamagedFrom);
    }

    [Fact]
    public async Task AReplicaThatIsRefilled_DoesNotRecoverFromTheSnapshotOfItsLostEnd()
    {
        await using LogHarness harness = await LoseAsync("delete", segment: 3, batchesLeft: 1);
        await harness.RestartAsync();
        await harness.AppendAsync(harness.Record(new string('v', 80)));

        await harness.RestartAsync();

        Assert.Equal((11, 11), (harness.Log.EndOffset.Value, (await harness.ReadAllAsync()).Count));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task ACheckpoint_WhoseSegmentWasCompacted_IsNotUsed(bool isTruncated)
    {
        await using LogHarness harness = await LogHarness.StartAsync(configs: ("cleanup.policy", "compact"));
        await harness.AppendAsync(harness.Record("a longer value than the others", "a"));
        await harness.Io.Appends.RunAsync(() => harness.Log.Files.UnderLock(log => log.Checkpoint(0)));
        foreach (char key in "abcd")
        {
            await harness.AppendAsync(harness.Record("value", $"{key}"));
        }
        await harness.Log.Maintenance.RollAsync();
        await harness.Log.Maintenance.CompactAsync();
        List<(long Offset, TestRecord Record)> records = await harness.ReadAllAsync();

        harness.Simulated.Delete(harness.Simulated.Find(".snapshot")[^1]);
        await (isTruncated ? harness.Log.Replication.TruncateAsync(new Offset(4)) : harness.RestartAsync());

        Assert.Equal(isTruncated ? records[..^1] : records, await harness.ReadAllAsync());
        Assert.Null(harness.Log.Health.DamagedFrom);
    }

    // Four segments of three batches each, and a checkpoint at the end.
    private static async Task<LogHarness> LoseAsync(string policy, int segment, int batchesLeft)
    {
        LogHarness harness = await LogHarness.StartAsync(
            configs: [("cleanup.policy", policy), ("segment.bytes", "240"), ("min.cleanable.dirty.ratio", "0")]
        );
        foreach (char key in "abbcddeffghi")
        {
            await harness.AppendAsync(harness.Record("value", $"{key}"));
        }
        int batchBytes = (int)harness.Log.Files.KnownSizeBytes!.Value / 12;
        await harness.Log.Maintenance.MaintainAsync();
        await harness.Io.Appends.RunAsync(() => harness.Log.Files.UnderLock(log => log.Checkpoint(0)));
        await harness.Log.Files.CloseAsync();
        string path = harness.Simulated.Find(".log")[segment];
        harness.Simulated.Overwrite(path, harness.Simulated.Read(path)[..(Math.Max(batchesLeft, 0) * batchBytes)]);
        if (batchesLeft == Deleted)
        {
            harness.Simulated.Delete(path);
        }
        return harness;
    }
}
