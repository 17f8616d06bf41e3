using StreamCoord.Cluster.Tests.Running;

namespace StreamCoord.Cluster.Tests.Faults;

/// <summary>Destroys all voters but one, and recovers the cluster from the survivor.</summary>
internal sealed class MajorityLoss(TestCluster cluster, ClusterNode survivor)
{
    private readonly ClusterNode[] _lost = [.. cluster.Nodes.Where(node => node != survivor)];

    private bool _hasChangedRule;

    /// <summary>Kills and wipes the others while the survivor is in sync, so that it has every acknowledged write.</summary>
    public async Task LoseAsync()
    {
        // If a majority commits, a replica can be in sync without the newest acknowledged records.
        await cluster.SetCommitRuleAsync("in-sync");
        await cluster.AwaitCommitRuleAsync(isMajority: false);
        _hasChangedRule = true;
        await cluster.AwaitWholeAsync();
        await Task.WhenAll(_lost.Select(node => node.KillAsync()));
        Array.ForEach(_lost, node => node.Wipe());
    }

    /// <summary>Requests the recovery and starts all silos. The survivor must be stopped.</summary>
    public async Task RecoverAsync()
    {
        cluster.IsStoreLost = true;
        await cluster.Quorum.LeaveAsync();
        await RecoverTool.RunAsync(["--data", survivor.DataDirectory, "--without", .. _lost.Select(node => $"{node.Number}")]);
        cluster.StartAll();
        await cluster.AwaitWholeAsync();
        cluster.IsStoreLost = false;
        await (_hasChangedRule ? cluster.SetCommitRuleAsync("majority") : Task.CompletedTask);
    }
}
