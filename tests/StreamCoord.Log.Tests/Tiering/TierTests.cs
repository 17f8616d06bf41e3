using StreamCoord.Log.Epochs;
using StreamCoord.Log.Tiering;
using StreamCoord.Partitions;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Disk;

namespace StreamCoord.Log.Tests.Tiering;

public sealed class TierTests
{
    private const string NothingLocal = "local.retention.bytes=0";

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task OffsetsTimesAndEpochs_AreFoundInBothTiers()
    {
        await using var cluster = new TieredCluster(NothingLocal);
        TieredNode node = await StartAsync(cluster, [9_000, .. Enumerable.Range(1, 40), 500]);
        await (await node.LeadAsync()).WriteAsync([42, 43]);
        await node.SettleAsync();
        await (await node.LeadAsync()).WriteAsync([44]);
        await node.Log.Maintenance.DeleteRecordsAsync(new(1));

        long[] asked = [-1, -2, -3, -4, -5, -6, cluster.NowMs + 17, cluster.NowMs + 501];
        OffsetReply[] found = await Task.WhenAll(asked.Select(timestamp => node.Log.Lookups.FindOffsetAsync(timestamp)));

        Assert.Equal(
            [(45, 3), (1, 1), (41, 1), (44, 3), (43, 2), (44, 3), (17, 1), (-1, -1)],
            found.Select(each => ((int)each.Offset.Value, each.LeaderEpoch.Value))
        );
        Assert.Equal(new EpochStart(new(1), new(42)), await node.Log.Lookups.FindEpochEndAsync(new(1)));
        Assert.InRange(await node.Log.Lookups.FindTimestampAsync(new(17)) - cluster.NowMs, 17, 22);
        Assert.Equal(ErrorCode.OffsetOutOfRange, (await node.Log.Reads.ReadAsync(Offset.Zero, 1)).Error);
    }

    /// <summary>A directory lists a file under a temporary name while it is written, and after a crash.</summary>
    [Fact]
    public async Task AnUnfinishedUpload_IsUnexplained_OnlyIfItStaysWithoutADecision()
    {
        await using var cluster = new TieredCluster(NothingLocal);
        TieredNode node = await StartAsync(cluster, [1]);
        string key = cluster.Shared.Objects.Keys.Single();
        string partial = $"{key}.partial";
        cluster.Shared.Objects[partial] = [1];
        Assert.Equal([partial], (await node.TakeInventoryAsync()).Unexplained.Keys);

        int steps = 0;
        node.Link.AtStep = () => Task.FromResult(++steps == 2 && cluster.Shared.Objects.TryRemove(partial, out _));
        Assert.Empty((await node.TakeInventoryAsync()).Unexplained);

        cluster.Shared.Objects[partial] = [1];
        await node.Link.RecordAsync(new() { SinceMs = cluster.NowMs, Keys = [key] });
        Assert.Empty((await node.TakeInventoryAsync()).Unexplained);
    }

    [Fact]
    public async Task WhileTheBucketIsDown_OnlyTheTotalRetentionDeletes()
    {
        await using var cluster = new TieredCluster(NothingLocal, "retention.ms=10000");
        TieredNode node = await StartAsync(cluster, Enumerable.Range(0, 50));
        node.Link.IsBucketDown = true;
        await node.WriteAsync([50]);

        await Assert.ThrowsAsync<TierException>(node.SettleAsync);
        await node.Log.Maintenance.MaintainAsync();
        Assert.Equal(
            (ErrorCode.KafkaStorageError, ErrorCode.None),
            ((await node.Log.Reads.ReadAsync(new(7), 1)).Error, (await node.Log.Reads.ReadAsync(new(50), 1)).Error)
        );

        cluster.Time.Advance(TimeSpan.FromSeconds(11));
        await node.Writer.RetainAsync(Stop);
        await node.Log.Maintenance.MaintainAsync();
        Assert.Equal((51, 0), (node.Log.StartOffset.Value, node.Log.Files.KnownSizeBytes));
    }

