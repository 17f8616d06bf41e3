using StreamCoord.Protocol.Kafka.Messages;

namespace StreamCoord.Protocol.Kafka.Client;

/// <summary>
/// An idempotent producer for one topic of another cluster. It repeats a batch through changes of leader, and the broker drops duplicates.
/// Each partition takes one call at a time. Calls throw <see cref="KafkaClientException"/>.
/// </summary>
public sealed class RemoteProducer
{
    private const short AllReplicas = -1;
    private const int ReplicationTimeoutMs = 20_000;

    private readonly KafkaCluster _cluster;
    private volatile RemoteTopic _topic;

    private RemoteProducer(KafkaCluster cluster, RemoteTopic topic, long id, short epoch) =>
        (_cluster, _topic, Id, Epoch) = (cluster, topic, id, epoch);

    /// <summary>The producer id for its batches.</summary>
    public long Id { get; }

    /// <summary>The producer epoch for its batches.</summary>
    public short Epoch { get; }

    /// <summary>Gets a new producer id. The sequence of each partition begins at 0.</summary>
    public static async Task<RemoteProducer> OpenAsync(KafkaCluster cluster, RemoteTopic topic, CancellationToken stop)
    {
        var request = new InitProducerIdRequest { TransactionalId = null, TransactionTimeoutMs = int.MaxValue };
        InitProducerIdResponse response = await RetryOf(cluster)
            .IdempotentAsync(
                () => cluster.AskAsync<InitProducerIdRequest, InitProducerIdResponse>(null, request, (0, 4), stop),
                found => ((ErrorCode)found.ErrorCode).IsRetriable(),
                stop: stop
            );
        KafkaClientException.ThrowIfFailed(response.ErrorCode, "begin idempotent writes", ClusterRole.Target);
        return new RemoteProducer(cluster, topic, response.ProducerId, response.ProducerEpoch);
    }

    /// <summary>
    /// Completes when all in-sync replicas have the batch. Returns false if the broker is known to have replaced its timestamps. After a
    /// retriable error, the batch may or may not be stored.
    /// </summary>
    public Task<bool> SendAsync(int partition, ReadOnlyMemory<byte> batch, CancellationToken stop)
    {
        int attempts = 0;
        return RetryOf(_cluster).IdempotentAsync(AttemptAsync, mayPass: MayPass, stop: stop);

        async Task<bool> AttemptAsync()
        {
            bool isRetry = attempts++ > 0;
            if (isRetry && (await _cluster.ReadMetadataAsync([_topic.Name], stop)).Topics.GetValueOrDefault(_topic.Name) is { } fresh)
            {
                _topic = fresh;
            }
            // For a duplicate, Kafka reports the batch's own timestamp as its append time.
            return await ProduceAsync(partition, batch, stop) || isRetry;
        }
    }

    private static Retry RetryOf(KafkaCluster cluster) => new(cluster.Time, TimeSpan.FromSeconds(30), PauseMs: 250);

    // A broker may learn of a new topic after the one that described it.
    private static bool MayPass(Exception failure) =>
        failure is KafkaClientException { Error: var error } && (error.IsRetriable() || error == ErrorCode.UnknownTopicOrPartition);

    private static KafkaClientException Failure(ErrorCode error, string? detail = null) =>
        new(error, $"{KafkaClientException.Describe(error, "write", ClusterRole.Target)} {detail}".TrimEnd());

    private async Task<bool> ProduceAsync(int partition, ReadOnlyMemory<byte> batch, CancellationToken stop)
    {
        var request = new ProduceRequest
        {
            Acks = AllReplicas,
            TimeoutMs = ReplicationTimeoutMs,
            TopicData = [new() { Name = _topic.Name, PartitionData = [new() { Index = partition, Records = batch }] }],
        };
        // Version 7 is the first with zstd.
        var response = await _cluster.AskAsync<ProduceRequest, ProduceResponse>(
            _topic.Partitions.ElementAtOrDefault(partition)?.Leader ?? throw Failure(ErrorCode.LeaderNotAvailable),
            request,
            (7, 11),
            stop
        );
        var outcome = response.Responses.SelectMany(topic => topic.PartitionResponses).FirstOrDefault()
            ?? throw Failure(ErrorCode.RequestTimedOut);
        return outcome.ErrorCode == 0
            ? outcome.LogAppendTimeMs < 0
            : throw Failure(
                (ErrorCode)outcome.ErrorCode,
                outcome.RecordErrors.Select(each => each.BatchIndexErrorMessage).FirstOrDefault() ?? outcome.ErrorMessage
            );
    }
}
