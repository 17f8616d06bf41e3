using StreamCoord.Protocol.Kafka;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Records;

namespace StreamCoord.Conformance.Tests.Kafka.Paired.Requests;

/// <summary>What the clients of one sequence have learned from Kafka's responses. Not thread-safe.</summary>
internal sealed class Knowledge
{
    public Dictionary<string, Guid> TopicIds { get; } = [];

    public Dictionary<(string Topic, int Partition), long> Ends { get; } = [];

    /// <summary>The topics from which records may have been deleted.</summary>
    public HashSet<string> Trimmed { get; } = [];

    /// <summary>By transactional id. The idempotent producer has the empty one.</summary>
    public Dictionary<string, (long Id, short Epoch)> Producers { get; } = [];

    public Dictionary<(long Id, short Epoch, string Topic, int Partition), int> NextSequences { get; } = [];

    /// <summary>By group and the member's letter. The epoch of a classic member is its generation.</summary>
    public Dictionary<(string Group, string Member), (string Id, int Epoch)> Members { get; } = [];

    public Dictionary<(string Group, string Member), IReadOnlyList<ConsumerGroupHeartbeatResponse.TopicPartitionsData>> Assigned { get; } =
    [];

    /// <summary>The epochs that each member of a consumer group has had since it last left, the oldest first.</summary>
    public Dictionary<(string Group, string Member), int[]> Epochs { get; } = [];

    public Dictionary<(string Group, string Member), IReadOnlyList<StreamsGroupHeartbeatResponse.TaskIds>> Tasks { get; } = [];

    public bool MayBeInTransaction { get; private set; }

    /// <summary>The topics of which the open transaction may have offsets.</summary>
    public HashSet<string> Consumed { get; } = [];

    /// <summary>The requests that wait for a later one.</summary>
    public List<IKafkaBody> Waiting { get; } = [];

    public (int Id, int Epoch) FetchSession { get; private set; }

    /// <summary>The next epoch of each member's share session.</summary>
    public Dictionary<string, int> ShareEpochs { get; } = [];

    public Dictionary<(Guid Topic, int Partition), (long First, long Last)> Acquired { get; } = [];

    public bool HasRejected { get; private set; }

    public int DeliveriesMax { get; private set; }

    public string? LogDirectory { get; private set; }

    public void Learn(IKafkaBody request, IKafkaBody? response)
    {
        Waiting.Remove(request);
        MayBeInTransaction =
            request
                is AddPartitionsToTxnRequest
                    or AddOffsetsToTxnRequest
                    or TxnOffsetCommitRequest
                    or ProduceRequest { TransactionalId: not null }
            || (
                MayBeInTransaction
                && (request, response) is not (InitProducerIdRequest { ProducerId: -1 }, InitProducerIdResponse { ErrorCode: 0 })
                && !IsEnded(request, response)
            );
        Consumed.RemoveWhere(_ => !MayBeInTransaction);
        Consumed.UnionWith((request as TxnOffsetCommitRequest)?.Topics.Select(topic => topic.Name) ?? []);
        HasRejected |= ShareRequests.Rejects(request);
        LearnOfLogs(request, response);
        LearnOfMembers(request, response);
        LearnOfSessions(request, response);
    }

    // A repeated request for an earlier epoch also succeeds.
    private bool IsEnded(IKafkaBody request, IKafkaBody? response) =>
        request is EndTxnRequest end
        && response is EndTxnResponse { ErrorCode: 0 }
        && Producers.GetValueOrDefault(end.TransactionalId).Epoch == end.ProducerEpoch;

    private void LearnOfLogs(IKafkaBody request, IKafkaBody? response)
    {
        switch (request, response)
        {
            case (CreateTopicsRequest { ValidateOnly: false }, CreateTopicsResponse created):
                created.Topics.Where(topic => topic.ErrorCode == 0).ToList().ForEach(topic => LearnId(topic.Name, topic.TopicId));
                break;
            case (_, DeleteTopicsResponse deleted):
                deleted.Responses.Where(topic => topic.ErrorCode == 0).ToList().ForEach(topic => Forget(topic.Name!));
                break;
            case (DeleteRecordsRequest trim, _):
                Trimmed.UnionWith(trim.Topics.Select(topic => topic.Name));
                break;
            case (_, MetadataResponse metadata):
                metadata.Topics.Where(topic => topic.ErrorCode == 0).ToList().ForEach(topic => LearnId(topic.Name!, topic.TopicId));
                break;
            case (ProduceRequest produce, _):
                LearnOfAppends(produce, response as ProduceResponse);
                break;
            case (InitProducerIdRequest init, InitProducerIdResponse { ErrorCode: 0 } producer):
                Producers[init.TransactionalId ?? ""] = (producer.ProducerId, producer.ProducerEpoch);
                break;
            case (EndTxnRequest end, EndTxnResponse { ErrorCode: 0, ProducerId: >= 0 } ended):
                Producers[end.TransactionalId] = (ended.ProducerId, ended.ProducerEpoch);
                break;
            case (_, DescribeLogDirsResponse { Results: [var directory] }):
                LogDirectory = directory.LogDir;
                break;
        }
    }