    [Fact]
    public async Task TheSizeLimit_CoversBothTiers_AndABackupKeepsRemovedObjects()
    {
        await using var cluster = new TieredCluster(NothingLocal, "retention.bytes=1000");
        cluster.Shared.OldestPin = cluster.Shared.NextPoint();
        TieredNode node = await StartAsync(cluster, Enumerable.Range(0, 100));
        await node.SweepAsync();
        Assert.InRange(node.Writer.Manifest.SizeBytes, 1_000, 1_400);
        Assert.Equal(20, CountObjects(cluster, "ours"));

        cluster.Shared.OldestPin = cluster.Shared.NextPoint();
        await node.SweepAsync();

        Assert.Equal((3, 15), (CountObjects(cluster, "ours"), (await node.ReadAsync()).Count));
    }

    [Fact]
    public async Task AnyDamagedByte_AndAMissingObject_AreNamed()
    {
        await using var cluster = new TieredCluster(NothingLocal);
        TieredNode node = await StartAsync(cluster, [1, 2]);
        (string key, byte[] content) = cluster.Shared.Objects.Single();
        TierEntry entry = node.Writer.Manifest.Entries[0];
        // The version and the padding of the two small files inside are not checksummed.
        int[] unprotected = [.. Enumerable.Range((int)entry.SizeBytes + 4, 4), .. Enumerable.Range(entry.IndexAt + 4, 4)];
        foreach (int position in Enumerable.Range(0, content.Length).Except(unprotected))
        {
            content[position] ^= 1;
            Assert.Contains(
                $"'{key}' is damaged",
                Assert.Single(await new TierVerifier(node.Tier, TieredCluster.Partition).RunAsync(Stop))
            );
            content[position] ^= 1;
        }

        cluster.Shared.Objects.Clear();
        FetchReply reply = await node.Log.Reads.ReadAsync(Offset.Zero, 1);
        Assert.Equal(ErrorCode.KafkaStorageError, reply.Error);
        Assert.Contains($"'{key}' is missing", reply.Message);

        cluster.Shared.Objects[key] = content;
        cluster.Time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(2, (await node.ReadAsync()).Count);
    }

    [Theory]
    [InlineData(true, "0 1 2 3 9")]
    [InlineData(false, "0 1 7 9")]
    public async Task ALeaderThatDiffersFromTheTier_ContinuesAfterIt_OrCutsIt(bool catchesUp, string expected)
    {
        var random = new Random(TestSeed.Next());
        await using var cluster = new TieredCluster(NothingLocal);
        TieredNode stale = await cluster.Add().LeadAsync();
        await stale.WriteAsync([0, 1]);
        TieredNode lost = await (await stale.ReplicateAsync(random)).LeadAsync();
        await stale.WriteAsync([7]);
        await lost.WriteAsync([2, 3]);
        await lost.SettleAsync();

        await (await stale.LeadAsync(catchesUp)).WriteAsync([9]);
        await stale.SettleAsync();

        Assert.Equal(expected, string.Join(' ', (await stale.ReadAsync()).Select(each => each.Record.Value)));
        await Assert.ThrowsAsync<TierException>(() => TierWriter.OpenAsync(lost.Log, lost.Log.Epoch, Stop));
    }

    [Fact]
    public async Task AnUploadedSegment_ThatIsDeletedByHand_StaysReadable()
    {
        await using var cluster = new TieredCluster("segment.bytes=700");
        TieredNode before = await cluster.Add().LeadAsync();
        await before.WriteAsync(Enumerable.Range(0, 50));
        await before.SettleAsync();
        SimulatedDisk disk = before.Disk.Crash(new Random(TestSeed.Next()));
        disk.Delete(disk.Find($"{0:D20}.log")[0]);

        TieredNode after = await cluster.Add(disk).LeadAsync();
        await after.SettleAsync();
        await after.SweepAsync();

        Assert.Equal(50, (await after.ReadAsync()).Count);
    }

