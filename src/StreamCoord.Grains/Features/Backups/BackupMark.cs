using System.Text.Json;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Backups;

/// <summary>Writes a znode for every backup, so that the backup point has a zxid. Stateless and thread-safe.</summary>
internal sealed class BackupMark(ServiceTree tree)
{
    /// <summary>The path of the znode.</summary>
    public const string Path = "/streamcoord/backup";

    /// <summary>Records the backup id and returns the zxid of the write, which this silo has already applied.</summary>
    /// <exception cref="TreeRefusedException">The write failed, or its outcome is unknown.</exception>
    public async Task<Zxid> WriteAsync(Guid backupId, DateTimeOffset takenAt)
    {
        byte[] data = JsonSerializer.SerializeToUtf8Bytes(
            new Dictionary<string, string> { ["backup_id"] = backupId.ToString(), ["taken_at"] = takenAt.ToString("O") }
        );
        ZNodeReply reply = await tree.RequestAsync(ZNodeCaller.Service, new SetDataOperation(Path, data));
        if (reply.Error == ZNodeError.NoNode)
        {
            reply = await tree.RequestAsync(ZNodeCaller.Service, new CreateOperation(Path, data, AclEntry.ReadOnly));
        }
        return reply.IsOk ? reply.Zxid : throw new TreeRefusedException($"{Path} could not be written: {reply.Error}: {reply.Message}");
    }
}
