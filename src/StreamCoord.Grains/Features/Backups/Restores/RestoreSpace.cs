using StreamCoord.Figures;
using StreamCoord.Grains.Brokers;
using StreamCoord.Log;

namespace StreamCoord.Grains.Backups;

/// <summary>Refuses a restore that cannot fit, because a full disk would stop all producers. Thread-safe.</summary>
internal sealed class RestoreSpace(IClusterFigures figures, BrokerSettingsInForce settings, LogManager logs)
{
    /// <summary>Returns how many bytes lack, even with the best placement. Pure.</summary>
    public static long CountMissingBytes(long sizeBytes, int replicationFactor, IReadOnlyList<long> usableBytes) =>
        // A disk holds at most one copy.
        usableBytes.Aggregate(sizeBytes * Math.Min(replicationFactor, usableBytes.Count), (left, usable) =>
            Math.Max(0, left - Math.Clamp(usable, 0, sizeBytes))
        );

    /// <exception cref="OperationRefusedException">The topic does not fit.</exception>
    public async Task RequireAsync(string topic, long sizeBytes)
    {
        long reserveBytes = logs.Space.Usage.ReserveBytes;
        long[] usable = [.. (await figures.ReadAsync()).Nodes.Values.Select(node => (node.DiskFreeBytes ?? long.MaxValue) - reserveBytes)];
        if (CountMissingBytes(sizeBytes, settings.ReplicationFactor, usable) is > 0 and var missing)
        {
            throw new OperationRefusedException(
                ErrorCode.PolicyViolation,
                $"Topic '{topic}' takes {sizeBytes >> 20} MiB for each replica, and the disks lack {(missing >> 20) + 1} MiB. "
                    + "Nothing was restored. Free some space, or restore into another cluster."
            );
        }
    }
}
