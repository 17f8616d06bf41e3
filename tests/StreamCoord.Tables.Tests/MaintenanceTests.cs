using System.Text;
using Avro.Generic;
using StreamCoord.Tables.Tests.Harness;
using StreamCoord.Tables.Writing;
using StreamCoord.TestSupport;

namespace StreamCoord.Tables.Tests;

public sealed class MaintenanceTests
{
    private readonly MemoryCluster _cluster = new();

    private MemoryPartition Log => _cluster.Topic.Partitions[0];

    [Fact, RunsIn(TestTier.Soak)]
    public async Task TenThousandCommits_LeaveFewFiles_AndSmallMetadata()
    {
        var random = new Random(TestSeed.Next());
        using TableWriter writer = await _cluster.OpenAsync();
        int filesMax = 0;
        for (int commit = 0; commit < 10_000; commit++)
        {
            Log.Append(Enumerable.Range(0, 20).Select(_ => ((string?)null, (byte[]?)random.GetItems<byte>("0123456789abcdef"u8, 100))));
            await _cluster.DrainAsync(writer);
            _cluster.Time.Advance(TimeSpan.FromMinutes(1));
            await _cluster.SweepAsync();
            filesMax = Math.Max(filesMax, writer.State.Rows!.Files);
        }

        TestContext.Current.TestOutputHelper?.WriteLine($"{writer.State.Rows}; at most {filesMax} files; {_cluster.Objects.Count} objects");
        Assert.Equal(200_000, new TableScan(_cluster).ReadRows().Count);
        Assert.InRange(filesMax, 1, 30);
        Assert.InRange(writer.State.Rows!.Metadata.SizeBytes, 1, 200_000);
        Assert.InRange(_cluster.Objects.Count, 1, 1_000);
    }

    [Fact]
    public async Task ALargeBacklog_IsCommittedInBoundedSteps_AndManyFilesInSeveralManifests()
    {
        _cluster.Options = new() { CommitBytes = 1_000, FileBytes = 1_000 };
        Log.Append(Enumerable.Range(0, 300).Select(_ => ((string?)null, (byte[]?)new byte[900])));
        using TableWriter writer = await _cluster.OpenAsync();

        AppendOutcome first = await writer.AppendAsync(_cluster.Topic.Describe(), TestContext.Current.CancellationToken);
        await _cluster.DrainAsync(writer);
        await _cluster.DrainAsync();

        Assert.Equal((2, true), (first.Rows, first.HasMore));
        Assert.Equal((300, 150), (new TableScan(_cluster).ReadRows().Count, _cluster.State!.Rows!.Files));
    }

    [Fact]
    public async Task Bounds_AreInIcebergsForm_AndStringsCompareAsUtf8()
    {
        int id = _cluster.Topic.Register(
            """
            {"type":"record","name":"R","fields":[{"name":"s","type":"string"},{"name":"f","type":"float"},
            {"name":"long_text","type":"string"},
            {"name":"d","type":{"type":"bytes","logicalType":"decimal","precision":20}},
            {"name":"debt","type":{"type":"bytes","logicalType":"decimal","precision":20}}]}
            """
        );
        Log.Append([
            (null, _cluster.Topic.Encode(id, $$"""{"s":"😀","f":"NaN","long_text":"{{new string('x', 100)}}","d":127,"debt":-129}""")),
            (null, _cluster.Topic.Encode(id, """{"s":"ﬁ","f":1,"long_text":"","d":128,"debt":1}""")),
        ]);

        await _cluster.DrainAsync();

        GenericRecord file = Assert.Single(new TableScan(_cluster).Files);
        Assert.Equal(
            [(12, 1L)],
            ((object[])file["nan_value_counts"]).Cast<GenericRecord>().Select(each => ((int)each["key"], (long)each["value"]))
        );
        Assert.Equal("1:00000000 2:0000000000000000 3:40420F0000000000 11:EFAC81 14:7F", BoundsOf("lower_bounds"));
        Assert.Equal("1:00000000 2:0100000000000000 3:40420F0000000000 11:F09F9880 14:0080", BoundsOf("upper_bounds"));
        Assert.Contains(_cluster.Objects.Values, content =>
            Encoding.Latin1.GetString(content).Contains("\"logicalType\":\"map\"", StringComparison.Ordinal)
        );

        string BoundsOf(string name) =>
            string.Join(
                ' ',
                ((object[])file[name]).Cast<GenericRecord>().Select(each => $"{each["key"]}:{Convert.ToHexString((byte[])each["value"])}")
            );
    }

    [Fact]
    public async Task OldRows_Go_ButTheirFilesOnlyAfterTheSnapshot_TheDelay_AndTheBackups()
    {
        (_cluster.RetentionMs, long nowMs) = (60_000, _cluster.Time.GetUtcNow().ToUnixTimeMilliseconds());
        Log.Append([(null, [1])], timestampMs: nowMs);
        await _cluster.DrainAsync();
        string file = _cluster.Objects.Keys.Single(key => key.EndsWith(".parquet", StringComparison.Ordinal));
        _cluster.OldestPin = _cluster.Zxid;

        await AdvanceAsync(61_000);
        Assert.Empty(new TableScan(_cluster).ReadRows());
        await AdvanceAsync(_cluster.Options.SnapshotRetentionMs + 1);
        Assert.Single(new TableScan(_cluster).Snapshots);
        await AdvanceAsync(_cluster.Options.DeleteDelayMs);
        Assert.Contains(file, _cluster.Objects.Keys);

        _cluster.OldestPin = long.MaxValue;
        await _cluster.SweepAsync();
        Assert.DoesNotContain(file, _cluster.Objects.Keys);

        async Task AdvanceAsync(long ms)
        {
            _cluster.Time.Advance(TimeSpan.FromMilliseconds(ms));
            await _cluster.DrainAsync();
            await _cluster.SweepAsync();
        }
    }

