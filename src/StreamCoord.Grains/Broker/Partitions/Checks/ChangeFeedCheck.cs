using StreamCoord.Grains.Replicas;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Partitions.Checks;

/// <summary>Refuses all appends to a topic of znode changes, because the feed finds its position in the last record.</summary>
internal sealed class ChangeFeedCheck : IAppendCheck
{
    public bool AppliesTo(string topic, TopicSettings config) => config.ZNodesPath is not null;

    public Verdict Check(ClientAppend append) =>
        new(
            AppendReply.Refused(
                ErrorCode.PolicyViolation,
                $"The topic is the change feed of the znodes under {append.Config.ZNodesPath}. Only the service can write to it."
            )
        );
}
