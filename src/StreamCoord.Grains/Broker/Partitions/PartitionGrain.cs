using System.Data.Common;
using Orleans.Concurrency;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Topics;
using StreamCoord.Log;
using StreamCoord.Log.Epochs;
using StreamCoord.Log.Storage;
using StreamCoord.Mirrors;
using StreamCoord.Partitions;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Partitions;

/// <summary>
/// Routes calls for one partition to the local replica if it is the leader, and otherwise to the leader's silo. Contains no record logic.
/// </summary>
/// <remarks>
/// Reentrant, so that an append does not wait for the previous append's flush. Interleaved calls share <c>_topicId</c> and <c>_replica</c>,
/// which can change across any await. Duplicate activations are harmless: leadership belongs to the silo's <see cref="PartitionReplica"/>
/// and is granted by the leadership table.
/// </remarks>
[Reentrant, SiloLocalPlacement, GrainType(IPartitionGrain.GrainType)]
internal class PartitionGrain(PartitionServices parts) : Grain, IPartitionGrain, IPartitionKeysGrain, IForwardsCalls
{
    private TopicPartition _partition;
    private PartitionReplica? _replica;
    private TopicId? _topicId;
    private LedGrain<ILedPartitionGrain> _led;

    /// <summary>The part of the grain key that names the partition.</summary>
    protected virtual string PartitionKey => this.GetPrimaryKeyString();

    /// <summary>Whether calls may be forwarded to another silo.</summary>
    protected virtual bool PassesOn => true;

    private bool HasLostName => _topicId is { } topicId && !parts.Locals.IsNamed(topicId, _partition.Topic);