    private void Forget(string topic) =>
        NextSequences.Keys.Where(key => key.Topic == topic).ToList().ForEach(key => NextSequences.Remove(key));

    private void LearnId(string topic, Guid id)
    {
        if (id != Guid.Empty)
        {
            TopicIds[topic] = id;
        }
    }

    private void LearnOfAppends(ProduceRequest request, ProduceResponse? response)
    {
        foreach (ProduceRequest.TopicProduceData topic in request.TopicData)
        {
            string name = TopicIds.FirstOrDefault(known => known.Value == topic.TopicId).Key ?? topic.Name;
            foreach (ProduceRequest.PartitionProduceData partition in topic.PartitionData)
            {
                ProduceResponse.PartitionProduceResponse? result = response
                    ?.Responses.Where(one => (one.Name, one.TopicId) == (topic.Name, topic.TopicId))
                    .SelectMany(one => one.PartitionResponses)
                    .FirstOrDefault(one => one.Index == partition.Index);
                if (
                    result is null or { ErrorCode: 0 }
                    && BatchHeader.TryRead(partition.Records.GetValueOrDefault().Span, out BatchHeader batch)
                )
                {
                    Ends[(name, partition.Index)] =
                        (result?.BaseOffset ?? Ends.GetValueOrDefault((name, partition.Index))) + batch.RecordCount;
                    NextSequences[(batch.ProducerId, batch.ProducerEpoch, name, partition.Index)] = batch.LastSequence + 1;
                }
            }
        }
    }

    private void LearnOfMembers(IKafkaBody request, IKafkaBody? response)
    {
        switch (request, response)
        {
            case (JoinGroupRequest join, JoinGroupResponse { ErrorCode: 0 or (short)ErrorCode.MemberIdRequired } joined):
                Members[(join.GroupId, ClassicRequests.LetterOf(join))] = (joined.MemberId, joined.GenerationId);
                break;
            case (JoinGroupRequest join, JoinGroupResponse { ErrorCode: (short)ErrorCode.UnknownMemberId }) when join.MemberId.Length > 1:
                Members.Remove((join.GroupId, ClassicRequests.LetterOf(join)));
                break;
            case (ConsumerGroupHeartbeatRequest beat, ConsumerGroupHeartbeatResponse { ErrorCode: 0 } state):
                Members[(beat.GroupId, beat.MemberId)] = (beat.MemberId, Math.Max(0, state.MemberEpoch));
                Epochs[(beat.GroupId, beat.MemberId)] =
                    state.MemberEpoch > 0
                        ? [.. Epochs.GetValueOrDefault((beat.GroupId, beat.MemberId), []).Where(had => had > 0).Union([state.MemberEpoch])]
                        : [0];
                Assigned[(beat.GroupId, beat.MemberId)] = state.Assignment?.TopicPartitions
                    ?? Assigned.GetValueOrDefault((beat.GroupId, beat.MemberId), []);
                break;
            case (ShareGroupHeartbeatRequest beat, ShareGroupHeartbeatResponse { ErrorCode: 0 } state):
                Members[(beat.GroupId, beat.MemberId)] = (beat.MemberId, Math.Max(0, state.MemberEpoch));
                break;
            case (StreamsGroupHeartbeatRequest beat, StreamsGroupHeartbeatResponse { ErrorCode: 0 } state):
                Members[(beat.GroupId, beat.MemberId)] = (beat.MemberId, Math.Max(0, state.MemberEpoch));
                Tasks[(beat.GroupId, beat.MemberId)] = state.ActiveTasks ?? Tasks.GetValueOrDefault((beat.GroupId, beat.MemberId), []);
                break;
        }
    }

    private void LearnOfSessions(IKafkaBody request, IKafkaBody? response)
    {
        switch (request, response)
        {
            case (FetchRequest fetch, FetchResponse { ErrorCode: 0, SessionId: not 0 } fetched):
                FetchSession = (fetched.SessionId, fetch.SessionEpoch + 1);
                break;
            case (ShareFetchRequest fetch, ShareFetchResponse { ErrorCode: 0 } fetched):
                ShareEpochs[fetch.MemberId!] = fetch.ShareSessionEpoch + 1;
                foreach (ShareFetchResponse.ShareFetchableTopicResponse topic in fetched.Responses)
                {
                    foreach (ShareFetchResponse.PartitionData partition in topic.Partitions.Where(one => one.AcquiredRecords.Count > 0))
                    {
                        DeliveriesMax = Math.Max(DeliveriesMax, partition.AcquiredRecords.Max(range => range.DeliveryCount));
                        Acquired[(topic.TopicId, partition.PartitionIndex)] = (
                            partition.AcquiredRecords[0].FirstOffset,
                            partition.AcquiredRecords[0].LastOffset
                        );
                    }
                }
                break;
            case (ShareAcknowledgeRequest acknowledge, ShareAcknowledgeResponse { ErrorCode: 0 }):
                ShareEpochs[acknowledge.MemberId!] = acknowledge.ShareSessionEpoch + 1;
                break;
        }
    }
}
