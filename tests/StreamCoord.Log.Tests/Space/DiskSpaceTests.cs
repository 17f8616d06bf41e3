using StreamCoord.Log.Space;
using StreamCoord.TestSupport.Disk;

namespace StreamCoord.Log.Tests.Space;

/// <summary>Tests the reserve and the levels of a disk of 1 MiB. Its reserve has 32 files of 4 KiB, and it is full below 64 KiB.</summary>
public sealed class DiskSpaceTests
{
    private const int CapacityBytes = 1024 * 1024;
    private const int ReserveBytes = CapacityBytes / 8;

    private readonly SimulatedDisk _disk = new() { CapacityBytes = CapacityBytes };

    [Fact]
    public async Task Appends_MakeTheDiskFull_WithoutAPeriodicCheck_AndLeaveTheReserve()
    {
        await using LogHarness harness = await StartAsync();
        List<DiskLevel> levels = [];
        harness.Manager.Space.Changed += () => levels.Add(harness.Manager.Space.Level);

        while (harness.Manager.Space.Level < DiskLevel.Full)
        {
            Assert.Equal(ErrorCode.None, (await AppendAsync(harness, 1_000)).Error);
        }

        Assert.Equal([DiskLevel.Low, DiskLevel.Full], levels);
        Assert.Equal(ReserveBytes, harness.Manager.Space.Usage.ReserveBytes);
    }

    [Fact]
    public async Task Write_ToADiskThatAnotherProgramFilled_SucceedsUntilHalfOfTheReserveIsUsed()
    {
        await using LogHarness harness = await StartAsync();
        Fill();

        int written = 0;
        while ((await AppendAsync(harness, 1_000)).Error == ErrorCode.None)
        {
            written++;
        }

        Assert.InRange(written, 50, 64);
        Assert.Equal((DiskLevel.Scarce, ReserveBytes / 2), (harness.Manager.Space.Level, harness.Manager.Space.Usage.ReserveBytes));
        await harness.RestartAsync();
        Assert.Equal(written, (await harness.ReadAllAsync()).Count);
    }

    [Fact]
    public async Task Check_ReleasesOneFileEachTimeTheDiskIsFilled_AndRefillsTheReserveAfterwards()
    {
        await using LogHarness harness = await StartAsync();

        for (int left = DiskReserve.Slices - 1; left >= 0; left--)
        {
            Fill();
            await harness.Manager.CheckSpaceAsync();
            await harness.Manager.CheckSpaceAsync();
            Assert.Equal((4_096, left * 4_096), (harness.Manager.Space.Usage.FreeBytes, harness.Manager.Space.Usage.ReserveBytes));
        }
        Fill();
        await harness.Manager.CheckSpaceAsync();
        Assert.Equal(DiskLevel.Exhausted, harness.Manager.Space.Level);

        _disk.Delete("/ballast");
        await harness.Manager.CheckSpaceAsync();
        Assert.Equal((DiskLevel.Normal, ReserveBytes), (harness.Manager.Space.Level, harness.Manager.Space.Usage.ReserveBytes));
    }

    [Fact]
    public async Task Retention_OnAFullDisk_FreesTheSpaceAtOnce()
    {
        await using LogHarness harness = await StartAsync(("retention.bytes", "0"));
        await AppendAsync(harness, 500_000);
        Fill();
        await harness.Manager.CheckSpaceAsync();

        await harness.Log.Maintenance.MaintainAsync();
        await harness.Manager.CheckSpaceAsync();

        Assert.Equal(DiskLevel.Normal, harness.Manager.Space.Level);
    }

    [Fact]
    public async Task MakeRoom_ReleasesOnlyWhatIsNeeded()
    {
        await using LogHarness harness = await StartAsync();
        Fill();

        new DiskReserve(_disk, harness.Root).MakeRoom(10_000);

        Assert.Equal(3 * 4_096, _disk.MeasureVolume(harness.Root).UsableBytes);
    }

    private static Task<Partitions.AppendReply> AppendAsync(LogHarness harness, int sizeBytes) =>
        harness.AppendAsync(harness.Record(new string('x', sizeBytes)));

    private async Task<LogHarness> StartAsync(params (string Name, string Value)[] configs)
    {
        LogHarness harness = await LogHarness.StartAsync(_disk, configs: configs);
        await harness.Manager.CheckSpaceAsync();
        return harness;
    }

    private void Fill()
    {
        _disk.Delete("/ballast");
        _disk.Overwrite("/ballast", new byte[CapacityBytes - _disk.UsedBytes]);
    }
}
