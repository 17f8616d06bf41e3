using System.Text.Json;
using Orleans.Concurrency;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Replicas;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Backups;

/// <summary>Uploads the partitions that a node leads to the backups' target. Key: <see cref="NodeKey"/>.</summary>
[Alias("StreamCoord.IBackupUploadGrain")]
internal interface IBackupUploadGrain : IGrainWithStringKey
{
    /// <summary>
    /// Carries out an <see cref="UploadOrder"/>, and returns an <see cref="UploadReply"/>. Both are JSON, as in a manifest. A late call
    /// only leaves an unused object.
    /// </summary>
    /// <exception cref="IOException">The call should be repeated, perhaps on another leader.</exception>
    [Alias("Upload"), ResponseTimeout("00:05:00")]
    Task<byte[]> Upload(byte[] order);
}

/// <summary>What all uploads of one attempt share. Immutable.</summary>
/// <param name="Keys">Makes their keys.</param>
/// <param name="KeyId">The key that must encrypt them, or null.</param>
/// <param name="Probe">An object that the controller has just written. A silo that does not find it has another target.</param>
internal sealed record UploadTarget(BackupKeys Keys, string? KeyId, StoredBytes Probe);

/// <summary>Asks for either one step of a copy, or the repair of one object. Immutable.</summary>
internal sealed record UploadOrder(UploadTarget Target, Guid TopicId, int Partition, CopyStep? Step, TierEntry? Lost);

/// <summary>The arguments of <see cref="LogCopier.StepAsync"/>, and the backup's zxid. Immutable.</summary>
internal sealed record CopyStep(CopyState State, long From, long To, int Epoch, long Zxid);

/// <summary>The result of an order, or why repeating it cannot help. Immutable.</summary>
internal sealed record UploadReply(CopyState? State = null, bool IsRepaired = false, string? Refusal = null);

/// <inheritdoc cref="IBackupUploadGrain"/>
[Reentrant, NodePlacement, GrainType("backup-upload")]
internal sealed class BackupUploadGrain(ReplicaRegistry replicas, TargetObjects? target = null) : Grain, IBackupUploadGrain
{
    private volatile StoredBytes? _foundProbe;

    public async Task<byte[]> Upload(byte[] order)
    {
        try
        {
            // Whole objects take too long for a grain's turn.
            UploadReply reply = await Task.Run(() =>
                RunAsync(JsonSerializer.Deserialize(order, BackupJson.Default.UploadOrder)!, replicas.HandingOver)
            );
            return JsonSerializer.SerializeToUtf8Bytes(reply, BackupJson.Default.UploadReply);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException or ObjectDisposedException)
        {
            // Only the message crosses to another silo.
            throw new IOException(failure.Message);
        }
    }

    private async Task<UploadReply> RunAsync(UploadOrder order, CancellationToken stop)
    {
        StoredBytes probe = order.Target.Probe;
        if (target is null || (_foundProbe != probe && await target.Objects.FindDamageAsync(probe, isQuick: true, stop) is not null))
        {
            return new(
                Refusal: $"Node {replicas.Self} does not find '{probe.Key}' in its backup target, so that is not the controller's. "
                    + "Give all silos the same Backup options, and a bucket or a directory that they share."
            );
        }
        _foundProbe = probe;
        var partition = new TierPartition(new(order.TopicId), order.Partition);
        if (await replicas.FindAsync(partition.TopicId, partition.Partition) is not { IsLeading: true } replica)
        {
            throw new IOException($"Node {replicas.Self} is not the leader.");
        }
        if (replica.Admission.CheckRead() is var (_, message))
        {
            throw new IOException(message);
        }
        await target.RequireKeyAsync(order.Target.KeyId);
        UploadReply reply = await CopyAsync(
            order,
            new LogCopier(target.Objects, replica.Log, partition, order.Target.Keys)
            {
                IsAfterInstant =
                    partition.TopicId == TreePartition.TopicId && order.Step is { } step
                        ? batch => PartitionCopy.IsAfter(new(step.Zxid), batch)
                        : null,
            },
            stop
        );
        await target.RequireKeyAsync(order.Target.KeyId);
        return reply;
    }

    private static async Task<UploadReply> CopyAsync(UploadOrder order, LogCopier copier, CancellationToken stop) =>
        order.Step is { } step
            ? new(await copier.StepAsync(step.State, new(step.From), new(step.To), new(step.Epoch), stop))
            : new(IsRepaired: await copier.TryRepairAsync(order.Lost!, stop));
}
