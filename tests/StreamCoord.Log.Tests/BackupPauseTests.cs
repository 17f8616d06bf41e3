using StreamCoord.Log.Space;
using StreamCoord.TestSupport.Disk;

namespace StreamCoord.Log.Tests;

/// <summary>Tests that retention leaves a backup the records that it still needs, and only those.</summary>
public sealed class BackupPauseTests
{
    private static readonly TimeSpan Lease = TimeSpan.FromMinutes(1);
    private static readonly (string, string)[] Expiring = [("segment.bytes", "1500"), ("retention.ms", "1000")];

    private readonly Guid _backup = Guid.NewGuid();

    [Fact]
    public async Task Retention_FollowsTheBackup()
    {
        await using LogHarness harness = await LogHarness.StartAsync(configs: Expiring);
        await WriteExpiredAsync(harness, () => harness.Log.EndOffset.Value < 10);
        harness.Pause.Extend(_backup, Lease);
        await harness.Log.Maintenance.RetainAsync();
        Assert.Equal(0, harness.Log.StartOffset.Value);

        Assert.True(harness.Pause.TryNarrow(_backup, Lease, (_, _) => new Offset(4)));
        await harness.Log.Maintenance.RetainAsync();
        Assert.Equal(4, harness.Log.StartOffset.Value);

        Assert.True(harness.Pause.TryNarrow(_backup, Lease, (_, partition) => partition == 1 ? Offset.Zero : null));
        await harness.Log.Maintenance.RetainAsync();
        Assert.Equal(10, harness.Log.StartOffset.Value);
    }

    [Fact]
    public async Task AFullDisk_EndsABackupThatWillLearnOfIt()
    {
        await using LogHarness harness = await LogHarness.StartAsync(new SimulatedDisk { CapacityBytes = 1024 * 1024 }, configs: Expiring);
        await harness.Manager.CheckSpaceAsync();
        await WriteExpiredAsync(harness, () => harness.Manager.Space.Level < DiskLevel.Full);
        harness.Pause.Extend(_backup, Lease);
        await harness.Log.Maintenance.RetainAsync();
        Assert.Equal(0, harness.Log.StartOffset.Value);

        Assert.True(harness.Pause.TryNarrow(_backup, Lease, (_, _) => Offset.Zero));
        await harness.Log.Maintenance.RetainAsync();

        Assert.Equal(harness.Log.EndOffset, harness.Log.StartOffset);
        harness.Pause.Extend(_backup, Lease);
        Assert.False(harness.Pause.TryNarrow(_backup, Lease, (_, _) => null));
    }

    private static async Task WriteExpiredAsync(LogHarness harness, Func<bool> continues)
    {
        while (continues())
        {
            Assert.Equal(ErrorCode.None, (await harness.AppendAsync(harness.Record(new string('v', 1_000)))).Error);
        }
        harness.Time.Advance(TimeSpan.FromSeconds(2));
    }
}
