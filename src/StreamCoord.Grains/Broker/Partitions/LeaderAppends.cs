using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Partitions.Fencing;
using StreamCoord.Grains.Replicas;
using StreamCoord.Log;
using StreamCoord.Partitions;
using StreamCoord.Schemas;
using StreamCoord.Topics;
using StreamCoord.Transactions;

namespace StreamCoord.Grains.Partitions;

/// <summary>
/// Appends to the partitions that this silo leads, for both the Kafka gateway and the grain. Enforces the topic's fencing lock
/// (<see cref="TopicConfigs.FencePath"/>) and schema validation, and rejects client writes to internal topics and znode change feeds.
/// One per silo; thread-safe.
/// </summary>
internal sealed class LeaderAppends(IGrainFactory grains, FenceHolders holders, IServiceProvider services)
{
    private readonly ConditionalWeakTable<PartitionLog, PartitionFence> _fences = [];
    private readonly ConditionalWeakTable<PartitionLog, SchemaValidation> _validations = [];

    // Resolved late, because the registry depends on the partitions.
    private ISchemaRegistry? Registry => field ??= services.GetService<ISchemaRegistry>();

    /// <summary>See <see cref="IPartitionGrain.Append"/>. Without a transactional id, the batches are queued before this returns.</summary>
    public Task<AppendReply> AppendAsync(TopicPartition partition, PartitionReplica replica, AppendRequest request)
    {
        if (replica.CheckAppend(request.Acks) is var (error, message))
        {
            return Task.FromResult(AppendReply.Refused(error, message));
        }
        if (TopicName.IsInternal(partition.Topic) && request.Term is null)
        {
            return Task.FromResult(
                AppendReply.Refused(
                    ErrorCode.InvalidTopicException,
                    $"'{partition.Topic}' is an internal topic: clients cannot write to it."
                )
            );
        }
        return request.TransactionalId is { } id
            ? AppendInTransactionAsync(partition, replica.Log, request, id)
            : ValidateAsync(partition.Topic, replica.Log, request);
    }

    private async Task<AppendReply> AppendInTransactionAsync(
        TopicPartition partition,
        PartitionLog log,
        AppendRequest request,
        string transactionalId
    )
    {
        TransactionReply admitted = await TransactionInquiry.AdmitAsync(
            log.Transactions,
            grains,
            transactionalId,
            request.Data.Bytes,
            partition,
            enters: true
        );
        return admitted.Error == ErrorCode.None
            ? await ValidateAsync(partition.Topic, log, request)
            : AppendReply.Refused(admitted.Error, admitted.Message ?? admitted.Error.WireName());
    }

    private Task<AppendReply> ValidateAsync(string topic, PartitionLog log, AppendRequest request) =>
        log.Config is { KeySubjectStrategy: null, ValueSubjectStrategy: null } || request.Term is not null ? EnqueueAsync(log, request)
        : Registry is { } registry ? ValidationOf(topic, log, registry).AppendAsync(request)
        : Task.FromResult(
            AppendReply.Refused(ErrorCode.PolicyViolation, $"Topic '{topic}' validates schemas, but this silo has no schema registry.")
        );

    private SchemaValidation ValidationOf(string topic, PartitionLog log, ISchemaRegistry registry) =>
        _validations.GetValue(log, _ => new SchemaValidation(topic, log, registry, request => EnqueueAsync(log, request)));

    // Coordinator writes skip both checks.
    private Task<AppendReply> EnqueueAsync(PartitionLog log, AppendRequest request) =>
        log.Config switch
        {
            _ when request.Term is not null => log.AppendInlineAsync(request),
            { ZNodesPath: { } path } => Task.FromResult(
                AppendReply.Refused(
                    ErrorCode.PolicyViolation,
                    $"The topic is the change feed of the znodes under {path}. Only the service can write to it."
                )
            ),
            { FencePath: { } path } => _fences.GetValue(log, fenced => new PartitionFence(fenced, holders)).AppendAsync(request, path),
            _ => log.AppendInlineAsync(request),
        };
}
