using StreamCoord.Memory;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Topics;

/// <summary>Asks the features' rules and the clients' limits whether a topic may be changed.</summary>
internal sealed class TopicChecks(IEnumerable<ITopicRule> rules, TopicPlaces places, ClientLimits? limits = null)
{
    public async Task<TopicReply?> CheckRulesAsync(TopicChange change)
    {
        foreach (ITopicRule rule in rules)
        {
            try
            {
                if (await rule.CheckAsync(change) is { } refusal)
                {
                    return refusal;
                }
            }
            catch (OperationRefusedException undecided) when (undecided.Error == ErrorCode.RequestTimedOut)
            {
                return TopicReply.Refused(undecided.Error, undecided.Message);
            }
        }
        return null;
    }

    // Replicas are spread evenly, so this silo stands for all.
    public TopicReply? CheckRoom(int replicaCount) =>
        limits?.Partitions.TryAdd(ClientLimits.Caller, Math.Max(1, replicaCount / Math.Max(1, places.RegisteredNodes.Count))) is { } refusal
            ? TopicReply.Refused(ErrorCode.PolicyViolation, refusal)
            : null;
}
