using System.Data.Common;
using StreamCoord.Brokers;
using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Gateway.Kafka.Leading;
using StreamCoord.Partitions;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;
using StreamCoord.Topics;
using StreamCoord.ZNodes;
using PartitionAnswer = StreamCoord.Protocol.Kafka.Messages.DescribeQuorumResponse.PartitionData;
using ReplicaState = StreamCoord.Protocol.Kafka.Messages.DescribeQuorumResponse.ReplicaState;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>
/// Describes the metadata quorum. Without a quorum, <c>__cluster_metadata</c> maps to <c>__znodes</c>, the log of the znode
/// tree: its in-sync replicas are reported as voters and its other replicas as observers.
/// </summary>
internal sealed class DescribeQuorumHandler(IGrainFactory grains, IBrokers brokers, ClusterIdentity self, IQuorum? quorum = null)
    : ApiHandler<DescribeQuorumRequest, DescribeQuorumResponse>
{
    private const string MetadataTopic = "__cluster_metadata";
    private static readonly TopicPartition TreeLog = new(IZNodeTreeGrain.TreeName, 0);

    /// <inheritdoc/>
    protected override async Task<DescribeQuorumResponse> HandleAsync(DescribeQuorumRequest request, KafkaRequestContext context)
    {
        if (!context.Access.AllowsCluster(AclOperation.Describe))
        {
            return new DescribeQuorumResponse
            {
                ErrorCode = (short)ErrorCode.ClusterAuthorizationFailed,
                ErrorMessage = Access.Refusal(AclOperation.Describe),
            };
        }
        PartitionAnswer log = await (quorum is null ? DescribeTreeAsync() : DescribeAsync(quorum));
        return new DescribeQuorumResponse
        {
            Topics =
            [
                .. request.Topics.Select(topic => new DescribeQuorumResponse.TopicData
                {
                    TopicName = topic.TopicName,
                    Partitions = [.. topic.Partitions.Select(partition => Describe(topic.TopicName, partition.PartitionIndex, log))],
                }),
            ],
            Nodes =
            [
                .. log
                    .CurrentVoters.Concat(log.Observers)
                    .Select(replica => new NodeId(replica.ReplicaId))
                    .Select(new ListenerBrokers(brokers, context.Client.Listener).Find)
                    .OfType<LiveBroker>()
                    .Select(broker => new DescribeQuorumResponse.Node
                    {
                        NodeId = broker.NodeId.Value,
                        Listeners =
                        [
                            new DescribeQuorumResponse.Listener
                            {
                                Name = "CONTROLLER",
                                Host = broker.Host,
                                Port = (ushort)broker.Port,
                            },
                        ],
                    }),
            ],
        };
    }

    private static PartitionAnswer Describe(string topic, int partition, PartitionAnswer log) =>
        topic == MetadataTopic && partition == 0
            ? log
            : new PartitionAnswer
            {
                PartitionIndex = partition,
                ErrorCode = (short)ErrorCode.UnknownTopicOrPartition,
                ErrorMessage = $"The metadata log is {MetadataTopic}, partition 0.",
            };

    private static async Task<PartitionAnswer> DescribeAsync(IQuorum quorum)
    {
        try
        {
            QuorumDescription state = await quorum.DescribeAsync();
            ILookup<bool, ReplicaState> votes = state.Members.ToLookup(
                member => member.IsVoter,
                member => Describe(member.Node, member.IsLive ? new Offset(state.CommitIndex) : Offset.None, member.DirectoryId)
            );
            return new PartitionAnswer
            {
                LeaderId = state.Members.FirstOrDefault(member => member.IsLeader)?.Node.Value ?? -1,
                LeaderEpoch = (int)state.Term,
                HighWatermark = state.CommitIndex,
                CurrentVoters = [.. votes[true]],
                Observers = [.. votes[false]],
            };
        }
        catch (DbException failure)
        {
            return new PartitionAnswer { ErrorCode = (short)ErrorCode.LeaderNotAvailable, ErrorMessage = failure.Message };
        }
    }

    private async Task<PartitionAnswer> DescribeTreeAsync()
    {
        PartitionDescription log = await grains.GetGrain<IPartitionGrain>(TreeLog.ToString()).Describe();
        TopicReply tree = await TopicLookup.FindAsync(grains, TreeLog.Topic);
        PartitionAssignment? placed = tree.Topic?.Partitions[TreeLog.Partition];
        if (placed is null)
        {
            return new PartitionAnswer
            {
                ErrorCode = (short)ErrorCode.LeaderNotAvailable,
                ErrorMessage = "Could not look up the replicas of the metadata log. Retry.",
            };
        }
        return new PartitionAnswer
        {
            ErrorCode = (short)log.Error,
            ErrorMessage = log.Message,
            LeaderId = placed.Leader.Value,
            LeaderEpoch = log.LeaderEpoch.Value,
            HighWatermark = log.HighWatermark.Value,
            // Only the leader knows a follower's end offset, so report the high watermark.
            CurrentVoters =
            [
                .. placed.InSyncReplicas.Select(node => Describe(node, node == placed.Leader ? log.LogEndOffset : log.HighWatermark)),
            ],
            Observers = [.. placed.Replicas.Except(placed.InSyncReplicas).Select(node => Describe(node, Offset.None))],
        };
    }

    private ReplicaState Describe(NodeId node, Offset end) =>
        Describe(node, end, node == self.NodeId ? self.Incarnation.Value : Guid.Empty);

    private static ReplicaState Describe(NodeId node, Offset end, Guid directory) =>
        new()
        {
            ReplicaId = node.Value,
            ReplicaDirectoryId = directory,
            LogEndOffset = end.Value,
        };
}
