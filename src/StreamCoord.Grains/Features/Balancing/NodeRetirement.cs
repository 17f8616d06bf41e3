using StreamCoord.Brokers;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Placement;
using StreamCoord.Grains.Replicas;

namespace StreamCoord.Grains.Balancing;

/// <summary>
/// Takes a lost node out of the cluster: an observer gets its vote, and it is removed once it has no replicas. Each step
/// can be repeated, also by another controller. For one caller at a time.
/// </summary>
internal sealed class NodeRetirement(
    LeadershipCache rows,
    IBrokerDrain drain,
    BalancePolicyStore policies,
    BalanceOptions options,
    MonotonicClock clock,
    VoterKeeper? quorum = null
)
{
    // Since when each observer has been silent that is in no roster, because its silo ended before it had joined the tree.
    private Dictionary<NodeId, long> _strangers = [];

    public async Task RetireAsync(Roster roster)
    {
        await RemoveStrangersAsync(roster);
        foreach (NodeId node in roster.In(NodeState.Lost))
        {
            bool isEmpty = !rows.All.Any(row => rows.Roles.IsToLead(row, node));
            if (await TryLeaveQuorumAsync(node, isEmpty) && isEmpty)
            {
                // The mark keeps the node in the roster until a later drain finds that the tree has dropped it too.
                if (!(await policies.ReadAsync()).Drained.Contains(node.Value))
                {
                    await policies.ChangeAsync(policy => policy with { Drained = [.. policy.Drained.Union([node.Value])] });
                }
                await drain.DrainAsync(node);
            }
        }
    }

    private async Task RemoveStrangersAsync(Roster roster)
    {
        _strangers = (quorum is null ? [] : (await quorum.DescribeAsync()).Members)
            .Where(member => !member.IsVoter && !member.IsLive && !roster.States.ContainsKey(member.Node))
            .ToDictionary(member => member.Node, member => _strangers.GetValueOrDefault(member.Node, clock.NowMs));
        foreach ((NodeId node, _) in _strangers.Where(stranger => clock.NowMs - stranger.Value >= options.HealAfterMs))
        {
            await quorum!.RemoveVoterAsync(node);
        }
    }

    // Returns false if the node is still a member.
    private async Task<bool> TryLeaveQuorumAsync(NodeId node, bool isEmpty)
    {
        IReadOnlyList<QuorumNode> members = quorum is null ? [] : (await quorum.DescribeAsync()).Members;
        if (members.FirstOrDefault(member => member.Node == node) is not { } leaving)
        {
            return true;
        }
        return (leaving.IsVoter || isEmpty) && await quorum!.TryRelieveAsync(node);
    }
}
