using System.Text.Json;
using StreamCoord.Backups;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Leadership;
using StreamCoord.Log.Tiering;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Backups;

/// <summary>Sends the orders of a backup to the partitions' leaders, also while those change. Thread-safe.</summary>
internal sealed class LeaderUploads(IGrainFactory grains, IClusterNodes nodes, LeadershipCache rows, TimeProvider time)
{
    private const int PatienceMsMax = 300_000;

    private readonly Retry _retry = new(time, TimeSpan.FromSeconds(60), PauseMs: 200, PauseMsMax: 2_000);

    // A lost call must not hold up the backup for long, and a slow target needs more time. So it doubles after each timeout.
    private volatile int _patienceMs = 30_000;

    public NodeId? FindLeader(TopicId topicId, int partition) => rows.Find(topicId, partition)?.LeaderNode;

    /// <summary>Returns null if the topic was deleted.</summary>
    /// <exception cref="BackupFailedException">No leader has carried it out.</exception>
    public async Task<CopyState?> StepAsync(UploadTarget target, PartitionCut cut, CopyStep step, CancellationToken stop)
    {
        var order = new UploadOrder(target, cut.TopicId.Value, cut.Partition.Partition, step, Lost: null);
        bool isRepeated = false;
        try
        {
            return await _retry.IdempotentAsync(TryAsync, mayPass: MayPass, stop: stop);
        }
        catch (Exception failure) when (MayPass(failure))
        {
            throw new BackupFailedException($"{cut.Partition} could not be uploaded. {failure.Brief()}");
        }

        async Task<CopyState?> TryAsync()
        {
            try
            {
                // A partition with one replica has no leader until it is used.
                await (isRepeated ? grains.GetGrain<IPartitionGrain>(cut.Partition.ToString()).Describe() : Task.CompletedTask);
                isRepeated = true;
                return (await SendAsync(order, stop)).State;
            }
            catch (Exception failure) when (MayPass(failure) && rows.FindNamed(cut.TopicId, cut.Partition) is null)
            {
                return null;
            }
        }
    }

    /// <summary>Has a lost object uploaded again under its key. Returns false if the leader cannot do that.</summary>
    public async Task<bool> TryRepairAsync(UploadTarget target, TierPartition partition, TierEntry lost, CancellationToken stop)
    {
        try
        {
            return (await SendAsync(new(target, partition.TopicId.Value, partition.Partition, Step: null, lost), stop)).IsRepaired;
        }
        catch (Exception failure) when (MayPass(failure))
        {
            return false;
        }
    }

    private static bool MayPass(Exception failure) => failure is IOException || failure.IsUnavailable();

    private async Task<UploadReply> SendAsync(UploadOrder order, CancellationToken stop)
    {
        NodeId leader = FindLeader(new(order.TopicId), order.Partition) ?? throw new IOException("It has no leader.");
        byte[] json = nodes.Running.Contains(leader)
            ? await CallAsync(leader, JsonSerializer.SerializeToUtf8Bytes(order, BackupJson.Default.UploadOrder), stop)
            : throw new IOException($"Its leader, node {leader}, is down.");
        UploadReply reply = JsonSerializer.Deserialize(json, BackupJson.Default.UploadReply)!;
        return reply.Refusal is { } refusal ? throw new BackupFailedException(refusal) : reply;
    }

    private async Task<byte[]> CallAsync(NodeId leader, byte[] order, CancellationToken stop)
    {
        int patienceMs = _patienceMs;
        try
        {
            return await grains
                .GetGrain<IBackupUploadGrain>(NodeKey.Of(leader, ""))
                .Upload(order)
                .WaitAsync(TimeSpan.FromMilliseconds(patienceMs), time, stop);
        }
        catch (TimeoutException)
        {
            _patienceMs = Math.Max(_patienceMs, Math.Min(2 * patienceMs, PatienceMsMax));
            throw new IOException($"Its leader, node {leader}, has not responded within {patienceMs / 1_000} s.");
        }
    }
}
