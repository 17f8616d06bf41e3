using System.Buffers;
using Microsoft.Extensions.Logging;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Log.Scrubbing;

/// <summary>Reads another copy of a partition's committed batches, starting with the one at an offset. Null if it cannot.</summary>
public delegate Task<RecordData?> CopyReader(Offset from, int maxBytes);

/// <summary>
/// Checks a log's segments, and overwrites damaged batches with those of another copy. The rest of the log stays as it is, so two copies
/// that are damaged in different places repair each other. For one caller at a time.
/// </summary>
/// <param name="log">The log.</param>
/// <param name="copies">The other replicas, in the order in which they are asked. The tier is asked last.</param>
/// <param name="pace">Receives the bytes that were read, and delays the next read.</param>
public sealed partial class LogScrubber(PartitionLog log, IEnumerable<CopyReader> copies, Func<long, Task> pace)
{
    /// <summary>A larger range is left to replication, which truncates the log there and refills it.</summary>
    private const int RepairBytesMax = 16 * 1024 * 1024;

    /// <summary>Checks the segment with an offset. Returns the first offset of the next segment, or null if there is none.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public async Task<Offset?> ScrubSegmentAsync(Offset from)
    {
        if (await RunAsync(() => SegmentScan.TryBegin(log, from)) is not { } scan)
        {
            return null;
        }
        try
        {
            while (await RunAsync(scan.Step) is { } step)
            {
                log.Context.Metrics.Scrubbed(step.SizeBytes);
                await (step.Damage is { } damage ? RepairAsync(scan, damage, step.DamagedBytes) : Task.CompletedTask);
                await pace(step.SizeBytes);
            }
            return scan.NextSegment;
        }
        finally
        {
            await log.Context.Io.Maintenance.RunAsync(scan.Dispose);
        }
    }

    private Task<T> RunAsync<T>(Func<T> work) => log.Context.Io.Maintenance.RunAsync(work);

    private async Task RepairAsync(SegmentScan scan, DamagedRange damage, long sizeBytes)
    {
        log.Context.Metrics.Damaged();
        // Uncommitted records may differ between replicas.
        bool isRepairable = sizeBytes is > 0 and <= RepairBytesMax && damage.From < log.HighWatermark;
        foreach (CopyReader copy in isRepairable ? copies.Append(ReadFromTierAsync) : [])
        {
            if (
                await TryReadAsync(copy, Offset.Max(damage.From, log.StartOffset), (int)sizeBytes) is { } batches
                && await RunAsync(() => scan.TryOverwrite(damage, batches, (int)sizeBytes))
            )
            {
                log.Context.Metrics.Repaired();
                LogRepaired(
                    log.Context.Logger,
                    log.Settings.Label,
                    damage.From,
                    damage.To,
                    damage.File,
                    damage.PositionBytes,
                    damage.Reason
                );
                return;
            }
        }
        if (await RunAsync(() => scan.TryReport(damage)))
        {
            LogNotRepaired(
                log.Context.Logger,
                log.Settings.Label,
                damage.From,
                damage.To,
                damage.File,
                damage.PositionBytes,
                damage.Reason
            );
        }
    }

    // Returns the copy's batches from this offset on, up to this size or the copy's end. Null if there are none, or they exceed the size.
    private static async Task<byte[]?> TryReadAsync(CopyReader copy, Offset from, int sizeBytes)
    {
        var found = new ArrayBufferWriter<byte>(sizeBytes);
        while (found.WrittenCount < sizeBytes)
        {
            using RecordData? data = await copy(from, sizeBytes - found.WrittenCount);
            int before = found.WrittenCount;
            from = data is null ? from : Take(data.Bytes.Span, found, sizeBytes, from);
            if (found.WrittenCount == before)
            {
                break;
            }
        }
        return found.WrittenCount > 0 && found.WrittenCount <= sizeBytes ? found.WrittenSpan.ToArray() : null;
    }

    private static Offset Take(ReadOnlySpan<byte> bytes, ArrayBufferWriter<byte> found, int sizeBytes, Offset next)
    {
        var batches = new BatchSequence(bytes);
        while (found.WrittenCount < sizeBytes && batches.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> batch))
        {
            found.Write(batch);
            next = header.NextOffset;
        }
        return next;
    }

    private async Task<RecordData?> ReadFromTierAsync(Offset from, int maxBytes)
    {
        try
        {
            return log.Tier.Exists && from < log.Tier.TieredEnd
                ? (await log.Tier.Remote.ReadAsync(from, log.Tier.TieredEnd, maxBytes, RepairBytesMax)).Data
                : null;
        }
        catch (IOException)
        {
            return null;
        }
    }

    [LoggerMessage(
        LogEvents.Repaired,
        LogLevel.Warning,
        "{Directory}: offsets {From} up to {To} were repaired from another copy. "
            + "{File} was damaged at byte {Position}: {Reason} Check the disk."
    )]
    private static partial void LogRepaired(
        ILogger logger,
        string directory,
        Offset from,
        Offset to,
        string file,
        long position,
        string reason
    );

    [LoggerMessage(
        LogEvents.NotRepaired,
        LogLevel.Error,
        "{Directory}: offsets {From} up to {To} cannot be read: {File} is damaged at byte {Position}: {Reason} "
            + "No other copy could replace these bytes. If the partition has another in-sync replica, it will refill this one."
    )]
    private static partial void LogNotRepaired(
        ILogger logger,
        string directory,
        Offset from,
        Offset to,
        string file,
        long position,
        string reason
    );
}