    /// <inheritdoc/>
    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        string key = PartitionKey;
        _partition = TopicPartition.TryParse(key, out TopicPartition partition) ? partition : new TopicPartition(key, -1);
        return LoadTopicAsync();
    }

    /// <inheritdoc/>
    public Task<AppendReply> Append(AppendRequest request)
    {
        request.Data.Arrive();
        return RunAsync(
            LeadAsync,
            replica => replica.Log.Stalls.WaitAsync(parts.Appends.AppendAsync(_partition, replica, request), request.Data),
            leader => leader.Append(request.TopicId is null ? request with { TopicId = _topicId } : request),
            AppendReply.Refused,
            ifUnsent: AppendReply.Untouched
        );
    }

    /// <inheritdoc/>
    public async Task<TermReply> BeginTerm()
    {
        Access access = await LeadAsync(isNewTerm: true);
        return access.Replica is null
            ? new TermReply(access.Error, access.Message, LeaderEpoch.Unknown, Offset.None)
            : new TermReply(ErrorCode.None, null, access.Epoch, access.EndOffset);
    }

    /// <inheritdoc/>
    public Task<FetchReply> Fetch(FetchRequest request) =>
        RunAsync(
            ServeAsync,
            async replica =>
            {
                PartitionLog log = replica.Log;
                LeaderEpoch epoch = log.Epoch;
                if (request.MaxWaitMs == 0)
                {
                    // A reader that does not wait takes the high watermark for the end.
                    await log.Reads.FlushAcknowledgedAsync();
                }
                if (request.MaxWaitMs > 0 && request.From >= log.ReadableEnd(request.Isolation) && request.From <= log.EndOffset)
                {
                    await WaitForRecordsAsync(log, request);
                    if (parts.Replicas.HandingOver.IsCancellationRequested)
                    {
                        return PartitionFailures.RefuseFetch(
                            ErrorCode.NotLeaderOrFollower,
                            $"{_partition} has no new records, and node {parts.Replicas.Self} is stopping. Refresh metadata and retry."
                        );
                    }
                }
                FetchReply reply = await log.Reads.ReadAsync(
                    request.From,
                    request.MaxBytes,
                    request.Isolation,
                    request.BatchBytesMax == 0 ? int.MaxValue : request.BatchBytesMax
                );
                return reply with { TopicId = replica.TopicId, LeaderEpoch = epoch };
            },
            leader => leader.Fetch(request),
            PartitionFailures.RefuseFetch
        );

    /// <inheritdoc/>
    public Task<KeysReply> ReadKeys(KeysRequest request) =>
        RunAsync(
            request is { Claimant: not null } ? ServeInEpochAsync : ServeAsync,
            replica => KeyReads.ReadAsync(_partition, replica, request, parts.Checks.ClaimsOf(replica.Log), GrainFactory, parts.Time),
            leader => leader.ReadKeys(request),
            KeysReply.Refused
        );

    /// <inheritdoc/>
    public Task<KeyIndexDescription> DescribeKeys() =>
        RunAsync(
            ServeAsync,
            replica => KeyReads.DescribeAsync(_partition, replica),
            leader => leader.DescribeKeys(),
            KeyIndexDescription.Refused
        );

    /// <inheritdoc/>
    public Task<OffsetReply> FindOffset(long timestampMs, IsolationLevel isolation = IsolationLevel.ReadUncommitted) =>
        RunAsync(
            ServeAsync,
            async replica =>
            {
                await replica.Log.Reads.FlushAcknowledgedAsync();
                return await replica.Log.Lookups.FindOffsetAsync(timestampMs, isolation);
            },
            leader => leader.FindOffset(timestampMs, isolation),
            (error, message) => new OffsetReply(error, message, Offset.None, -1, LeaderEpoch.Unknown)
        );

    /// <inheritdoc/>
    public Task<MarkerReply> WriteMarker(ProducerMarker marker) =>
        RunAsync(
            LeadAsync,
            replica => parts.Appends.WriteMarkerAsync(_partition, replica, marker),
            leader => leader.WriteMarker(marker),
            (error, message) => new MarkerReply(error, message),
            ifUnanswered: (error, message) => new MarkerReply(error, message) { MayArriveLate = true }
        );

    /// <inheritdoc/>
    public Task<DeleteRecordsReply> DeleteRecords(Offset before) =>
        RunAsync(
            ServeAsync,
            async replica =>
            {
                if (!TopicHandle.IsMeant(replica.TopicId))
                {
                    return new DeleteRecordsReply(
                        ErrorCode.UnknownTopicOrPartition,
                        $"Topic '{_partition.Topic}' was deleted.",
                        Offset.None
                    );
                }
                if (replica.CheckConfigured() is var (error, message))
                {
                    return new DeleteRecordsReply(error, message, Offset.None);
                }
                if (replica.IsInternal || await parts.Topics.HoldsSchemasAsync(_partition.Topic, replica.TopicId))
                {
                    return new DeleteRecordsReply(
                        replica.IsInternal ? ErrorCode.InvalidTopicException : ErrorCode.PolicyViolation,
                        $"'{_partition.Topic}' is an internal topic: clients cannot delete its records.",
                        Offset.None
                    );
                }
                if (replica.Log.Config.Mirror is { } mirror)
                {
                    return new DeleteRecordsReply(ErrorCode.PolicyViolation, MirrorMessages.ReadOnly(mirror), Offset.None);
                }
                await replica.Log.Reads.FlushAcknowledgedAsync();
                Offset start = replica.Log.StartOffset;
                DeleteRecordsReply reply = await RecordRemoval.DeleteAsync(_partition.Topic, replica, before);
                if (reply.LogStartOffset > start)
                {
                    parts.Events?.RecordsDeleted(_partition, start, reply.LogStartOffset);
                }
                return reply;
            },
#pragma warning disable RS0030 // The caller's context flows with the call.
            leader => leader.DeleteRecords(before),
#pragma warning restore RS0030
            (error, message) => new DeleteRecordsReply(error, message, Offset.None)
        );

    /// <inheritdoc/>
    public Task<EpochEndReply> FindEpochEnd(LeaderEpoch epoch, LeaderEpoch currentEpoch) =>
        RunAsync(
            ServeAsync,
            async replica =>
            {
                PartitionLog log = replica.Log;
                if (CheckEpoch(log, currentEpoch) is { } refusal)
                {
                    return refusal;
                }
                EpochStart end = await log.Lookups.FindEpochEndAsync(epoch);
                return new EpochEndReply(ErrorCode.None, null, end.Epoch, end.StartOffset);
            },
            leader => leader.FindEpochEnd(epoch, currentEpoch),
            RefuseEpochEnd
        );

    /// <inheritdoc/>
    public Task<ProducersReply> DescribeProducers() =>
        RunAsync(
            ServeAsync,
            async replica => new ProducersReply(ErrorCode.None, null, await replica.Log.Lookups.ReadProducersAsync()),
            leader => leader.DescribeProducers(),
            (error, message) => new ProducersReply(error, message, [])
        );

    /// <inheritdoc/>
    public Task<PartitionDescription> Describe() =>
        RunAsync(
            ServeAsync,
            async replica =>
            {
                PartitionLog log = replica.Log;
                await log.Reads.FlushAcknowledgedAsync();
                (long sizeBytes, int segmentCount) = await log.Lookups.MeasureAsync();
                return new PartitionDescription(
                    ErrorCode.None,
                    null,
                    log.Epoch,
                    log.StartOffset,
                    log.HighWatermark,
                    log.EndOffset,
                    sizeBytes,
                    segmentCount
                );
            },
            leader => leader.Describe(),
            (error, message) => new PartitionDescription(error, message, LeaderEpoch.Unknown, Offset.None, Offset.None, Offset.None, 0, 0)
        );

    /// <inheritdoc/>
    public Task<VerifyReply> Verify() =>
        RunAsync(
            ServeAsync,
            replica => replica.Log.Lookups.VerifyAsync(),
            leader => leader.Verify(),
            (error, message) => new VerifyReply(error, message, 0, 0, [])
        );

    /// <inheritdoc/>
    public Task Maintain() =>
        RunAsync(
            ServeAsync,
            async replica =>
            {
                await replica.Log.Maintenance.MaintainAsync();
                return true;
            },
            async leader =>
            {
                await leader.Maintain();
                return true;
            },
            (_, _) => false
        );

    /// <inheritdoc/>
    public Task Reconfigure() => LoadTopicAsync();

    /// <inheritdoc/>
    public async Task Remove(TopicId topicId)
    {
        if (topicId == _topicId)
        {
            (_topicId, _replica) = (null, null);
            DelayDeactivation(TimeSpan.Zero);
        }
        await parts.Replicas.DeleteEverywhereAsync(topicId, _partition.Partition);
    }

    // After a disk failure, the leader has no epoch to compare until it claims the next one.
    private EpochEndReply? CheckEpoch(PartitionLog log, LeaderEpoch currentEpoch)
    {
        LeaderEpoch serving = log.Epoch;
        return serving == LeaderEpoch.Unknown || currentEpoch == LeaderEpoch.Unknown || currentEpoch == serving ? null
            : currentEpoch < serving
                ? RefuseEpochEnd(
                    ErrorCode.FencedLeaderEpoch,
                    $"{_partition} has leader epoch {serving}, which is newer than {currentEpoch}. Refresh metadata and retry."
                )
            : RefuseEpochEnd(
                ErrorCode.UnknownLeaderEpoch,
                $"{_partition} has leader epoch {serving}; epoch {currentEpoch} is not yet known on this node."
            );
    }

    private static EpochEndReply RefuseEpochEnd(ErrorCode error, string message) => new(error, message, LeaderEpoch.Unknown, Offset.None);

    private async Task LoadTopicAsync()
    {
        (_topicId, _replica) = (null, null);

        if (await parts.Topics.FindAsync(_partition) is not var (topicId, isTreeUp))
        {
            return;
        }
        PartitionReplica? replica = await FindReplicaAsync(topicId);
        await (replica is null ? Task.CompletedTask : parts.Topics.ConfigureAsync(_partition.Topic, replica, isTreeUp));
        _replica = replica;
        _topicId = topicId;
        // Keep existing partitions active. Activations for unknown partitions are collected when idle.
        DelayDeactivation(Timeout.InfiniteTimeSpan);
    }

    // Registers the replica for lookup by topic name now, because it can become the leader without a call to this grain.
    private async Task<PartitionReplica?> FindReplicaAsync(TopicId topicId)
    {
        PartitionReplica? replica = await parts.Replicas.FindAsync(topicId, _partition.Partition);
        if (replica is not null)
        {
            parts.Locals.Add(_partition, replica);
        }
        return replica;
    }

    // The single place that converts expected failures to error replies.
    private async Task<T> RunAsync<T>(
        Func<ValueTask<Access>> enter,
        Func<PartitionReplica, Task<T>> action,
        Func<ILedPartitionGrain, Task<T>> passOn,
        Func<ErrorCode, string, T> refuse,
        Func<ErrorCode, string, T>? ifUnanswered = null,
        Func<ErrorCode, string, T>? ifUnsent = null
    )
    {
        Access access = await enter();
        if (access.Replica is { } replica)
        {
            return await PartitionFailures.GuardAsync(_partition, () => action(replica), refuse);
        }
        if (access.Leader is not { } leader || !PassesOn)
        {
            return (ifUnsent ?? refuse)(access.Error, access.Message);
        }
        if (ifUnsent is not null && parts.Nodes.Find(leader) is null)
        {
            return ifUnsent(ErrorCode.NotLeaderOrFollower, $"Node {leader}, which leads {_partition}, is offline.");
        }
        try
        {
            return await passOn(_led.On(leader, _partition.ToString(), GrainFactory));
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            return (ifUnanswered ?? refuse)(
                ErrorCode.NotLeaderOrFollower,
                $"Node {leader}, which leads {_partition}, could not be reached: {failure.Brief()}"
            );
        }
    }

    // For reads: a leader that cannot start a new epoch because its disk is full still serves them.
    private ValueTask<Access> ServeAsync() =>
        _replica is { IsLeading: true } leading && !HasLostName ? new(Access.To(leading).ForReading()) : ServeInEpochAsync();

    private async ValueTask<Access> ServeInEpochAsync() => (await LeadAsync()).ForReading();

    private ValueTask<Access> LeadAsync() =>
        _replica is { IsLeading: true, Log.NeedsEpoch: false } leading && !HasLostName
            ? new(Access.To(leading))
            : LeadAsync(isNewTerm: false);

    private async ValueTask<Access> LeadAsync(bool isNewTerm)
    {
        if (_topicId is null || _replica is { IsRemoved: true } || HasLostName)
        {
            await LoadTopicAsync();
        }
        if (_topicId is not { } topicId)
        {
            return Access.Refused(
                ErrorCode.UnknownTopicOrPartition,
                $"There is no partition {_partition.Partition} of a topic '{_partition.Topic}'."
            );
        }
        if (HasLostName)
        {
            // The topic may just have returned. A coordinator would take an unknown topic for one that needs no marker.
            return Access.Refused(ErrorCode.NotLeaderOrFollower, $"{_partition} was just deleted or restored. Refresh metadata and retry.");
        }
        try
        {
            _replica ??= await FindReplicaAsync(topicId);
            if (_replica is { MayLead: true } unconfigured && unconfigured.CheckConfigured() is not null)
            {
                await LoadTopicAsync();
            }
            return _replica is { MayLead: true } replica ? await LeadAsync(replica, isNewTerm) : await FindLeaderAsync(topicId);
        }
        catch (IOException exception)
        {
            return Access.Refused(ErrorCode.KafkaStorageError, DiskErrors.Describe(exception));
        }
        catch (DbException exception)
        {
            return Access.Refused(
                ErrorCode.KafkaStorageError,
                $"The leadership table cannot be written: {exception.Brief().TrimEnd('.')}. Retry when it is available."
            );
        }
        catch (LeadershipRefusedException exception)
        {
            return Access.Refused(ErrorCode.NotLeaderOrFollower, exception.Brief());
        }
    }

    private async Task<Access> LeadAsync(PartitionReplica replica, bool isNewTerm)
    {
        (LeaderEpoch epoch, Offset end) = await replica.Leadership.LeadAsync(isNewTerm);
        parts.Locals.Add(_partition, replica);
        return Access.To(replica) with { Epoch = epoch, EndOffset = end };
    }

    private async Task<Access> FindLeaderAsync(TopicId topicId)
    {
        LeadershipRow? row = await parts.Replicas.FindRowAsync(topicId, _partition.Partition);
        if (row is null)
        {
            _topicId = null;
        }
        NodeId? leader = row?.LeaderNode ?? row?.InSync.Members[0].Node;
        return new Access(
            null,
            leader == parts.Replicas.Self ? null : leader,
            ErrorCode.NotLeaderOrFollower,
            $"{_partition} is led by node {leader?.ToString() ?? "none"}, and this is node {parts.Replicas.Self}. "
                + $"Refresh metadata and retry."
        );
    }

    private async Task WaitForRecordsAsync(PartitionLog log, FetchRequest request)
    {
        using var timeout = new CancellationTokenSource(
            TimeSpan.FromMilliseconds(Math.Min(request.MaxWaitMs, FetchRequest.MaxWaitMsLimit)),
            parts.Time
        );
        // Cancel the wait at shutdown, because the silo waits for running grain calls.
        using CancellationTokenRegistration stopping = parts.Replicas.HandingOver.UnsafeRegister(
            source => ((CancellationTokenSource)source!).Cancel(),
            timeout
        );
        try
        {
            await log.Reads.WaitForRecordsAsync(request.From, request.Isolation, timeout.Token);
        }
        catch (OperationCanceledException)
        {
            // No records arrived, so the reply is empty.
        }
    }

    /// <summary>The routing result: the local leader replica, the remote leader, or an error.</summary>
    private readonly record struct Access(PartitionReplica? Replica, NodeId? Leader, ErrorCode Error, string Message)
    {
        /// <summary>The leader epoch, if it was started for this call.</summary>
        public LeaderEpoch Epoch { get; init; }

        /// <summary>The log end offset at the start of that epoch.</summary>
        public Offset EndOffset { get; init; }

        public static Access To(PartitionReplica replica) => new(replica, null, ErrorCode.None, "");

        public static Access Refused(ErrorCode error, string message) => new(null, null, error, message);

        public Access ForReading() => Replica?.Admission.CheckRead() is var (error, message) ? Refused(error, message) : this;
    }
}
