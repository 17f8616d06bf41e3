using Microsoft.Extensions.Logging;
using StreamCoord.Backups;
using StreamCoord.Figures;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Tables;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Backups;

/// <inheritdoc cref="IBackups"/>
/// <remarks>
/// The backup point is taken in four steps: pause appends on all silos, write a znode, read every partition's high watermark, resume
/// appends. A record below one of these watermarks was sent before its silo paused. So anything acknowledged before it was sent is below
/// the other watermarks, which are read later, or in a transaction before the znode write. Later znode transactions are excluded.
/// </remarks>
internal sealed partial class Backups(
    PartitionEnds ends,
    IGrainFactory grains,
    LeadershipCache rows,
    IClusterNodes nodes,
    ServiceTree tree,
    ClusterIdentity identity,
    IClusterStore cluster,
    TimeProvider time,
    ILogger<Backups> logger,
    ISiloSecurity? security = null,
    LocalTables? tables = null
) : IBackups
{
    private const int AttemptsMax = 3;

    /// <inheritdoc/>
    public async Task<BackupReply> BeginAsync()
    {
        BackupReply? refusal = null;
        for (int attempt = 1; attempt <= AttemptsMax; attempt++)
        {
            try
            {
                // Open every log now, so that none has to be opened while appends are paused.
                PartitionCuts before = await ends.FindAsync();
                // With the same id, an earlier attempt's late calls could hide that the pause was interrupted.
                BackupReply reply = await TakeAsync(Guid.NewGuid(), before);
                if (reply.Error is ErrorCode.None or ErrorCode.ConcurrentTransactions)
                {
                    return reply;
                }
                refusal = reply;
            }
            catch (Exception failure) when (failure.IsUnavailable())
            {
                refusal = Refused(failure.Brief());
            }
        }
        LogRefused(logger, refusal!.Message!);
        return refusal;
    }

    private async Task<BackupReply> TakeAsync(Guid id, PartitionCuts before)
    {
        ReplicaId[] alive = [.. nodes.Alive];
        IBackupNodeGrain[] silos = [.. alive.Select(replica => grains.GetGrain<IBackupNodeGrain>(NodeKey.Of(replica.Node, "")))];
        long started = time.GetTimestamp();
        bool areHeld = false;
        PartitionCuts? noted = null;
        Zxid zxid = default;
        DateTimeOffset takenAt = time.GetUtcNow();
        try
        {
            areHeld = Array.TrueForAll(await Task.WhenAll(silos.Select(silo => silo.Hold(id))), isHeld => isHeld);
            if (!areHeld)
            {
                return new BackupReply(ErrorCode.ConcurrentTransactions, "Another backup is starting. Try again.", null);
            }
            zxid = await new BackupMark(tree).WriteAsync(id, takenAt);
            noted = await ends.FindAsync();
        }
        finally
        {
            // An unreachable silo resumes appends after a timeout.
            bool[] released = await Task.WhenAll(silos.Select(silo => ReleaseAsync(silo, id)));
            areHeld &= Array.TrueForAll(released, wasHeld => wasHeld);
        }
        if (noted.FindProblem(before) is { } problem)
        {
            return Refused(problem);
        }
        if (!areHeld || !nodes.Alive.SetEquals(alive))
        {
            return Refused("Reading the partition end offsets timed out, or cluster membership changed.");
        }
        LogTaken(logger, id, zxid, noted.All.Count, alive.Length, time.GetElapsedTime(started).TotalMilliseconds);
        tables?.Hold(id, zxid);
        return new BackupReply(
            ErrorCode.None,
            null,
            new Backup(
                grains,
                rows,
                cluster,
                tables,
                new BackupPauses(id, [.. alive.Select(replica => replica.Node)], grains, started, time, logger),
                BackupManifest.Of(id, identity.ClusterId, zxid.Value, takenAt, noted.All) with
                {
                    Secured = security?.IsSecured == true,
                },
                noted.All,
                zxid,
                time,
                logger
            )
        );
    }

    private static async Task<bool> ReleaseAsync(IBackupNodeGrain silo, Guid id)
    {
        try
        {
            return await silo.Release(id);
        }
        catch (Exception failure) when (failure.IsUnavailable() || failure is OperationCanceledException)
        {
            return false;
        }
    }

    private static BackupReply Refused(string reason) =>
        new(ErrorCode.LeaderNotAvailable, $"No backup could be taken: {reason} Try again.", null);

    [LoggerMessage(
        3001,
        LogLevel.Information,
        "Backup {BackupId} started at zxid {Zxid}: appends to {Partitions} partitions on {Silos} silos were paused for {HeldMs:0} ms."
    )]
    private static partial void LogTaken(ILogger logger, Guid backupId, Zxid zxid, int partitions, int silos, double heldMs);

    [LoggerMessage(3002, LogLevel.Warning, "{Reason}")]
    private static partial void LogRefused(ILogger logger, string reason);
}