    [Fact]
    public async Task ALostStateFile_DeletesNothing_AndARestoredClusterCopiesWhatItShares()
    {
        await using var cluster = new TieredCluster(NothingLocal);
        TieredNode original = await StartAsync(cluster, Enumerable.Range(0, 50));
        SimulatedDisk disk = original.Disk.Crash(new Random(TestSeed.Next()));
        disk.Overwrite(disk.Find(LogState.FileName)[0], [0]);

        TieredNode restored = await cluster.Add(disk, "restored").LeadAsync();
        await restored.SettleAsync();
        await restored.Writer.RewriteAsync(Stop);
        await restored.SweepAsync();

        Assert.Equal(
            (10, 10, 0),
            (CountObjects(cluster, "ours"), CountObjects(cluster, "restored"), restored.Writer.Manifest.BytesOutside("restored"))
        );
        Assert.Equal(50, (await restored.ReadAsync()).Count);
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public async Task ALostFirstSegment_IsReported_UnlessTheTierHasIt(bool isUploaded, int reports)
    {
        await using var cluster = new TieredCluster("segment.bytes=400");
        TieredNode node = await cluster.Add().LeadAsync();
        await node.WriteAsync(Enumerable.Range(0, 20));
        await (isUploaded ? node.SettleAsync() : Task.CompletedTask);
        SimulatedDisk disk = node.Disk.Copy();
        disk.Delete(disk.Find(".log")[0]);

        TieredNode restarted = await cluster.Add(disk).LeadAsync();

        Assert.Equal(reports, restarted.Log.Context.Metrics.DamagedRanges);
        Assert.Equal(isUploaded, (await restarted.ReadAsync()).Count == 20);
    }

    [Fact]
    public async Task Readers_NeedFewRequests_AndStayWithinTheCache()
    {
        const int Mebibyte = 1024 * 1024;
        await using var cluster = new TieredCluster(NothingLocal)
        {
            Options = new() { ObjectBytes = 16 * Mebibyte, CacheBytes = 20 * Mebibyte },
        };
        TieredNode node = await cluster.Add().LeadAsync();
        await node.WriteAsync(Enumerable.Range(0, 320), padding: 100_000);
        await node.SettleAsync();
        await node.SettleAsync();
        Assert.Equal(0, cluster.Shared.Gets);

        await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => node.Log.Reads.ReadAsync(new(200), Mebibyte)));
        Assert.Equal(2, cluster.Shared.Gets);
        Assert.Null(node.Log.Tier.TryDownload(new(200)));

        Assert.Equal(320, (await node.ReadAsync(Mebibyte)).Count);
        Assert.InRange(cluster.Shared.Gets, 8, 14);
        FetchReply[] crowd = await Task.WhenAll(Enumerable.Range(0, 320).Select(offset => node.Log.Reads.ReadAsync(new(offset), 1)));
        Assert.Equal(Enumerable.Range(0, 320), crowd.Select(reply => (int)TestRecord.Decode(reply.Data.Bytes).Single().Offset));
        Assert.InRange(node.Tier.Batches.SizeBytes, 1, cluster.Options.CacheBytes);
    }

    private static int CountObjects(TieredCluster cluster, string owner) =>
        cluster.Shared.Objects.Keys.Count(key => TierKeys.OwnerOf(key) == owner && Path.GetExtension(key) == ".batches");

    private static async Task<TieredNode> StartAsync(TieredCluster cluster, IEnumerable<int> values)
    {
        TieredNode node = await cluster.Add().LeadAsync();
        await node.WriteAsync(values);
        await node.SettleAsync();
        Assert.Equal(node.Log.EndOffset, node.Log.LocalStartOffset);
        return node;
    }
}
