using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Tiering;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Backups;

/// <summary>What the schedule and the operator's commands share about the target of the backups. Thread-safe.</summary>
internal sealed class BackupTarget
{
    private readonly ServiceTree _tree;
    private readonly long _restoredZxid;

    public BackupTarget(BackupSettings settings, ClaimLedger ledger, ServiceTree tree, ClusterIdentity identity, long restoredZxid)
    {
        (Settings, ClusterId, _tree, _restoredZxid) = (settings, identity.ClusterId, tree, restoredZxid);
        Claim = ledger.ClaimOn(settings.Target, $"The backup target '{settings.Location}'", async () =>
            (await OpenProgress().ReadAsync())?.LastSuccess
        );
    }

    public BackupSettings Settings { get; }

    public bool IsRestored => _restoredZxid > 0;

    public string ClusterId { get; }

    /// <summary>This silo's claim on the cluster's series of archives.</summary>
    public StoreClaim Claim { get; }

    /// <summary>Returns an accessor of the progress for one caller.</summary>
    public ProgressNode<BackupProgress> OpenProgress() => new(_tree, BackupProgress.Path, ClusterId) { RestoredZxid = _restoredZxid };
}
