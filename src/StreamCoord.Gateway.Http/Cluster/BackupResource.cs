using StreamCoord.Backups;
using StreamCoord.Events;

namespace StreamCoord.Gateway.Http.Cluster;

/// <summary>Handles /v1/backups: a point-in-time archive of all data. Thread-safe.</summary>
internal sealed class BackupResource(IBackups backups, ClusterIdentity cluster, IPrivateZNodes znodes, IEventLog? events = null)
{
    /// <summary>Takes a backup and streams it to the client.</summary>
    public async Task PostAsync(HttpContext context)
    {
        BackupReply reply = await backups.BeginAsync();
        if (reply.Backup is null)
        {
            throw new RequestException(GatewayErrors.Of(reply.Error, reply.Message));
        }
        await using IBackup backup = reply.Backup;
        // With authorization, Alter on the cluster allows the backup. Without it, only the ACLs of znodes restrict a client.
        if (context.Caller() is null)
        {
            await znodes.RequireReadableAsync(context, backup.Zxid);
        }
        events?.Changed("Started a backup of", SubjectKinds.Cluster, cluster.ClusterId, after: $"zxid={backup.Zxid}");
        context.Response.ContentType = backup.IsEncrypted ? "application/octet-stream" : "application/x-tar";
        context.Response.Headers.ContentDisposition = $"attachment; filename=\"streamcoord-{backup.Zxid}.tar\"";
        context.Response.Headers["X-Zxid"] = backup.Zxid.ToString();
        await backup.WriteAsync(context.Response.Body, context.RequestAborted);
    }
}