    [Fact]
    public async Task RecordsThatWereDeletedOrTruncated_AreReported_ButNotThoseFromBeforeTheTable()
    {
        Write(2);
        Log.Start = 1;
        await _cluster.DrainAsync();
        Assert.Empty(_cluster.State!.Gaps);

        Write(4);
        Log.Start = 4;
        await _cluster.DrainAsync();
        Log.ElectUncleanly(5);
        Write(2);
        await _cluster.DrainAsync();

        Assert.Equal([1, 4, 5, 5, 6], new TableScan(_cluster).ReadRows().Select(row => (long)row["kafka_offset"]!));
        Assert.Collection(
            _cluster.State.Gaps,
            gap => Assert.StartsWith("Offsets 2 to 3 of partition 0 were deleted", gap.Message),
            gap => Assert.StartsWith("Partition 0 was truncated to offset 5.", gap.Message)
        );

        void Write(int batches) => Enumerable.Range(0, batches).ToList().ForEach(_ => Log.Append([(null, [1])]));
    }

    [Fact]
    public async Task RecordsThatWereCompacted_AreReported_ButNotThoseFromBeforeTheTable()
    {
        for (int round = 0; round < 2; round++)
        {
            Enumerable.Range(0, 3).ToList().ForEach(_ => Log.Append([("key", [1])]));
            Log.Compact(Log.End - 2);
            await _cluster.DrainAsync();
        }

        Assert.StartsWith("Records of partition 0 from offset 4 on were compacted", Assert.Single(_cluster.State!.Gaps).Message);
    }

    [Fact]
    public async Task ARestoredTableWithoutItsFiles_IsBuiltAgain_ButOneThatLostThemInPlaceIsNot()
    {
        Log.Append([(null, [1])]);
        await _cluster.DrainAsync();
        _cluster.Objects.Clear();

        await Assert.ThrowsAsync<FileNotFoundException>(_cluster.DrainAsync);
        _cluster.BackUp()("second");
        await _cluster.DrainAsync();

        Assert.Single(new TableScan(_cluster).ReadRows());
        Assert.Contains("built again", Assert.Single(_cluster.State!.Gaps).Message);
    }

    [Fact]
    public async Task ADamagedFile_FailsItsMerge_AndAppendsGoOn()
    {
        using TableWriter writer = await _cluster.OpenAsync();
        for (int i = 0; i < 8; i++)
        {
            Log.Append([(null, "a value that zstd keeps"u8.ToArray())]);
            await writer.AppendAsync(_cluster.Topic.Describe(), TestContext.Current.CancellationToken);
        }
        byte[] file = _cluster.Objects.First(each => each.Key.EndsWith(".parquet", StringComparison.Ordinal)).Value;
        file[file.AsSpan().IndexOf("that zstd"u8)] ^= 1;

        Assert.Contains("cannot be merged", (await Assert.ThrowsAsync<TableException>(() => _cluster.DrainAsync(writer))).Message);

        Log.Append([(null, [1])]);
        Assert.Equal(1, (await writer.AppendAsync(_cluster.Topic.Describe(), TestContext.Current.CancellationToken)).Rows);
    }

    [Fact]
    public async Task AnUpsertTable_StopsAtItsLimitOfKeys_AndKeepsItsRows()
    {
        var cluster = new MemoryCluster
        {
            IsUpsert = true,
            Options = new() { UpsertKeysMax = 2 },
        };
        cluster.Topic.Partitions[0].Append([("a", [1]), ("b", [1]), ("a", [2]), (null, [3])]);
        await cluster.DrainAsync();
        cluster.Topic.Partitions[0].Append([("c", [1])]);

        Assert.Contains("Tables:UpsertKeysMax", (await Assert.ThrowsAsync<TableException>(cluster.DrainAsync)).Message);

        Assert.Equal((2, 1), (new TableScan(cluster).ReadRows().Count, cluster.State!.Errors!.Rows));
    }

    [Fact]
    public async Task ManyCommits_ExpireNoSnapshot_WithinItsGrace()
    {
        _cluster.Options = new() { SnapshotsKept = 2 };
        for (int commit = 0; commit < 6; commit++)
        {
            Log.Append([(null, [1])], timestampMs: _cluster.Time.GetUtcNow().ToUnixTimeMilliseconds());
            await _cluster.DrainAsync();
        }
        Assert.Equal(6, new TableScan(_cluster).Snapshots.Count);

        _cluster.Time.Advance(TimeSpan.FromMinutes(10));
        await _cluster.DrainAsync();
        Assert.Equal(2, new TableScan(_cluster).Snapshots.Count);
    }
}
