using StreamCoord.Brokers;
using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Gateway.Kafka.Leading;
using StreamCoord.Groups;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>
/// Returns the coordinator of a group or transactional id: the leader of its partition. Every broker forwards requests to the coordinator,
/// so a client need not learn of a move immediately, and this broker stands in for a coordinator that lacks the client's listener.
/// </summary>
internal sealed class FindCoordinatorHandler(ICoordinators coordinators, IBrokers brokers, ClusterIdentity identity)
    : ApiHandler<FindCoordinatorRequest, FindCoordinatorResponse>
{
    private const short FirstBatchedVersion = 4;
    private const sbyte TransactionKeyType = 1;
    private const sbyte ShareKeyType = 2;

    /// <summary>The placeholder broker in error responses.</summary>
    private static readonly LiveBroker None = new(new NodeId(-1), "", -1, null, null);

    /// <summary>The default values of the fields that batched responses lack.</summary>
    private static readonly LiveBroker Unused = new(new NodeId(0), "", 0, null, null);

    /// <inheritdoc/>
    protected override Task<FindCoordinatorResponse> HandleAsync(FindCoordinatorRequest request, KafkaRequestContext context)
    {
        // Batched requests have no single key. Authorizing it would record a denial.
        Outcome asked =
            context.Version >= FirstBatchedVersion ? new(ErrorCode.None, null, Unused) : Find(request.KeyType, request.Key, context);
        return Task.FromResult(
            new FindCoordinatorResponse
            {
                ErrorCode = (short)asked.Error,
                ErrorMessage = asked.Message,
                NodeId = asked.Broker.NodeId.Value,
                Host = asked.Broker.Host,
                Port = asked.Broker.Port,
                Coordinators =
                [
                    .. request
                        .CoordinatorKeys.Select(key => (Key: key, Outcome: Find(request.KeyType, key, context)))
                        .Select(one => new FindCoordinatorResponse.Coordinator
                        {
                            Key = one.Key,
                            NodeId = one.Outcome.Broker.NodeId.Value,
                            Host = one.Outcome.Broker.Host,
                            Port = one.Outcome.Broker.Port,
                            ErrorCode = (short)one.Outcome.Error,
                            ErrorMessage = one.Outcome.Message,
                        }),
                ],
            }
        );
    }

    // Groups (0) and transactional ids (1). Only Kafka's brokers ask for a share coordinator (2).
    private Outcome Find(sbyte keyType, string key, KafkaRequestContext context)
    {
        IAccess access = context.Access;
        return keyType is < 0 or >= ShareKeyType ? Refuse(ErrorCode.InvalidRequest, $"Coordinator key type {keyType} is not supported.")
            : keyType == TransactionKeyType && !access.AllowsTransactionalId(AclOperation.Describe, key)
                ? Refuse(ErrorCode.TransactionalIdAuthorizationFailed, Access.Refusal(AclOperation.Describe))
            : keyType != TransactionKeyType && !access.AllowsGroup(AclOperation.Describe, key)
                ? Refuse(ErrorCode.GroupAuthorizationFailed, Access.Refusal(AclOperation.Describe))
            : Reach(
                coordinators.Find(
                    keyType == TransactionKeyType ? CoordinatorTopics.TransactionState : CoordinatorTopics.ConsumerOffsets,
                    key
                ),
                context.Client.Listener
            )
                is { } broker
                ? new Outcome(ErrorCode.None, null, broker)
            : Refuse(ErrorCode.CoordinatorNotAvailable, "The coordinator is offline. Retry after another broker takes over.");
    }

    private LiveBroker? Reach(NodeId coordinator, string listener)
    {
        var reachable = new ListenerBrokers(brokers, listener);
        return reachable.Find(reachable.LacksListener(coordinator) ? identity.NodeId : coordinator);
    }

    private static Outcome Refuse(ErrorCode error, string message) => new(error, message, None);

    private sealed record Outcome(ErrorCode Error, string? Message, LiveBroker Broker);
}
