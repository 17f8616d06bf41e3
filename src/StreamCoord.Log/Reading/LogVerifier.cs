using StreamCoord.Log.Segments;
using StreamCoord.Partitions;

namespace StreamCoord.Log.Reading;

/// <summary>Reads an entire log and reports corrupt ranges. Stateless and read-only; runs concurrently with the writer.</summary>
internal static class LogVerifier
{
    /// <summary>Verifies each segment up to the size it has when its scan starts.</summary>
    public static VerifyReply Verify(OpenLog log, LogMetrics metrics)
    {
        long batchCount = 0;
        long sizeBytes = 0;
        var damage = new List<DamagedRange>();
        Segment[] segments = log.Segments;
        foreach (Segment segment in segments)
        {
            if (!segment.TryAcquire())
            {
                continue;
            }
            try
            {
                batchCount += VerifySegment(log, segment, isFinished: segment != segments[^1], damage);
                sizeBytes += segment.SizeBytes;
            }
            finally
            {
                segment.Release();
            }
        }
        damage.ForEach(_ => metrics.Damaged());
        return new VerifyReply(ErrorCode.None, null, batchCount, sizeBytes, damage);
    }

    private static long VerifySegment(OpenLog log, Segment segment, bool isFinished, List<DamagedRange> damage)
    {
        long batchCount = 0;
        using var scanner = segment.Scan(0, segment.BaseOffset, segment.BaseOffset < log.GapsBelow, log.Epochs);
        while (true)
        {
            switch (scanner.Next())
            {
                case ScanResult.Batch:
                    batchCount++;
                    break;
                case ScanResult.Damage:
                    damage.Add(scanner.Describe(segment.FileName));
                    break;
                case ScanResult.Torn:
                    damage.Add(
                        new DamagedRange(scanner.DamagedFrom, segment.NextOffset, segment.FileName, scanner.Position, scanner.Problem)
                    );
                    return batchCount;
                default:
                    if (isFinished && LostRecords.FindHole(log, segment, scanner.NextOffset) is { } hole)
                    {
                        damage.Add(hole);
                    }
                    return batchCount;
            }
        }
    }
}
